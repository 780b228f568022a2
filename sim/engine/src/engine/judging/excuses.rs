//! Collects the excuses of a run: the properties and rules that apply to the system, and that the run has not judged.

use super::{Judge, Stop, WorldView};
use crate::base::control_runs::served_requests::FinalAnswers;
use crate::base::declarations::capabilities::Shows;
use crate::base::declarations::declaration::Declaration;
use crate::base::excuse::Excuse;
use crate::base::property::{Definition, Property, PropertyRule, TABLE, rule};
use crate::base::time::Time;
use crate::base::workloads::{Kind, KindExt};
use crate::checking::Checkers;
use crate::engine::host::position;
use crate::engine::report::{NotJudged, TwoLeaders};
use crate::interface::custom_property::When;
use crate::interface::replica::Replica;
use seaworthy_core::types::NodeId;

/// Whether a run has judged a property or a rule, or else why not.
pub type Judged = Result<(), Excuse>;

/// The requests that were made after the last fault and had to succeed. They decide which liveness rules were judged.
pub struct LastRequests {
    pub(crate) of_clients: bool,
    pub of_operators: bool,
    /// Whether a membership change that an operator requested never finished.
    pub has_open_change: bool,
    /// The workloads with an update that nobody has read back.
    pub(crate) unread: Vec<Kind>,
    pub final_answers: FinalAnswers,
    pub further: FurtherChecks,
}

/// The results of the checks that a run's kind of nodes adds to the judge's own.
#[derive(Default)]
pub struct FurtherChecks {
    /// Why a node was allowed to end by itself, if one was.
    pub excuse_of_ends: Option<Excuse>,
    pub liveness_rules: Vec<(&'static PropertyRule, Judged)>,
    pub properties: Vec<(&'static str, Judged)>,
}

/// A run that has ended. Each method says whether the run has judged the property or the rule that it is named after.
struct Ending<'a, R: Replica> {
    judge: &'a Judge<R>,
    checkers: &'a Checkers,
    run: &'a WorldView<'a, R>,
    stop: &'a Stop,
    last_requests: LastRequests,
}

impl<R: Replica> Judge<R> {
    /// Returns two leaders of one term that weren't a violation, because the system doesn't declare `one_leader_per_term`.
    pub(crate) fn two_leaders(&self, declaration: &Declaration) -> Option<TwoLeaders> {
        let (term, nodes) = self.checkers.as_ref()?.two_leaders()?;
        Some(TwoLeaders {
            term: term.0,
            nodes: nodes.map(NodeId::get),
            runs: 1,
            in_rust: declaration.is_linked,
        })
    }

    /// Whether a run that has ended with `stop` has waited for the cluster to recover after its last fault.
    pub fn was_recovery_judged(&self, run: &WorldView<'_, R>, stop: &Stop) -> Judged {
        match stop {
            _ if !run.scenario.liveness.check => Err(Excuse::Settings),
            _ if self.cannot_recover && self.is_held_up_by_damage(run) => Err(Excuse::Damage),
            _ if self.cannot_recover => Err(Excuse::NoQuorum),
            Stop::Ended | Stop::Missed(_) if run.is_healed => Ok(()),
            _ => Err(excuse_for_early_end(stop)),
        }
    }

    /// Lists what the run left unjudged, given that it ended with `stop`.
    pub(crate) fn not_judged(
        &self,
        run: &WorldView<'_, R>,
        stop: &Stop,
        last_requests: LastRequests,
    ) -> NotJudged {
        let Some(checkers) = &self.checkers else { return NotJudged::default() };
        let ending = Ending { judge: self, checkers, run, stop, last_requests };
        let abandoned = checkers.abandoned().into_iter().flat_map(|(_, properties)| properties);
        let mut results =
            Vec::from_iter(abandoned.map(|property| (property.name(), Err(Excuse::BrokenRule))));
        // The first excuse of a name counts, and a rule may have the name of its property.
        results.extend(self.excused_by_damage(run));
        results.extend(ending.rules());
        for row in TABLE.iter().filter(|row| run.declaration.has_all(row.needs)) {
            results.push((row.name, ending.built_in(row)));
        }
        results.extend(ending.promises_without_clients());
        results.extend(ending.custom());
        results.extend(ending.last_requests.further.properties.iter().copied());
        // What the run has violated was judged, and needs no excuse.
        let (violated_property, violated_rule) = match stop {
            Stop::Violation(found) => (found.property.name(), found.rule.map_or("", |rule| rule.name)),
            _ => ("", ""),
        };
        results.retain(|(name, _)| *name != violated_property && *name != violated_rule);
        let excuses = results.into_iter().filter_map(|(name, result)| Some((name, result.err()?)));
        let has_answered_nothing = self.was_asked && run.counts.operations.ok == 0;
        NotJudged::of_run(excuses, has_answered_nothing)
    }
}

impl<R: Replica> Ending<'_, R> {
    fn built_in(&self, row: &Definition) -> Judged {
        let declaration = self.run.declaration;
        let property = row.property;
        if let Some((_, excuse)) = declaration.unavailable.iter().find(|(other, _)| *other == property) {
            return Err(*excuse);
        }
        if declaration.unchecked.contains(property) {
            return Err(Excuse::SwitchedOff);
        }
        // If the run lacked requests or answers, give that as the excuse, unless the checker's excuse holds regardless.
        self.by_checker(property).map_err(|excuse| match excuse {
            Excuse::NotApplicable
            | Excuse::NotShown
            | Excuse::Settings
            | Excuse::NeedsLiveness
            | Excuse::NotForServers => excuse,
            _ if (row.judges_answers || row.needs_requests) && !self.judge.was_asked => Excuse::NoClients,
            _ if row.judges_answers && self.run.counts.operations.ok == 0 => Excuse::NoAnswer,
            _ => excuse,
        })
    }

    fn by_checker(&self, property: Property) -> Judged {
        let Self { judge, run, .. } = *self;
        match property {
            Property::NoPanic => self.last_requests.further.excuse_of_ends.map_or(Ok(()), Err),
            Property::ProcessProtocol if run.declaration.is_linked => Err(Excuse::NotApplicable),
            Property::ProcessProtocol | Property::SUSPECT => Ok(()),
            Property::DeterministicApplication | Property::CompleteEncoding if !judge.checks_application => {
                Err(Excuse::NotApplicable)
            }
            _ if Kind::of(property).is_some() && judge.operations.is_undecided() => Err(Excuse::Undecided),
            _ if Kind::of(property).is_some() => {
                Excuse::unless_exercised(judge.operations.was_exercised(property))
            }
            Property::Linearizability if judge.operations.is_undecided() => Err(Excuse::Undecided),
            Property::Linearizability
            | Property::StaleReads
            | Property::DeterministicApplication
            | Property::CompleteEncoding => {
                Excuse::unless_exercised(judge.operations.was_exercised(property))
            }
            Property::FACTS_AGREE => Excuse::unless_exercised(!judge.facts.is_empty()),
            Property::READ_YOUR_WRITES | Property::MONOTONIC_READS => {
                judge.was_guarantee_judged(run, property)
            }
            Property::CONVERGENCE | Property::NO_LOST_UPDATES => {
                self.recovery().and_then(|()| judge.was_guarantee_judged(run, property))
            }
            // The requests to a server are bytes on its sockets.
            Property::REQUESTS_ANSWERED | Property::ANSWER_RATE if run.declaration.server.is_some() => {
                let is_promised =
                    property == Property::ANSWER_RATE || run.declaration.design.answers_every_request;
                Err(if is_promised { Excuse::NotForServers } else { Excuse::NotShown })
            }
            Property::Liveness => self.liveness(),
            _ => self.by_nodes(property),
        }
    }

    fn by_nodes(&self, property: Property) -> Judged {
        self.checkers.was_judged(property, self.run.now.min(Time::ZERO + self.run.scenario.duration))
    }

    fn recovery(&self) -> Judged {
        self.judge.was_recovery_judged(self.run, self.stop)
    }

    /// Whether the run judged any liveness rule that a stuck node would break.
    fn liveness(&self) -> Judged {
        let declaration = self.run.declaration;
        let is_on = |rule| !declaration.unchecked.names(rule);
        let shows_progress = match declaration.capabilities.shows {
            Shows::Answers => false,
            Shows::AppliedEntries => is_on(rule::MEMBERS_CATCH_UP),
            Shows::RaftState => is_on(rule::MEMBERS_CATCH_UP) || is_on(rule::HAS_LEADER),
        };
        if shows_progress && self.by_nodes(Property::Liveness).is_ok() {
            self.recovery()
        } else if !declaration.has_clients && !shows_progress {
            let of_rules =
                self.last_requests.further.liveness_rules.iter().copied().filter(|(rule, _)| is_on(rule));
            let applicable =
                of_rules.map(|(_, result)| result).filter(|result| *result != Err(Excuse::NotApplicable));
            applicable.min().unwrap_or(Err(Excuse::NotApplicable))
        } else if is_on(rule::OPERATIONS_END) {
            self.last_answers()
        } else {
            Err(Excuse::NeedsLiveness)
        }
    }

    /// Whether the run required answers after the last fault. Only a workload's clients can, because timeline clients give up.
    fn last_answers(&self) -> Judged {
        self.recovery()?;
        if !self.judge.was_asked {
            Err(Excuse::NoClients)
        } else if self.run.scenario.workload.is_none() {
            Err(Excuse::NoWorkload)
        } else {
            Excuse::unless_exercised(self.last_requests.of_clients)
        }
    }

    /// Whether the final node check of a server ran to completion.
    fn final_node_check(&self, is_asked_for: bool) -> Judged {
        self.recovery()?;
        if !self.run.scenario.has_final_reads() || !is_asked_for {
            Err(Excuse::Settings)
        } else if !self.judge.was_asked {
            Err(Excuse::NoClients)
        } else if !self.last_requests.final_answers.is_complete {
            Err(Excuse::ShortRun)
        } else {
            Ok(())
        }
    }

    fn members_serve(&self) -> Judged {
        if self.run.hosts.len() == 1 {
            return Err(Excuse::NotApplicable);
        }
        let is_asked_for = true;
        self.final_node_check(is_asked_for)?;
        let silent = self.last_requests.final_answers.silent.iter();
        let excuse = |node| {
            if self.run.hosts[position(node)].has_had_disk_fault {
                Excuse::AwaitsOperator
            } else {
                Excuse::Standby
            }
        };
        silent.map(|(node, _)| excuse(*node)).min().map_or(Ok(()), Err)
    }

    /// Whether the run required operator requests to succeed. Returns `None` if the system has no operator.
    fn operators(&self) -> Option<Judged> {
        if !self.run.declaration.has_operator() {
            return None;
        }
        Some(if !self.run.declaration.replies_to_operators() {
            Err(Excuse::NotShown)
        } else if self.last_requests.has_open_change {
            Err(Excuse::OpenRequest)
        } else if self.last_requests.of_operators {
            self.recovery()
        } else {
            self.recovery().and(Err(Excuse::Settings))
        })
    }

    /// The results for individual rules of checked properties: rules that are switched off or excused, and rules that need
    /// requests after the last fault.
    fn rules(&self) -> Vec<(&'static str, Judged)> {
        let declaration = self.run.declaration;
        let unchecked = &declaration.unchecked;
        let mut results = Vec::new();
        if unchecked.harms_only || !unchecked.rules.is_empty() {
            let is_off = |rule: &&PropertyRule| unchecked.names(rule) && declaration.checks(rule.property);
            results
                .extend(PropertyRule::all().filter(is_off).map(|rule| (rule.name, Err(Excuse::SwitchedOff))));
        }
        let unread =
            self.last_requests.unread.iter().map(|kind| (kind.rule_of_final_reads(), Excuse::NoReadBack));
        for (rule, excuse) in self.judge.operations.excused().into_iter().chain(unread) {
            let row = PropertyRule::named(rule.name()).expect("the table has each rule of a workload");
            if declaration.checks(row.property) {
                results.push((row.name, Err(excuse)));
            }
        }
        if declaration.checks(Property::Liveness) {
            if declaration.has_clients {
                results.push((rule::OPERATIONS_END.name, self.last_answers()));
            }
            if declaration.server.is_some() && declaration.has_clients {
                results.push((rule::MEMBERS_SERVE.name, self.members_serve()));
            }
            if declaration.has_keys() {
                results.push((
                    rule::OLD_KEYS_CHANGE.name,
                    self.final_node_check(self.run.scenario.has_last_updates()),
                ));
            }
            for (rule, result) in &self.last_requests.further.liveness_rules {
                results.push((rule.name, *result));
            }
            if let Some(result) = self.operators() {
                results.push((rule::OPERATORS_ARE_OBEYED.name, result));
            }
        }
        results
    }

    /// A server without clients doesn't get these properties at all, but may still have asked for them.
    fn promises_without_clients(&self) -> impl Iterator<Item = (&'static str, Judged)> {
        let declaration = self.run.declaration;
        let promises = [
            (Property::REQUESTS_ANSWERED, declaration.design.answers_every_request),
            (Property::ANSWER_RATE, declaration.design.recovers_answer_rate),
        ];
        let applies = declaration.server.is_some() && !declaration.has_clients;
        let idle = promises.into_iter().filter(move |(property, is_promised)| {
            applies && *is_promised && !declaration.unchecked.contains(*property)
        });
        idle.map(|(property, _)| (property.name(), Err(Excuse::NotForServers)))
    }

    fn custom(&self) -> impl Iterator<Item = (&'static str, Judged)> {
        let custom = self.judge.custom.iter().flat_map(|custom| &custom.all);
        custom.map(|(property, when)| {
            let result = match when {
                _ if !self.run.declaration.checks(*property) => Err(Excuse::SwitchedOff),
                When::Always => Ok(()),
                When::Eventually | When::EventuallyAlways => self.recovery(),
                When::AtEnd if self.judge.has_checked_end => Ok(()),
                When::AtEnd => Err(excuse_for_early_end(self.stop)),
            };
            (property.name(), result)
        })
    }
}

fn excuse_for_early_end(stop: &Stop) -> Excuse {
    if matches!(stop, Stop::Cutoff(_)) { Excuse::Undecided } else { Excuse::ShortRun }
}

//! Watches whether a run tests what its scenario says: whether rules match and actions change something, and whether the
//! marks, messages and snapshots that it expects occur.

use super::{Judge, WorldView};
use crate::base::declarations::capabilities::Shows;
use crate::base::fault::FaultKind;
use crate::base::observation::LogFacts;
use crate::base::property::{About, Property};
use crate::base::text::nearest_name::nearest;
use crate::base::time::Time;
use crate::engine::host::position;
use crate::engine::trace::InnerKinds;
use crate::interface::replica::{MessageKind, Replica, WriteFacts};
use crate::scenarios::evaluate_expectations::Missed;
use crate::scenarios::message_wording::quoted;
use crate::scenarios::model::{Predicate, Scenario, Workload};
use crate::scenarios::{Unused, UnusedPart, instead_of};
use seaworthy_core::types::NodeId;
use seaworthy_shared_types::PlaceUse;
use std::fmt::Debug;

/// What a run has used of its scenario so far.
#[derive(Debug)]
pub struct ScenarioUse {
    unused: Unused,
    /// Whether the run records which kinds of message are sent and delivered.
    pub watches_kinds: bool,
    /// `None` unless the scenario names a kind that Raft does not have, or a search reads the records of the run.
    pub(crate) inner_kinds: Option<InnerKinds>,
    pub(crate) watches_snapshots: bool,
    /// Whether a Raft voter has ever reacted to `campaign`; `None` until one that doesn't lead is told to.
    obeys_campaigns: Option<bool>,
    kinds_delivered: Vec<MessageKind>,
    /// The nodes that have installed a snapshot.
    installed: Vec<NodeId>,
}

impl ScenarioUse {
    pub(super) fn new(scenario: &Scenario, has_store_commands: bool) -> Self {
        let expects =
            |wanted: fn(&Predicate) -> bool| scenario.expect.iter().any(|expected| wanted(&expected.that));
        let of_actions = kinds_of_actions(scenario).map(|(_, kind)| kind);
        let named = named_kinds(scenario).map(|(kind, _)| kind).chain(of_actions);
        let own_kinds = Vec::from_iter(named.filter(|kind| matches!(kind, MessageKind::Other(_))));
        let names_own_kind = !own_kinds.is_empty();
        let mut unused = Unused::default();
        if !has_store_commands && let Some(workload) = &scenario.workload {
            let usual = Workload::default();
            if workload.commands != usual.commands {
                unused.parts.push(UnusedPart::OfTheStore("commands"));
            }
            if workload.keys != usual.keys {
                unused.parts.push(UnusedPart::OfTheStore("keys"));
            }
        }
        Self {
            unused,
            watches_kinds: names_own_kind || expects(|that| matches!(that, Predicate::Delivered(_))),
            inner_kinds: names_own_kind.then(|| InnerKinds::for_named(own_kinds)),
            watches_snapshots: expects(|that| matches!(that, Predicate::InstalledSnapshot(_))),
            obeys_campaigns: None,
            kinds_delivered: Vec::new(),
            installed: Vec::new(),
        }
    }

    /// Turns `Message` into `Message(Append)`, if anything in this run tells them apart.
    #[inline(always)]
    pub(crate) fn add_inner_kind(&mut self, kind: &mut MessageKind, message: &dyn Debug) {
        if let Some(kinds) = &mut self.inner_kinds {
            *kind = kinds.whole_kind(*kind, message);
        }
    }

    pub(crate) fn note_sent(&mut self, kind: MessageKind) {
        add_once(&mut self.unused.kinds_sent, kind);
    }

    pub fn note_delivered(&mut self, kind: MessageKind) {
        add_once(&mut self.kinds_delivered, kind);
    }

    pub(crate) fn note_campaign(&mut self, has_reacted: bool) {
        self.obeys_campaigns = self.obeys_campaigns.max(Some(has_reacted));
    }

    pub(crate) fn has_ignored_all_campaigns(&self) -> bool {
        self.obeys_campaigns == Some(false)
    }

    pub(crate) fn note_unused(&mut self, part: UnusedPart) {
        self.unused.parts.push(part);
    }

    /// Notes the rules that have had no effect. Call it before they are removed at the end of the faults.
    pub(crate) fn note_unmatched_rules<R: Replica>(&mut self, run: &WorldView<'_, R>) {
        let has_begun =
            |position: &usize| Time(run.scenario.rules[*position].after.unwrap_or_default().0) <= run.now;
        let unmatched = run.network.unmatched_rules().filter(has_begun);
        self.unused.parts.extend(unmatched.map(UnusedPart::Rule));
        self.unused.parts.extend(run.network.futile_delays().map(UnusedPart::FutileDelay));
    }

    /// Notes whether the step that a node has just taken writes a snapshot of entries that it has not applied itself.
    #[cold]
    pub(crate) fn note_installed_snapshot<R: Replica>(&mut self, run: &WorldView<'_, R>, node: usize) {
        let host = &run.hosts[node];
        for (_, write) in &run.effects.writes {
            if let WriteFacts::Snapshot { snapshot, .. } = R::describe_write(write, &mut LogFacts::default())
                && host.view.applied < snapshot.last.index
                && run.effects.applied.iter().all(|entry| entry.id != snapshot.last)
            {
                add_once(&mut self.installed, host.id);
            }
        }
    }

    /// Checks an expectation about a mark, a delivery or an installed snapshot. Returns `None` for any other expectation.
    pub(super) fn has_occurred<R: Replica>(
        &self,
        run: &WorldView<'_, R>,
        that: &Predicate,
    ) -> Option<Result<(), Missed>> {
        match that {
            Predicate::Marked(name) => Some(check_marked(run, name)),
            Predicate::Delivered(kind) => Some(self.check_delivered(*kind)),
            Predicate::InstalledSnapshot(number) => Some(self.check_installed(run, NodeId::new(*number))),
            _ => None,
        }
    }

    fn check_delivered(&self, kind: MessageKind) -> Result<(), Missed> {
        if self.kinds_delivered.iter().any(|delivered| kind.covers(*delivered)) {
            return Ok(());
        }
        let found = match kind {
            _ if self.unused.was_sent(kind) => "one was sent, but none arrived".to_owned(),
            MessageKind::Other(name) => format!("none was sent; {}", self.unused.instead_of_kind(name)),
            _ => "none was sent".to_owned(),
        };
        Err(Missed::new(format!("a message {kind} to be delivered"), found))
    }

    fn check_installed<R: Replica>(&self, run: &WorldView<'_, R>, node: NodeId) -> Result<(), Missed> {
        if self.installed.contains(&node) {
            return Ok(());
        }
        let has_own = run.hosts[position(node)].view.snapshot.is_some_and(|last| 0 < last.index.0);
        let found = if has_own { "it has only taken its own" } else { "it has none" };
        Err(Missed::new(format!("{node} to install a snapshot from another node").about(&[&node]), found))
    }

    /// What the run has not used of its scenario, at its end.
    pub(crate) fn take_unused<R: Replica>(&mut self, run: &WorldView<'_, R>) -> Unused {
        self.note_unmatched_rules(run);
        let mut unused = std::mem::take(&mut self.unused);
        unused.roles = run.declaration.roles;
        for (kind, part) in named_kinds(run.scenario) {
            if unused.kinds_sent.iter().any(|sent| kind.abbreviates(*sent)) {
                unused.parts.push(part);
            }
        }
        for (position, kind) in kinds_of_actions(run.scenario) {
            if matches!(kind, MessageKind::Other(_)) && !unused.was_sent(kind) {
                unused.parts.retain(|part| *part != UnusedPart::NoChange(position));
                unused.parts.push(UnusedPart::UnknownKind(position));
            }
        }
        let triggers = run.effects.fault_points.triggers.iter().enumerate();
        for (position, trigger) in triggers.clone() {
            match trigger.place_use {
                Some(PlaceUse::Missing) => unused.parts.push(UnusedPart::PlaceGone(position)),
                Some(PlaceUse::Found) => unused.parts.push(UnusedPart::PlaceNotReached(position)),
                _ => {}
            }
        }
        let silent = triggers.filter(|(_, trigger)| !trigger.fired && trigger.times.start <= run.now);
        unused.parts.extend(silent.map(|(position, _)| UnusedPart::FaultPoint(position)));
        // Report the faults that were armed and never struck, unless their action has a warning already.
        for (position, event) in run.scenario.timeline.iter().enumerate() {
            use FaultKind::{CrashAt, CrashMidStep, FailRead, FailSync, FillDisk, KillAt};
            if let Some(kind @ (CrashMidStep | CrashAt | KillAt | FailSync | FailRead | FillDisk)) =
                event.action.fault_kind()
                && !run.counts.faults.contains_key(&kind)
                && Time::ZERO + event.at <= run.now
                && !unused.parts.contains(&UnusedPart::NoTarget(position))
                && !unused.parts.contains(&UnusedPart::NoChange(position))
                && !unused.parts.contains(&UnusedPart::Exempt(position))
            {
                unused.parts.push(UnusedPart::NeverDue(position));
            }
        }
        for (position, expectation) in run.scenario.expect.iter().enumerate() {
            if let Some(help) = run.not_shown(&expectation.that) {
                unused.parts.push(UnusedPart::NotShown(position, help));
            }
        }
        unused
    }
}

impl<R: Replica> Judge<R> {
    /// Whether the run checked nothing at all. Returns `None` for a system that has clients or shows its Raft state.
    pub(crate) fn has_checked_nothing(&self, run: &WorldView<'_, R>) -> Option<bool> {
        let declaration = run.declaration;
        if declaration.has_clients || declaration.capabilities.shows_raft_state() {
            return None;
        }
        let checks_facts = !self.facts.is_empty();
        let checks_custom = self.custom.as_ref().is_some_and(|custom| custom.was_checked);
        let checks_convergence = declaration.checks(Property::CONVERGENCE) && run.scenario.liveness.check;
        let checks_expectation =
            run.scenario.expect.iter().any(|expected| run.not_shown(&expected.that).is_none());
        Some(!(checks_facts || checks_custom || checks_convergence || checks_expectation))
    }
}

impl<R: Replica> WorldView<'_, R> {
    /// Returns advice if the system doesn't show what `predicate` is about, which makes the expectation meaningless.
    fn not_shown(&self, predicate: &Predicate) -> Option<&'static str> {
        use Predicate::*;
        let capabilities = &self.declaration.capabilities;
        let (is_missing, help) = match predicate {
            Violated(property) => (
                !self.declaration.checks(*property),
                "this property does not apply to the system, or is switched off",
            ),
            _ if capabilities.shows_raft_state() => return None,
            LeaderExists(_) | Leads(_) | DoesNotLead(_) | ElectionsAtMost(_) | ElectionsAtLeast(_) => (
                self.counts.elections == 0,
                "no node has said that it leads: set `role` in `Replica::view`, or expect a mark",
            ),
            Converged(_) => (
                !self.declaration.has_clients && !self.declaration.converges,
                "it has no value to compare: declare convergence, or a property of your own",
            ),
            TermAtMost(_) | TermAtLeast(_) => (
                self.hosts.iter().all(|host| host.view.term.0 == 0),
                "no node has shown a term: set `term` in `Replica::view`, or expect a mark",
            ),
            CommitAtLeast(_) | CommitAtMost(_) => (
                capabilities.shows == Shows::Answers,
                "it shows no entries: use `answered_at_least` or `answered_at_most`",
            ),
            VotedFor { .. } | Log { .. } | SnapshotAtLeast { .. } | Voters(_) | Learners(_) => {
                (true, "only a Raft shows this: expect a mark, a delivered message or an answer")
            }
            _ => return None,
        };
        is_missing.then_some(help)
    }
}

fn check_marked<R: Replica>(run: &WorldView<'_, R>, name: &str) -> Result<(), Missed> {
    let reached: Vec<String> = run.effects.marks.names().map(str::to_owned).collect();
    if reached.iter().any(|mark| mark == name) {
        return Ok(());
    }
    let hint = match nearest(name, run.replica_type.marks.iter().copied()) {
        Some(declared) if declared == name => String::new(),
        Some(near) => format!("; did you mean {}?", quoted(near)),
        None => format!("; {}", instead_of(name, "reached", &reached)),
    };
    Err(Missed::new(format!("the mark {}", quoted(name)), format!("no node has reached it{hint}")))
}

/// The message kinds that rules and expectations name, each with the warning to give if its name is incomplete.
fn named_kinds(scenario: &Scenario) -> impl Iterator<Item = (MessageKind, UnusedPart)> {
    let rules = scenario.rules.iter().enumerate();
    let of_rules =
        rules.filter_map(|(position, rule)| Some((rule.kind?, UnusedPart::ShortKindInRule(position))));
    of_rules.chain(scenario.expect.iter().enumerate().filter_map(
        |(position, expected)| match expected.that {
            Predicate::Delivered(kind) => Some((kind, UnusedPart::ShortKindInExpectation(position))),
            _ => None,
        },
    ))
}

/// The kinds of messages that actions select, each after the position of its action.
fn kinds_of_actions(scenario: &Scenario) -> impl Iterator<Item = (usize, MessageKind)> {
    let events = scenario.timeline.iter().enumerate();
    events.filter_map(|(position, event)| Some((position, event.action.messages()?.kind?)))
}

fn add_once<T: PartialEq>(all: &mut Vec<T>, one: T) {
    if !all.contains(&one) {
        all.push(one);
    }
}

//! Decides whether a cluster has recovered after the last fault.

use super::{Judge, WorldView};
use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::Feature;
use crate::base::property::{Property, PropertyRule, Sentence, Violation, rule};
use crate::checking::Checkers;
use crate::interface::custom_property::When;
use crate::interface::replica::Replica;

impl<R: Replica> Judge<R> {
    /// Whether the nodes have converged, and no property waits to become true.
    pub(crate) fn has_converged(&self, run: &WorldView<'_, R>) -> bool {
        self.checkers.as_ref().is_none_or(Checkers::has_converged)
            && !self.has_custom(When::Eventually)
            && self.have_values_converged(run)
    }

    /// Whether a run that has converged should go on, because a node still owes a reply.
    pub(crate) fn awaits_reply(&self) -> bool {
        self.checkers.as_ref().is_some_and(Checkers::awaits_reply)
    }

    /// Whether the run should continue although it has converged by the enabled rules. That is the case if it would fail
    /// now, and a disabled rule would have given it more time. Switching off a rule must not make a run fail.
    pub(crate) fn needs_full_recovery(&mut self, run: &WorldView<'_, R>) -> bool {
        let is_complete = self.checkers.as_ref().is_none_or(Checkers::has_converged_by_all_rules)
            && self.have_values_converged_by_all_rules(run);
        !is_complete && (self.would_miss_expectation(run) || self.check_custom(run, When::AtEnd).is_err())
    }

    /// Checks the cluster at its recovery deadline. `open` is the number of unanswered operations, and `instruction` describes
    /// an operator's instruction that was not carried out.
    pub(crate) fn check_recovery(
        &mut self,
        run: &WorldView<'_, R>,
        open: usize,
        instruction: Option<Sentence>,
    ) -> Result<(), Violation> {
        let check_liveness = |missing: Option<(&'static PropertyRule, Sentence)>| {
            let verdict = missing.map_or(Ok(()), |(rule, missing)| Err(rule.violation(None, missing)));
            run.declaration.unchecked.filter(verdict)
        };
        check_liveness(self.missing_for_convergence(open))?;
        self.check_convergence(run)?;
        self.check_custom(run, When::Eventually)?;
        // This comes last, because operators send their instructions only when everything else holds.
        check_liveness(instruction.map(|text| (rule::OPERATORS_ARE_OBEYED, text)))
    }

    /// Judges a request that the clients gave up on during the final reads or the final node check.
    pub fn on_standstill(&mut self, run: &WorldView<'_, R>, standstill: Violation) -> Result<(), Violation> {
        let verdict = run.declaration.unchecked.filter(Err(standstill));
        if self.checkers.is_none() || self.excuses_standstill(run) { Ok(()) } else { verdict }
    }

    /// Excuses a standstill if too few members have kept their disks. Returns whether it is excused.
    pub(crate) fn excuses_standstill(&mut self, run: &WorldView<'_, R>) -> bool {
        let declaration = run.declaration;
        let newest = run.hosts.iter().map(|host| &host.view).max_by_key(|view| view.commit);
        let voters = &newest.expect("a cluster has a node").membership.voters;
        let remains = |node| !run.hosts.iter().any(|host| host.id == node && host.wiped && host.shut_down);
        let enough_remain = if declaration.capabilities.has(Feature::MinorityDown) {
            declaration.design.quorums.is_reached(Quorum::Both, voters, remains)
        } else {
            run.hosts.iter().all(|host| remains(host.id) || !voters.contains(host.id))
        };
        let can_recover = enough_remain
            && !self.is_held_up_by_damage(run)
            && !self.checkers.as_ref().is_some_and(Checkers::has_lost_quorum);
        self.cannot_recover = !can_recover && !run.scenario.expects_violation_of(Property::Liveness);
        self.cannot_recover
    }

    /// What the run still waits for, in words; `None` if the cluster has converged.
    fn missing_for_convergence(&self, open: usize) -> Option<(&'static PropertyRule, Sentence)> {
        self.checkers.as_ref().and_then(Checkers::unmet_liveness_rule).or_else(|| match open {
            0 => None,
            1 => Some((rule::OPERATIONS_END, "one operation is unanswered".into())),
            open => Some((rule::OPERATIONS_END, format!("{open} operations are unanswered").into())),
        })
    }
}

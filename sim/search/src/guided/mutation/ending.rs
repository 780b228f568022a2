//! Gives a run another ending.

use super::super::continuation::{AT_ONCE, crashes, lasting_fault, late_across_change};
use super::super::danger::Danger;
use super::super::splits::splits;
use super::{Aim, Moves, Mutation, times};
use crate::base::time::Span;
use crate::generators::language::late_arrivals::LateMessages;
use crate::generators::language::schedule::Messages;
use crate::scenarios::model::Verdict;

impl Mutation<'_> {
    /// Splits of the cluster take the place of all that follows a step.
    pub(super) fn split_after(&mut self, aim: Aim) -> Span {
        let danger = Danger { aim, ..self.start.danger.clone() };
        let ends_rules = !self.draw.one_in(8);
        let after = self.end_with(aim.at, ends_rules, |mutation, seed| {
            splits(seed, mutation.system, &mutation.scenario, &danger)
        });
        if let Some(workload) = &mut self.scenario.workload {
            if aim.at < workload.start {
                workload.stop = None;
            } else if self.draw.one_in(2) {
                // Its clients make a run longer, and the logs of the nodes less alike.
                workload.stop = Some(workload.stop.map_or(after, |stop| stop.min(after)));
            }
        }
        aim.at
    }

    /// A minority fails for good after a step. Only a run without other faults shows whether the rest makes progress.
    pub(super) fn fail_minority(&mut self) -> Option<Span> {
        let aim = self.aim().filter(|_| self.scenario.liveness.check && self.scenario.nemesis.is_empty())?;
        self.end_with(aim.at, true, |mutation, seed| {
            lasting_fault(seed, mutation.system, &mutation.scenario, aim)
        });
        if let Some(workload) = &mut self.scenario.workload {
            workload.stop = None;
        }
        Some(aim.at)
    }

    /// A change of the cluster replaces all that follows a step. An earlier message arrives after the change, along with some later
    /// ones of its kind.
    pub(super) fn late_across_change(&mut self) -> Option<Span> {
        let aim = self.aim().filter(|aim| aim.at <= self.scenario.duration)?;
        let first = self.earlier_message(aim.at, None)?;
        let end = Span(first.at.0 + self.draw.any_magnitude(8) * 1_000_000).min(aim.at);
        let from = Some(first.from).filter(|_| self.draw.one_in(2));
        let messages = Messages { from, kind: Some(first.kind), ..Messages::to(first.to) };
        let are_copies = self.may_duplicate() && !first.is_lost && !self.draw.one_in(4);
        let late = LateMessages { messages, sent: first.at..end, are_copies };
        let (mut differs_from, mut copies) = (aim.at, Vec::new());
        self.end_with(aim.at, true, |mutation, seed| {
            let mut moves = late_across_change(seed, mutation.system, &mutation.scenario, aim, late);
            differs_from = moves.rules.iter().filter_map(|rule| rule.after).fold(aim.at, Span::min);
            copies.extend(moves.rules.extract_if(.., |rule| matches!(rule.verdict, Verdict::Duplicate(_))));
            moves
        });
        // The first rule that matches decides, and a message that the parent drops or delays must not arrive on time now.
        copies.retain(|copy| !self.scenario.rules.iter().any(|earlier| earlier.covers(copy)));
        self.scenario.rules.extend(copies);
        Some(differs_from)
    }

    /// Nodes crash soon after a step. Mostly the faults end then.
    pub(super) fn crash(&mut self) -> Option<Span> {
        let (aim, seed) = (self.aim()?, self.draw.below(u64::MAX));
        let moves = crashes(seed, self.system, &self.scenario, aim);
        if !self.draw.one_in(3) {
            times::cut(&mut self.scenario, aim.at);
        }
        self.add_fitting(moves, aim.at, seed);
        Some(aim.at)
    }

    /// Puts `moves` in the place of all that follows the steps `at` a time. Returns the time just after it.
    fn end_with(&mut self, at: Span, ends_rules: bool, moves: impl FnOnce(&Self, u64) -> Moves) -> Span {
        let after = Span(at.0 + AT_ONCE.0);
        times::cut(&mut self.scenario, at);
        for rule in self.scenario.rules.iter_mut().filter(|_| ends_rules) {
            rule.before = Some(rule.before.map_or(after, |before| before.min(after)));
        }
        let seed = self.draw.below(u64::MAX);
        self.add_fitting(moves(self, seed), after, seed);
        after
    }
}

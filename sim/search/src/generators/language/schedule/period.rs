//! An impairment with its start and end, and its translation into a rule or actions of a scenario.

use super::{Impairment, Messages, SYNC, rule_for_all};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution, Rule, TimelineEvent, Verdict};
use seaworthy_engine::scenarios::scalar::Target;

#[derive(Clone, Copy)]
pub(super) struct Period {
    pub(super) impairment: Impairment,
    pub(super) start: Span,
    /// `None` until it is released.
    pub(super) end: Option<Span>,
}

impl Period {
    /// Ends the impairment, so that it affects no message that is sent from `end` on.
    pub(super) fn end_at(&mut self, end: Span) {
        self.end = Some(end);
        if let Impairment::Drop(messages) | Impairment::Hold(messages) | Impairment::Repeat(messages) =
            &mut self.impairment
        {
            messages.within = messages.within.map(|within| within.min(end - self.start));
        }
    }

    /// The rule for an impairment of messages, or `None` for any other impairment.
    pub(super) fn rule(&self, end_of_faults: Span) -> Option<Rule> {
        let end = self.end.unwrap_or(end_of_faults);
        let length = end - self.start;
        let (messages, verdict) = match self.impairment {
            Impairment::Drop(messages) => (messages, Verdict::Drop),
            Impairment::Hold(messages) => (messages, Verdict::Delay(length)),
            Impairment::Repeat(messages) => (messages, Verdict::Duplicate(length)),
            _ => return None,
        };
        let Messages { from, to, kind, .. } = messages;
        Some(Rule {
            from: from.map(Target::Node),
            to: to.map(Target::Node),
            kind,
            after: Some(self.start),
            ..rule_for_all(messages.sent_before(self.start, end), verdict)
        })
    }

    /// Adds the actions that begin and end the impairment, unless it is one that a rule expresses.
    pub(super) fn add_actions(&self, end_of_faults: Span, events: &mut Vec<TimelineEvent>) {
        // An impairment of a fixed length may outlast the faults.
        let end = self.end.map_or(end_of_faults, |end| end.min(end_of_faults));
        let length = end - self.start;
        let slow_disk =
            |node, sync| Action::SlowDisk { node: Target::Node(node), sync: Distribution::Constant(sync) };
        // A stall is a sync that outlasts the impairment. Restoring the disk's speed then completes it.
        let stall = |node| slow_disk(node, length + SYNC);
        let nodes = |node| vec![Target::Node(node)];
        let (begin, ending) = match self.impairment {
            Impairment::Drop(_) | Impairment::Hold(_) | Impairment::Repeat(_) => return,
            Impairment::Clog(node) => (Action::Clog(Target::Node(node)), vec![Action::Unclog {}]),
            Impairment::SlowDisk(node, sync) => (slow_disk(node, sync), vec![slow_disk(node, SYNC)]),
            Impairment::StallDisk(node) => (stall(node), vec![slow_disk(node, SYNC)]),
            Impairment::LoseWrites(node) => (
                stall(node),
                vec![Action::Crash(nodes(node)), slow_disk(node, SYNC), Action::Restart(nodes(node))],
            ),
            Impairment::Down(node) => (Action::Crash(nodes(node)), vec![Action::Restart(nodes(node))]),
            Impairment::Pause(node) => {
                (Action::Pause(Target::Node(node)), vec![Action::Resume(Target::Node(node))])
            }
            Impairment::Separate(one, other) => {
                let mut group = [one, other].map(Target::Node).to_vec();
                group.dedup();
                (Action::Partition { groups: vec![group] }, vec![Action::Heal {}])
            }
        };
        events.push(TimelineEvent { at: self.start, action: begin });
        events.extend(ending.into_iter().map(|action| TimelineEvent { at: end, action }));
    }
}

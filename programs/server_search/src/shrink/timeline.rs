//! The shrinker's view of a timeline. It links each operation to what became of it in a run, and each fault to its
//! repair.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{CommandText, Completion, HistoryEvent, OperationId};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Recording, TraceEvent};
use seaworthy_engine::scenarios::model::{Action, OngoingFault, Scenario, TimelineEvent};
use seaworthy_search::output::explanation::Explanation;
use std::collections::VecDeque;

/// The events of a scenario, in chronological order.
pub(super) struct Timeline {
    pub(super) entries: Vec<Entry>,
}

pub(super) struct Entry {
    pub(super) event: TimelineEvent,
    /// The operation that this event began. It is `None` for a fault, and for an operation that never began.
    pub(super) operation: Option<Operation>,
    /// The position of the event that ends this fault.
    pub(super) repair: Option<usize>,
}

pub(super) struct Operation {
    pub(super) command: CommandText,
    /// The operation's place among the ones that contradict each other. The one with the wrong answer has rank 0.
    pub(super) rank: Option<usize>,
    pub(super) has_failed: bool,
    /// When the operation ended, or `None` if it is still open.
    pub(super) ended: Option<Span>,
    began: Time,
    /// The time and the node of the last attempt, if there was one.
    last_attempt: Option<(Time, NodeId)>,
}

/// The operations of a run, by the numbers of their clients.
#[derive(Default)]
pub(super) struct Operations(SortedMap<u32, VecDeque<Operation>>);

impl Operation {
    pub(super) fn is_in_contradiction(&self) -> bool {
        self.rank.is_some()
    }

    pub(super) fn has_wrong_answer(&self) -> bool {
        self.rank == Some(0)
    }
}

impl Operations {
    /// Collects the operations of a recorded run. `offset` is added to the clients' numbers, to match those on the
    /// timeline.
    pub(super) fn of(report: &RunReport, recording: &Recording, offset: u32) -> Self {
        let evidence = Explanation::new(report, recording).operations;
        let ranks = SortedMap::<OperationId, usize>::from_iter(evidence.into_iter().zip(0..));
        let mut all = Self::default();
        for event in &recording.history {
            match event {
                HistoryEvent::Invoked { operation, client, command, at, .. } => {
                    let command = command.clone();
                    let rank = ranks.get(operation).copied();
                    let begun = Operation {
                        command,
                        rank,
                        has_failed: false,
                        ended: None,
                        began: *at,
                        last_attempt: None,
                    };
                    all.0.get_or_default(client.0 + offset).push_back(begun);
                }
                HistoryEvent::Completed { client, completion, at, .. } => {
                    if let Some(open) = all.0.get_mut(&(client.0 + offset)).and_then(VecDeque::back_mut) {
                        open.has_failed = *completion == Completion::Failed;
                        open.ended = Some(at.since_start());
                    }
                }
            }
        }
        for line in &recording.trace {
            if let Some(TraceEvent::Asked(asker)) = line.event()
                && let Some(client) = asker.client()
                && let Some(own) = all.0.get_mut(&(client + offset))
                && let Some(open) = own.partition_point(|operation| operation.began <= line.at).checked_sub(1)
            {
                own[open].last_attempt = line.node.map(|node| (line.at, node));
            }
        }
        all
    }
}

impl Timeline {
    /// Pairs the scenario's events with their `operations`, which are removed from there. Each client begins its
    /// operations in the order of the timeline.
    pub(super) fn of(scenario: &Scenario, operations: &mut Operations) -> Self {
        let mut events = scenario.timeline.clone();
        events.sort_shared_by_key(|event| event.at);
        let entry = |event: TimelineEvent| {
            let operation = match event.action {
                Action::Invoke { client, .. } => operations.0.get_mut(&client).and_then(VecDeque::pop_front),
                _ => None,
            };
            Entry { event, operation, repair: None }
        };
        Self { entries: events.into_iter().map(entry).collect() }.with_repairs(scenario)
    }

    /// Adds the `further` operations that begin within the scenario's duration, such as the final reads. Every
    /// operation is then moved to its last attempt, so that it doesn't depend on its client's timeouts.
    pub(super) fn with_last_attempts(mut self, scenario: &Scenario, further: Operations) -> Self {
        for (client, own) in further.0 {
            for operation in
                own.into_iter().filter(|operation| operation.began.since_start() < scenario.duration)
            {
                let command = operation.command.text.clone();
                let action = Action::Invoke { client, command, node: None, stay: false, read: None };
                let event = TimelineEvent { at: operation.began.since_start(), action };
                self.entries.push(Entry { event, operation: Some(operation), repair: None });
            }
        }
        for Entry { event, operation, .. } in &mut self.entries {
            if let (Action::Invoke { node, .. }, Some((at, asked))) =
                (&mut event.action, operation.as_ref().and_then(|operation| operation.last_attempt))
            {
                event.at = at.since_start().min(scenario.duration);
                *node = Some(asked.into());
            }
        }
        self.entries.sort_shared_by_key(|entry| entry.event.at);
        self.with_repairs(scenario)
    }

    fn with_repairs(mut self, scenario: &Scenario) -> Self {
        for position in 0..self.entries.len() {
            let begun = self.entries[position].event.action.begins(scenario);
            let ends = |fault: OngoingFault| {
                (position + 1..self.entries.len())
                    .find(|later| fault.is_ended_by(&self.entries[*later].event.action, scenario))
            };
            self.entries[position].repair = begun.and_then(ends);
        }
        self
    }

    /// For each event, whether it ends a fault.
    pub(super) fn repairs(&self) -> Vec<bool> {
        let mut is_repair = vec![false; self.entries.len()];
        for repair in self.entries.iter().filter_map(|entry| entry.repair) {
            is_repair[repair] = true;
        }
        is_repair
    }

    /// Whether the event at this position, and the fault that it begins, are over before `at`.
    pub(super) fn is_over(&self, position: usize, at: Span, scenario: &Scenario) -> bool {
        let Entry { event, repair, .. } = &self.entries[position];
        match repair {
            Some(repair) => self.entries[*repair].event.at < at,
            None => event.at < at && event.action.begins(scenario).is_none(),
        }
    }

    /// The `chosen` events, and the repairs that they need. Nodes that crashed together may be restarted one by one.
    pub(super) fn only(&self, chosen: &[usize], scenario: &Scenario) -> Vec<TimelineEvent> {
        let mut events = Vec::new();
        let mut in_force = Vec::<OngoingFault<'_>>::new();
        for (position, Entry { event, .. }) in self.entries.iter().enumerate() {
            let ended = in_force.extract_if(.., |fault| fault.is_ended_by(&event.action, scenario)).count();
            let is_chosen = chosen.contains(&position);
            if is_chosen {
                match event.action.begins(scenario) {
                    Some(OngoingFault::Down(nodes)) => {
                        in_force.extend(nodes.chunks(1).map(OngoingFault::Down))
                    }
                    other => in_force.extend(other),
                }
            }
            if is_chosen || 0 < ended {
                events.push(event.clone());
            }
        }
        events
    }

    /// The events that are not removed. A repair is removed together with the last of its faults.
    pub(super) fn without(&self, is_removed: &[bool]) -> Vec<TimelineEvent> {
        let mut is_needless_repair = self.repairs();
        for (entry, _) in self.entries.iter().zip(is_removed).filter(|(_, is_removed)| !**is_removed) {
            if let Some(repair) = entry.repair {
                is_needless_repair[repair] = false;
            }
        }
        let kept = (0..self.entries.len())
            .filter(|position| !is_removed[*position] && !is_needless_repair[*position]);
        kept.map(|position| self.entries[position].event.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scenario(actions: &[&str]) -> Scenario {
        let event = |(second, action): (u64, &&str)| TimelineEvent {
            at: Span::seconds(second),
            action: serde_json::from_str(action).unwrap(),
        };
        Scenario { timeline: (0..).zip(actions).map(event).collect(), ..Scenario::named("x", "It holds.") }
    }

    #[test]
    fn a_repair_goes_with_the_last_of_its_faults() {
        let actions = [
            r#"{"isolate": 1}"#,
            r#"{"crash": [2]}"#,
            r#"{"isolate": 3}"#,
            r#"{"heal": {}}"#,
            r#"{"restart": [2]}"#,
        ];
        let timeline = Timeline::of(&scenario(&actions), &mut Operations::default());
        let left = |removed: &[usize]| {
            let events =
                timeline.without(&Vec::from_iter((0..5).map(|position| removed.contains(&position))));
            Vec::from_iter(events.iter().map(|event| event.at.0 / Span::seconds(1).0))
        };
        assert_eq!(left(&[0, 1]), [2, 3]);
        assert_eq!(left(&[0, 2]), [1, 4]);
        assert_eq!(left(&[4]), [0, 1, 2, 3]);
    }

    #[test]
    fn a_fault_is_over_only_after_its_repair() {
        let actions =
            [r#"{"pause": 1}"#, r#"{"crash": [2]}"#, r#"{"reset_connections": 3}"#, r#"{"resume": 1}"#];
        let scenario = scenario(&actions);
        let timeline = Timeline::of(&scenario, &mut Operations::default());
        let over =
            |second| [0, 1, 2].map(|position| timeline.is_over(position, Span::seconds(second), &scenario));
        assert_eq!([over(3), over(4)], [[false, false, true], [true, false, true]]);
    }
}

//! Removes the operations and faults that a failure does not need.

use super::removal::{EVEN, chance_among, remove_parts};
use super::timeline::{Entry, Operations, Timeline};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::history::command_name;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::shrink::recording_to_scenario::without_cuts_of_absent_clients;
use seaworthy_search::shrink::search::Search;
use seaworthy_search::shrink::test_setup::end_of_setup;
use seaworthy_shared_types::TestKind;
use std::cmp::Reverse;

/// Removing a kind with fewer events than this is not worth a run.
const KIND_SIZE_MIN: usize = 4;

/// The estimated chance that a failure needs a repair, after the first round.
const CHANCE_OF_REPAIR: Ppm = Ppm::new(900_000);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Round {
    /// Few events are expected to stay. A repair is removed only with its fault.
    First,
    /// Each remaining event has already turned out to be needed once.
    Later,
}

/// A group of events that a failure may well not need at all.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// The operations on keys that play no part in the contradiction.
    OtherKeys,
    Command(String),
    Client(u32),
    Fault(&'static str),
}

/// Removes all events of one kind at a time, the most frequent kind first. The operations of the contradiction stay.
pub(super) fn drop_kinds(search: &mut Search<'_>) {
    let mut tried = SortedSet::new();
    while !search.is_over() {
        let timeline = timeline_of_best(search);
        let mut kinds = Vec::from_iter(kinds(&timeline));
        kinds.retain(|(kind, members)| KIND_SIZE_MIN <= members.len() && !tried.contains(kind));
        kinds.sort_shared_by_key(|(_, members)| Reverse(members.len()));
        let taken = search.take(kinds.len(), &|best, number| {
            let mut is_removed = vec![false; timeline.entries.len()];
            let (_, members) = &kinds[number];
            for position in members {
                is_removed[*position] = true;
            }
            Some(without(best, &timeline, &is_removed))
        });
        let Some(taken) = taken else { break };
        tried.extend(kinds.drain(..=taken).map(|(kind, _)| kind));
    }
}

/// The positions of the events of each kind.
fn kinds(timeline: &Timeline) -> SortedMap<Kind, Vec<usize>> {
    let operations = timeline.entries.iter().filter_map(|entry| entry.operation.as_ref());
    let keys =
        SortedSet::from_iter(operations.filter(|it| it.is_in_contradiction()).map(|it| &it.command.key));
    let mut kinds = SortedMap::<Kind, Vec<usize>>::new();
    for ((position, entry), is_repair) in timeline.entries.iter().enumerate().zip(timeline.repairs()) {
        let operation = entry.operation.as_ref();
        let own = match &entry.event.action {
            _ if is_repair || operation.is_some_and(|it| it.is_in_contradiction()) => Vec::new(),
            Action::Invoke { client, command, .. } => {
                let has_other_key =
                    !keys.is_empty() && operation.is_some_and(|it| !keys.contains(&&it.command.key));
                let mut own = vec![Kind::Command(command_name(command)), Kind::Client(*client)];
                if has_other_key {
                    own.push(Kind::OtherKeys);
                }
                own
            }
            Action::Test { command, .. } => vec![Kind::Command(command.clone())],
            fault => Vec::from_iter(fault.fault_kind().map(|kind| Kind::Fault(kind.name()))),
        };
        for kind in own {
            kinds.get_or_default(kind).push(position);
        }
    }
    kinds
}

/// Tries once to remove each event, and returns whether any was removed.
pub(super) fn drop_some(search: &mut Search<'_>, round: Round) -> bool {
    let timeline = timeline_of_best(search);
    let is_operation =
        |entry: &Entry| matches!(entry.event.action, Action::Invoke { .. } | Action::Test { .. });
    let repairs = timeline.repairs();
    let operations = timeline.entries.iter().filter(|entry| is_operation(entry)).count();
    let faults = repairs.iter().filter(|is_repair| !**is_repair).count() - operations;
    // These guesses of how many events the failure needs decide how many are removed at once.
    let needed_operations = if round == Round::First { 3 } else { 12 };
    let needed_faults = if round == Round::First { 2 } else { 8 };
    let setup = end_of_setup(&search.best);
    // The tests of the setup must stay, and so must a last command whose failure is being shrunk.
    let is_fixed = |entry: &Entry| match &entry.event.action {
        Action::Test { command, .. } => {
            let is_last = TestKind::of(command).is_some_and(TestKind::is_last);
            entry.event.at < setup || (is_last && search.is_about(Property::custom(command)))
        }
        _ => false,
    };
    // The chance that the failure needs an event.
    let chance = |(entry, is_repair): (&Entry, &bool)| match entry.operation.as_ref().and_then(|it| it.rank) {
        // Without the operation that has the wrong answer, the run has nothing left to fail.
        Some(0) => Ppm::ONE,
        Some(_) => EVEN,
        None if is_fixed(entry) => Ppm::ONE,
        None if *is_repair && round == Round::First => Ppm::ONE,
        // A repair is tried late, because removing its fault removes it too.
        None if *is_repair => CHANCE_OF_REPAIR,
        None if is_operation(entry) => chance_among(needed_operations, operations),
        None => chance_among(needed_faults, faults),
    };
    let chances = timeline.entries.iter().zip(&repairs).map(chance).collect();
    remove_parts(search, chances, &|best, is_removed| without(best, &timeline, is_removed))
}

fn timeline_of_best(search: &Search<'_>) -> Timeline {
    let operations = search.recorded().map(|(report, recording)| Operations::of(&report, &recording, 0));
    Timeline::of(&search.best, &mut operations.unwrap_or_default())
}

/// Removes the marked events from `best`, which may end earlier than the scenario that `timeline` came from.
fn without(best: &Scenario, timeline: &Timeline, is_removed: &[bool]) -> Scenario {
    let mut events = timeline.without(is_removed);
    events.retain(|event| event.at <= best.duration);
    without_cuts_of_absent_clients(Scenario { timeline: events, ..best.clone() })
}

//! Builds small scenarios, called sketches, from the evidence: the operations that contradict each other, and a few of
//! the faults around them. All other keys and clients are left out, and so is the time before.
//!
//! A sketch draws different latencies than the original run, so it often passes by chance. But it costs only a fraction
//! of the run, and so is tried with many seeds.

use super::gaps::{excess, without_times};
use super::setup::plain;
use super::timeline::{Entry, Operation};
use super::written_run::WrittenRun;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Command;
use seaworthy_engine::scenarios::model::{Action, Scenario, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::shrink::candidate_runs::has_last_phase;
use seaworthy_search::shrink::recording_to_scenario::without_cuts_of_absent_clients;
use seaworthy_search::shrink::search::Search;
use std::ops::Range;

/// All sketches of one attempt together may cost about this many runs of the best scenario.
const RUNS: u64 = 8;

/// The most seeds of one attempt.
const ROUNDS: u64 = 48;

/// The most operations that a sketch adds to the contradiction because they use the same keys.
const NEIGHBORS_MAX: usize = 4;

/// Like `NEIGHBORS_MAX`, for the updates to any key that a fault interrupted.
const INTERRUPTED_MAX: usize = 2;

/// The first number for an added client. The clients of the final reads have lower numbers.
const FIRST_FURTHER_CLIENT: u32 = 50;

#[derive(Clone, Copy)]
enum Pace {
    /// Only faults are followed by a wait.
    Tight,
    /// Each gap may last for two elections, in which a server also does its periodic work.
    Loose,
}

/// The sketches of one form of the written run. [`WrittenRun::sketches`] says what makes a sketch wide.
struct Sketches {
    narrow: Vec<Scenario>,
    wide: Vec<Scenario>,
}

#[derive(Clone, Copy, PartialEq)]
enum Width {
    Narrow,
    Wide,
}

/// Takes the first sketch of the best run that fails, if any does. Each `attempt` has its own seeds.
pub(super) fn take_first(search: &mut Search<'_>, attempt: u64) -> bool {
    let Some(runs) = WrittenRun::of_best(search) else { return false };
    let sketches_of =
        |run: &WrittenRun| Sketches { narrow: run.sketches(Width::Narrow), wide: run.sketches(Width::Wide) };
    let mut forms = Vec::from_iter(runs.iter().map(sketches_of));
    forms.retain(|form| !form.narrow.is_empty());
    let Some((usual, other)) = forms.first().zip(forms.last()) else { return false };
    let cost_limit = search.effort.cost + RUNS * search.effort.multiple * search.cost_of_best();
    // With the seed of its start, the cluster has the same first leader.
    let first_seed = search.best.shared_start.map_or(search.seed(), |start| start.seed);
    for round in attempt * ROUNDS..(attempt + 1) * ROUNDS {
        if cost_limit <= search.effort.cost || search.is_over() {
            break;
        }
        // One round in 8 uses the other form of the written run, and 3 rounds in 4 use the wide sketches.
        let form = if round % 8 == 4 { other } else { usual };
        let sketches = if round.is_multiple_of(4) { &form.narrow } else { &form.wide };
        // Round 0 uses ideal hosts, which leave the later passes less to remove. Round 1 has the same seed.
        let build = |_: &Scenario, number: usize| {
            Some(if round == 0 { plain(&sketches[number]) } else { sketches[number].clone() })
        };
        let seed = first_seed.wrapping_add(round.saturating_sub(1));
        if search.take_at(seed, sketches.len(), &build).is_some() {
            return true;
        }
    }
    false
}

impl WrittenRun {
    /// The sketches of this run, smallest first. There are none if the violation names no operation of the timeline. A
    /// wide sketch also includes the updates that its faults interrupted, and sends the wrongly answered read to every
    /// node.
    fn sketches(&self, width: Width) -> Vec<Scenario> {
        let contradiction = self.operations(|_, operation| operation.is_in_contradiction());
        let Some(&first) = contradiction.first() else { return Vec::new() };
        let from = self.timeline.entries[first].event.at;
        let mut operations = self.timeline.entries.iter().filter_map(|entry| entry.operation.as_ref());
        let wrong = operations.find(|operation| operation.has_wrong_answer());
        let until = wrong.and_then(|operation| operation.ended).unwrap_or(self.end);

        // The first fault after an update may destroy it, and the last before the wrong answer may hide it.
        let episodes = self.episodes(from, until);
        let first_episode = episodes.iter().find(|faults| first < faults[0]).or(episodes.first());
        let early = self.events_of_episode(first_episode, width);
        let late = self.events_of_episode(episodes.last(), width);
        let both = [&early[..], &late].concat();
        let tight = [late, early, both]
            .map(|faults| self.sketch(&[&contradiction[..], &faults].concat(), Pace::Tight, width));

        // The largest sketch also has faults that had just ended, because the cluster may still be recovering from them.
        let shortly_before = Span(from.0.saturating_sub(self.gap_max.0 / 2));
        let recent_faults = self.episodes(shortly_before, until).concat();
        let loose = self.sketch(
            &[contradiction, self.neighbors(until), recent_faults].concat(),
            Pace::Loose,
            Width::Narrow,
        );

        let mut sketches = Vec::new();
        for sketch in tight.into_iter().chain([loose]) {
            if !sketches.contains(&sketch) {
                sketches.push(sketch);
            }
        }
        sketches
    }

    /// The positions of an episode's faults, and in a wide sketch also of the updates that they interrupted.
    fn events_of_episode(&self, faults: Option<&Vec<usize>>, width: Width) -> Vec<usize> {
        let mut events = faults.cloned().unwrap_or_default();
        if width == Width::Wide {
            events.extend(self.interrupted_updates(&events));
        }
        events
    }

    /// The positions of the last operations before `until` that are not in the contradiction, but use its keys.
    fn neighbors(&self, until: Span) -> Vec<usize> {
        let operations = self.timeline.entries.iter().filter_map(|entry| entry.operation.as_ref());
        let contradiction = operations.filter(|operation| operation.is_in_contradiction());
        let keys = Vec::from_iter(contradiction.map(|operation| &operation.command.key));
        let mut neighbors = self.operations(|at, operation| {
            !operation.is_in_contradiction()
                && !operation.has_failed
                && at < until
                && keys.contains(&&operation.command.key)
        });
        neighbors.split_off(neighbors.len().saturating_sub(NEIGHBORS_MAX))
    }

    /// The positions of the operations that are wanted, given the time of their event.
    fn operations(&self, is_wanted: impl Fn(Span, &Operation) -> bool) -> Vec<usize> {
        let is_wanted =
            |entry: &Entry| entry.operation.as_ref().is_some_and(|it| is_wanted(entry.event.at, it));
        (0..self.timeline.entries.len())
            .filter(|position| is_wanted(&self.timeline.entries[*position]))
            .collect()
    }

    /// The updates that were in progress during these `faults`. Such an update triggers a fault that waits for a write,
    /// and leaves the nodes with different data.
    fn interrupted_updates(&self, faults: &[usize]) -> Vec<usize> {
        let time = |position: &usize| self.timeline.entries[*position].event.at;
        let Some((from, until)) = faults.first().map(time).zip(faults.last().map(time)) else {
            return Vec::new();
        };
        let mut open = self.operations(|at, operation| {
            let overlaps = at <= until && operation.ended.is_none_or(|ended| from <= ended);
            overlaps
                && !operation.has_failed
                && Command::parse(&operation.command.text).is_ok_and(|command| !command.is_read())
        });
        open.split_off(open.len().saturating_sub(INTERRUPTED_MAX))
    }

    /// The positions of the faults that are in force between two times, grouped by the repair that ends them.
    fn episodes(&self, from: Span, until: Span) -> Vec<Vec<usize>> {
        let entries = &self.timeline.entries;
        let mut episodes = Vec::<Vec<usize>>::new();
        for ((position, entry), is_repair) in entries.iter().enumerate().zip(self.timeline.repairs()) {
            let action = &entry.event.action;
            let is_fault =
                !is_repair && !matches!(action, Action::Invoke { .. }) && !action.is_repair(&self.scenario);
            let is_in_force =
                is_fault && entry.event.at < until && !self.timeline.is_over(position, from, &self.scenario);
            if !is_in_force {
                continue;
            }
            let has_same_repair = |faults: &&mut Vec<usize>| {
                entry.repair.is_some() && entries[faults[0]].repair == entry.repair
            };
            match episodes.iter_mut().find(has_same_repair) {
                Some(faults) => faults.push(position),
                None => episodes.push(vec![position]),
            }
        }
        episodes
    }

    /// A scenario with the `chosen` events, moved to the start of the run. In a wide one, every node gets the wrongly
    /// answered read.
    fn sketch(&self, chosen: &[usize], pace: Pace, width: Width) -> Scenario {
        let mut timeline = self.timeline.only(chosen, &self.scenario);
        if width == Width::Wide {
            timeline.extend(self.reads_of_other_nodes().unwrap_or_default());
            timeline.sort_shared_by_key(|event| event.at);
        }
        let is_operation = |action: &Action| matches!(action, Action::Invoke { .. });
        let timeout = self.gap_max.0 / 2;
        if let Some(first) = timeline.iter_mut().find(|event| is_operation(&event.action)) {
            make_unconditional(&mut first.action);
        }
        // The sketch ends soon after its last operation, unless the failure may need the checks after the faults.
        let duration = match timeline.iter().rfind(|event| is_operation(&event.action)) {
            Some(last) if !has_last_phase(&self.scenario) => {
                Span(last.at.0 + timeout).min(self.scenario.duration)
            }
            _ => self.scenario.duration,
        };
        timeline.retain(|event| event.at <= duration);
        let sketch = without_cuts_of_absent_clients(Scenario {
            timeline,
            duration,
            shared_start: None,
            ..self.scenario.clone()
        });
        // If the start has needed an election, that may take longer at another seed.
        let ready = if timeout < 3 * self.ready.0 { self.ready.max(Span(timeout)) } else { self.ready };
        let idle = match pace {
            Pace::Tight => self.idle_times(&sketch, ready),
            Pace::Loose => excess(&sketch, ready, self.gap_max).into_iter().map(whole_seconds).collect(),
        };
        without_times(&sketch, &idle)
    }

    /// The time ranges in which no operation was open, and the last fault or repair was long ago.
    fn idle_times(&self, sketch: &Scenario, ready: Span) -> Vec<Range<Span>> {
        let mut idle = Vec::new();
        let mut busy_until = ready;
        for event in &sketch.timeline {
            if busy_until < event.at {
                idle.push(busy_until..event.at);
            }
            let entries = self.timeline.entries.iter().filter(|entry| entry.event.at == event.at);
            let ended = entries.filter_map(|entry| entry.operation.as_ref()?.ended).max();
            let length = match (&event.action, ended) {
                (Action::Invoke { .. }, Some(ended)) => {
                    ended.0.saturating_sub(event.at.0) + self.gap_max.0 / 8
                }
                _ => self.gap_max.0,
            };
            busy_until = busy_until.max(Span(event.at.0 + length.min(self.gap_max.0)));
        }
        if has_last_phase(sketch) && busy_until < sketch.duration {
            idle.push(busy_until..sketch.duration);
        }
        idle
    }

    /// Copies of the wrongly answered read for the other nodes, by additional clients. With another seed, a different
    /// node may lead or lag.
    fn reads_of_other_nodes(&self) -> Option<Vec<TimelineEvent>> {
        let position = *self.operations(|_, operation| operation.has_wrong_answer()).first()?;
        let wrong = &self.timeline.entries[position].event;
        let Action::Invoke { command, node: asked, read, .. } = &wrong.action else { return None };
        if !matches!(Command::parse(command), Ok(Command::Read { .. } | Command::ReadCounter { .. })) {
            return None;
        }
        let nodes = (1..=self.scenario.cluster.servers())
            .map(|node| Some(Target::Node(node)))
            .filter(|node| node != asked);
        let invoke = |(node, client)| Action::Invoke {
            client,
            command: command.clone(),
            node,
            stay: false,
            read: *read,
        };
        let clients = (FIRST_FURTHER_CLIENT..).filter(|client| !self.scenario.has_client(*client));
        Some(nodes.zip(clients).map(invoke).map(|action| TimelineEvent { at: wrong.at, action }).collect())
    }
}

/// Reduces a long range that will be cut out to whole seconds, so that a server's periodic timers keep their phases.
fn whole_seconds(time: Range<Span>) -> Range<Span> {
    let length = time.end.0 - time.start.0;
    let second = Span::seconds(1).0;
    if length < second { time } else { Span(time.start.0 + length % second)..time.end }
}

/// Turns a compare-and-set into a write, because the sketch no longer writes the value that it expects.
fn make_unconditional(action: &mut Action) {
    if let Action::Invoke { command, .. } = action
        && let Ok(Command::Cas { key, to, .. }) = Command::parse(command)
    {
        *command = serde_json::to_value(Command::Write { key, value: to })
            .expect("a command is plain data")
            .to_string();
    }
}

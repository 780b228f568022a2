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

/// Takes the first sketch of the best run that fails, if any does. Each `attempt` has its own seeds.
pub(super) fn take_first(search: &mut Search<'_>, attempt: u64) -> bool {
    let Some(runs) = WrittenRun::of_best(search) else { return false };
    let mut forms = Vec::from_iter(runs.iter().map(|run| [false, true].map(|is_wide| run.sketches(is_wide))));
    forms.retain(|[sketches, _]| !sketches.is_empty());
    let Some((usual, other)) = forms.first().zip(forms.last()) else { return false };
    let limit = search.effort.cost + RUNS * search.effort.multiple * search.cost_of_best();
    // With the seed of its start, the cluster has the same first leader.
    let first_seed = search.best.shared_start.map_or(search.seed(), |start| start.seed);
    for round in attempt * ROUNDS..(attempt + 1) * ROUNDS {
        if limit <= search.effort.cost || search.is_over() {
            break;
        }
        // One round in 8 uses the other form of the written run, and 3 rounds in 4 use the wide sketches.
        let form = if round % 8 == 4 { other } else { usual };
        let sketches = &form[usize::from(round % 4 != 0)];
        // On ideal hosts, the later passes have less to remove.
        let build = |_: &Scenario, number: usize| {
            Some(if round == 0 { plain(&sketches[number]) } else { sketches[number].clone() })
        };
        if search.take_at(first_seed.wrapping_add(round.saturating_sub(1)), sketches.len(), &build).is_some()
        {
            return true;
        }
    }
    false
}

impl WrittenRun {
    /// The sketches of this run, smallest first. There are none if the violation names no operation of the timeline. A
    /// wide sketch also includes the updates that its faults interrupted, and sends the wrongly answered read to every
    /// node.
    fn sketches(&self, is_wide: bool) -> Vec<Scenario> {
        let ranked = self.operations(|_, operation| operation.rank.is_some());
        let Some(&first) = ranked.first() else { return Vec::new() };
        let operations = self.timeline.0.iter().filter_map(|entry| entry.operation.as_ref());
        let wrong = operations.clone().find(|operation| operation.rank == Some(0));
        let until = wrong.and_then(|operation| operation.ended).unwrap_or(self.end);
        let keys = Vec::from_iter(operations.filter(|it| it.rank.is_some()).map(|it| &it.command.key));
        let neighbors = self.operations(|at, it| {
            it.rank.is_none() && !it.has_failed && at < until && keys.contains(&&it.command.key)
        });
        let neighbors = &neighbors[neighbors.len().saturating_sub(NEIGHBORS_MAX)..];
        let episodes = self.episodes(self.timeline.0[first].event.at, until);
        // The first fault after an update may destroy it, and the last before the wrong answer may hide it.
        let after_first = episodes.iter().find(|faults| first < faults[0]).or(episodes.first());
        let [early, late] =
            [after_first, episodes.last()].map(|faults| faults.map_or(&[][..], Vec::as_slice));
        let mut sketches = Vec::new();
        let with_updates = |faults: &[usize]| {
            [faults, &if is_wide { self.interrupted_updates(faults) } else { Vec::new() }].concat()
        };
        let [early, late] = [early, late].map(with_updates);
        let few = [&late, &early, &[&early[..], &late].concat()]
            .map(|others| self.sketch(&[&ranked[..], others].concat(), Pace::Tight, is_wide));
        // The cluster may still be recovering from a fault that has just ended.
        let recent =
            self.episodes(Span(self.timeline.0[first].event.at.0.saturating_sub(self.gap_max.0 / 2)), until);
        let all = self.sketch(&[&ranked, neighbors, &recent.concat()].concat(), Pace::Loose, false);
        for sketch in few.into_iter().chain([all]) {
            if !sketches.contains(&sketch) {
                sketches.push(sketch);
            }
        }
        sketches
    }

    fn operations(&self, is_wanted: impl Fn(Span, &Operation) -> bool) -> Vec<usize> {
        let is_wanted =
            |entry: &Entry| entry.operation.as_ref().is_some_and(|it| is_wanted(entry.event.at, it));
        (0..self.timeline.0.len()).filter(|position| is_wanted(&self.timeline.0[*position])).collect()
    }

    /// The updates that were in progress during these `faults`. Such an update triggers a fault that waits for a write,
    /// and leaves the nodes with different data.
    fn interrupted_updates(&self, faults: &[usize]) -> Vec<usize> {
        let time = |position: &usize| self.timeline.0[*position].event.at;
        let Some((from, until)) = faults.first().map(time).zip(faults.last().map(time)) else {
            return Vec::new();
        };
        let mut open = self.operations(|at, it| {
            at <= until
                && it.ended.is_none_or(|ended| from <= ended)
                && !it.has_failed
                && Command::parse(&it.command.text).is_ok_and(|command| !command.is_read())
        });
        open.split_off(open.len().saturating_sub(INTERRUPTED_MAX))
    }

    /// The positions of the faults that are in force between two times, grouped by the repair that ends them.
    fn episodes(&self, from: Span, until: Span) -> Vec<Vec<usize>> {
        let entries = &self.timeline.0;
        let mut episodes = Vec::<Vec<usize>>::new();
        for ((position, entry), is_repair) in entries.iter().enumerate().zip(self.timeline.repairs()) {
            let action = &entry.event.action;
            let is_no_fault = matches!(action, Action::Invoke { .. }) || action.is_repair(&self.scenario);
            if is_repair
                || is_no_fault
                || until <= entry.event.at
                || self.timeline.is_over(position, from, &self.scenario)
            {
                continue;
            }
            match episodes
                .iter_mut()
                .find(|faults| entry.repair.is_some() && entries[faults[0]].repair == entry.repair)
            {
                Some(faults) => faults.push(position),
                None => episodes.push(vec![position]),
            }
        }
        episodes
    }

    /// A scenario with the `chosen` events, moved to the start of the run. With `asks_all`, every node gets the wrongly
    /// answered read.
    fn sketch(&self, chosen: &[usize], pace: Pace, asks_all: bool) -> Scenario {
        let mut timeline = self.timeline.only(chosen, &self.scenario);
        if asks_all {
            timeline.extend(self.reads_of_other_nodes().unwrap_or_default());
            timeline.sort_shared_by_key(|event| event.at);
        }
        let is_operation = |action: &Action| matches!(action, Action::Invoke { .. });
        let timeout = self.gap_max.0 / 2;
        if let Some(first) = timeline.iter_mut().find(|event| is_operation(&event.action)) {
            make_unconditional(&mut first.action);
        }
        let last = timeline
            .iter()
            .rfind(|event| is_operation(&event.action))
            .filter(|_| !has_last_phase(&self.scenario));
        let duration = last
            .map_or(self.scenario.duration, |event| Span(event.at.0 + timeout).min(self.scenario.duration));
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
            idle.extend((busy_until < event.at).then_some(busy_until..event.at));
            let entries = self.timeline.0.iter().filter(|entry| entry.event.at == event.at);
            let ended = entries.filter_map(|entry| entry.operation.as_ref()?.ended).max();
            let length = match (&event.action, ended) {
                (Action::Invoke { .. }, Some(ended)) => {
                    ended.0.saturating_sub(event.at.0) + self.gap_max.0 / 8
                }
                _ => self.gap_max.0,
            };
            busy_until = busy_until.max(Span(event.at.0 + length.min(self.gap_max.0)));
        }
        idle.extend(
            (has_last_phase(sketch) && busy_until < sketch.duration).then_some(busy_until..sketch.duration),
        );
        idle
    }

    /// Copies of the wrongly answered read for the other nodes, by additional clients. With another seed, a different
    /// node may lead or lag.
    fn reads_of_other_nodes(&self) -> Option<Vec<TimelineEvent>> {
        let wrong =
            &self.timeline.0[*self.operations(|_, operation| operation.rank == Some(0)).first()?].event;
        let Action::Invoke { command, node: asked, read, .. } = &wrong.action else { return None };
        Command::parse(command)
            .ok()
            .filter(|command| matches!(command, Command::Read { .. } | Command::ReadCounter { .. }))?;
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

//! Changes a scenario around one moment of its run. Until the change, the run stays the same: each link, disk and client has
//! its own stream of random numbers, and nothing that is added applies earlier.

mod start;
mod times;
mod messages;
mod events;
mod ending;

pub(crate) use start::Start;

use super::continuation::{Aim, Moves, moves};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::generators::language::draw::Draw;
use crate::generators::language::schedule::FIRST_CLIENT;
use crate::scenarios::model::{Action, FaultPointRule};
use crate::scenarios::{Scenario, SystemDescription};

/// The most events on a timeline, so that inputs stay small and their runs short.
const EVENTS_MAX: usize = 400;

/// The fewest sessions with which no client of the moves closes that of another.
const SESSIONS_MIN: u32 = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Splits of the cluster, with elections and clients, instead of all that follows.
    Splits,
    Crashes,
    LastingFault,
    /// Moves of the generators.
    Moves,
    /// Messages that are sent around the moment are dropped, delayed or duplicated.
    Messages,
    /// Earlier messages arrive around the moment.
    OldMessages,
    /// The cluster changes after the moment, and earlier messages of one kind arrive only after that.
    LateMessages,
    /// An event of the timeline is removed, moved or repeated.
    Events,
    FaultPoint,
}

/// A scenario that differs from another.
pub(crate) struct Mutant {
    pub(crate) scenario: Scenario,
    /// The time before which both have the same run with the same seed.
    pub(crate) differs_from: Span,
}

/// Whether a disk may lose what was durable. Then one more fault may cost the quorum permanently.
fn loses_disk(scenario: &Scenario) -> bool {
    let faults = scenario.enabled_faults();
    [FaultKind::Wipe, FaultKind::RestoreBackup, FaultKind::CorruptDisk]
        .iter()
        .any(|kind| faults.contains(kind))
}

/// The scenario of `start` with a change. `None` if the change does not apply, or is not valid for the system.
pub(crate) fn mutate(start: &Start, change: Change, system: &SystemDescription, seed: u64) -> Option<Mutant> {
    let loses_disk = loses_disk(&start.scenario);
    let mut mutation = Mutation { draw: Draw::seeded(seed), system, start, scenario: start.scenario.clone() };
    mutation.scenario.liveness.check &= !loses_disk;
    let differs_from = match change {
        Change::Splits => mutation.aim().map(|aim| mutation.split_after(aim)),
        Change::Crashes => mutation.crash(),
        Change::LastingFault => mutation.fail_minority(),
        Change::Moves => mutation.add_moves(),
        Change::Messages => mutation.several(Mutation::change_message),
        Change::OldMessages => mutation.several(Mutation::bring_old_message),
        Change::LateMessages => mutation.late_across_change(),
        // They could damage another disk.
        Change::Events if loses_disk => None,
        Change::Events => mutation.change_events(),
        Change::FaultPoint => mutation.fire_fault_point(),
    }?;
    let scenario = mutation.scenario;
    (scenario.timeline.len() <= EVENTS_MAX && system.validate(&scenario).is_ok())
        .then_some(Mutant { scenario, differs_from })
}

/// Each method that makes a change returns the time at which it begins.
struct Mutation<'a> {
    draw: Draw,
    system: &'a SystemDescription,
    start: &'a Start,
    scenario: Scenario,
}

impl Mutation<'_> {
    fn any_of<T: Copy>(&mut self, values: &[T]) -> Option<T> {
        (!values.is_empty()).then(|| self.draw.any_of(values))
    }

    /// The step at the start, or one that is near.
    fn aim(&mut self) -> Option<Aim> {
        let aim = self.start.danger.aim;
        if self.draw.one_in(2) {
            return Some(aim);
        }
        self.any_of(&self.start.steps).map(|(at, node)| Aim { at, node, ..aim })
    }

    /// Makes a few changes of messages, and often splits the cluster soon after the start.
    fn several(&mut self, change: fn(&mut Self) -> Option<Span>) -> Option<Span> {
        let count = self.draw.of(&[(1, 3), (2, 2), (4, 2), (8, 1)]);
        let first = (0..count).filter_map(|_| change(self)).min()?;
        if self.draw.one_in(2) {
            return Some(first);
        }
        let aim = self.start.danger.aim;
        let at = Span(aim.at.0 + self.draw.any_magnitude(16) * 1_000).min(self.scenario.duration);
        Some(first.min(self.split_after(Aim { at, ..aim })))
    }

    /// A fault point fires when a node asks next, or whenever it asks for a while.
    fn fire_fault_point(&mut self) -> Option<Span> {
        let Aim { at, node, .. } = self.aim()?;
        let mut rule = FaultPointRule::named(self.any_of(self.system.fault_points)?);
        (rule.node, rule.after) = (Some(node), Some(at));
        match self.draw.one_in(3) {
            true => rule.before = Some(Span(at.0 + self.draw.any_magnitude(9) * 1_000_000)),
            false => rule.nth = Some(1),
        }
        self.scenario.fault_points.push(rule);
        Some(at)
    }

    /// Adds moves of the generators: beside what follows, before it, or instead of it.
    fn add_moves(&mut self) -> Option<Span> {
        let mut aim = self.aim()?;
        // An action comes before a step at the same time.
        aim.at.0 += self.draw.of(&[(0, 1), (1_000, 3)]);
        aim.at = aim.at.min(self.scenario.duration);
        let seed = self.draw.below(u64::MAX);
        let moves = moves(seed, self.system, &self.scenario, aim);
        match self.draw.below(4) {
            0 => times::cut(&mut self.scenario, aim.at),
            1 => times::insert(&mut self.scenario, aim.at, Span(moves.end.0 - aim.at.0)),
            _ => {}
        }
        self.add_fitting(moves, aim.at, seed);
        Some(aim.at)
    }

    /// Adds those of the moves, which begin `at` a time, that suit the scenario.
    fn add_fitting(&mut self, Moves { mut timeline, rules, end }: Moves, at: Span, seed: u64) {
        // The moves know nothing of other changes of the membership that are still to come.
        let Scenario { timeline: present, nemesis, cluster, .. } = &self.scenario;
        let changes_later = present.iter().any(|event| at <= event.at && events::changes_membership(event));
        let may_change_membership = nemesis.is_empty() && !changes_later;
        let may_add_clients = SESSIONS_MIN <= cluster.max_sessions;
        timeline.retain(|event| match event.action {
            Action::ChangeMembership { .. } => may_change_membership,
            Action::Invoke { .. } => may_add_clients,
            _ => true,
        });
        let of_workload = self.scenario.workload.as_ref().map_or(0, |workload| workload.clients);
        for event in &mut timeline {
            if let Action::Invoke { client, .. } = &mut event.action {
                *client += (of_workload + 1).saturating_sub(FIRST_CLIENT);
            }
        }
        self.system.adapt_commands(&mut timeline, &self.scenario.operations, seed);
        times::add(&mut self.scenario, Moves { timeline, rules, end });
    }
}

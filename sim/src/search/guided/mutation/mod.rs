//! Changes a scenario at one moment of its run. Until that moment, the run stays the same: each link, disk and client has
//! its own stream of random numbers, and nothing that is added applies earlier.

mod times;
mod events;
#[cfg(feature = "system-cli")]
mod ending;

pub(crate) use super::continuation::{Aim, calm};
#[cfg(feature = "system-cli")]
pub(crate) use ending::continue_after;

use super::continuation::{Moves, moves};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::model::{Action, FaultPointRule, Rule, Verdict};
use crate::scenarios::{Scenario, SystemDescription};
use crate::search::generators::language::draw::Draw;
use crate::search::generators::language::schedule::FIRST_CLIENT;

/// The most events on a timeline, so that inputs stay small and their runs short.
const EVENTS_MAX: usize = 400;

/// The fewest sessions with which no client of the moves closes that of another.
const SESSIONS_MIN: u32 = 200;

/// A step of a run, or a message that it has sent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment {
    pub(crate) aim: Aim,
    /// The receiver and the kind of the message.
    pub(crate) sent: Option<(u64, MessageKind)>,
    /// The number of runs that have reached its rarest facet.
    pub(crate) frequency: u32,
}

/// A scenario that differs from another.
pub(crate) struct Mutant {
    pub(crate) scenario: Scenario,
    /// The time before which both have the same run with the same seed.
    #[cfg_attr(not(feature = "system-cli"), allow(dead_code))]
    pub(crate) differs_from: Span,
}

/// Whether any faults can be added to a scenario without asking too much of a correct system. Once a disk has lost what was
/// durable, one more fault may cost the quorum permanently.
pub(crate) fn is_mutable(scenario: &Scenario) -> bool {
    let faults = scenario.enabled_faults();
    ![FaultKind::Wipe, FaultKind::RestoreBackup, FaultKind::CorruptDisk]
        .iter()
        .any(|kind| faults.contains(kind))
}

/// `scenario` with one change, mostly at one of the `moments` of its run. `None` if the change that `seed` draws does not apply,
/// or is not valid for the system.
pub(crate) fn mutate(
    scenario: &Scenario,
    moments: &[Moment],
    system: &SystemDescription,
    seed: u64,
) -> Option<Mutant> {
    let scenario = Scenario { expect: Vec::new(), ..scenario.clone() };
    let mut mutation = Mutation { draw: Draw::seeded(seed), system, scenario };
    let differs_from = match mutation.draw.below(20) {
        0..4 => mutation.change_messages(moments)?,
        4 | 5 if !system.fault_points.is_empty() => mutation.fire_fault_point(moments)?,
        4..14 => mutation.add_moves(moments)?,
        _ => mutation.change_events()?,
    };
    let scenario = mutation.scenario;
    (scenario.timeline.len() <= EVENTS_MAX && system.validate_scenario(&scenario).is_ok())
        .then_some(Mutant { scenario, differs_from })
}

/// Each method that makes a change returns the time at which it begins.
struct Mutation<'a> {
    draw: Draw,
    system: &'a SystemDescription,
    scenario: Scenario,
}

impl Mutation<'_> {
    /// Any of the moments that are `wanted`, or the rarest of a few.
    fn moment(&mut self, moments: &[Moment], wanted: fn(&Moment) -> bool) -> Option<Moment> {
        let candidates = Vec::from_iter(moments.iter().filter(|moment| wanted(moment)));
        let draws = if candidates.is_empty() { 0 } else { self.draw.any_of(&[1, 8, 64]) };
        (0..draws).map(|_| *self.draw.any_of(&candidates)).min_by_key(|moment| moment.frequency)
    }

    /// Drops, delays or duplicates one message, or it and the next few of its kind and link.
    fn change_messages(&mut self, moments: &[Moment]) -> Option<Span> {
        let Moment { aim, sent, .. } = self.moment(moments, |moment| moment.sent.is_some())?;
        let (to, kind) = sent?;
        // It arrives just before or after any later step.
        let later = self.draw.any_of(moments).aim.at.0.abs_diff(aim.at.0) + self.draw.any_of(&[0, 1_000]);
        let soon = self.draw.any_magnitude(16) * 1_000;
        let delay = Span(self.draw.any_of(&[later, soon]));
        let verdict =
            [Verdict::Drop, Verdict::Delay(delay), Verdict::Delay(delay), Verdict::Duplicate(delay)]
                [self.draw.below(4) as usize]
                .clone();
        let (from, to, after) = (Some(aim.node), Some(to), Some(aim.at));
        let rule = Rule {
            from,
            to,
            kind: None,
            term: None,
            with_entries: None,
            nth: None,
            after,
            before: None,
            verdict,
        };
        let rules = if self.system.declaration.capabilities.assumes_ordered_links
            && rule.verdict != Verdict::Drop
        {
            // The later messages of the link wait, too.
            vec![Rule { before: Some(Span(aim.at.0 + 1)), ..rule }]
        } else {
            let count = if self.draw.one_in(4) { self.draw.any_magnitude(3) } else { 1 };
            // For the checks of progress, the fault lasts as long as the rule can apply.
            let before = Some(Span(aim.at.0 + count * self.scenario.cluster.heartbeat_interval.0));
            (1..=count).map(|nth| Rule { kind: Some(kind), nth: Some(nth), before, ..rule.clone() }).collect()
        };
        self.scenario.rules.splice(..0, rules);
        self.scenario.liveness.within.0 += delay.0;
        Some(aim.at)
    }

    /// A fault point fires when a node asks next, or whenever it asks for a while.
    fn fire_fault_point(&mut self, moments: &[Moment]) -> Option<Span> {
        let Aim { at, node, .. } = self.moment(moments, |_| true)?.aim;
        let mut rule = FaultPointRule::named(self.draw.any_of(self.system.fault_points));
        (rule.node, rule.after) = (Some(node), Some(at));
        match self.draw.one_in(3) {
            true => rule.before = Some(Span(at.0 + self.draw.any_magnitude(9) * 1_000_000)),
            false => rule.nth = Some(1),
        }
        self.scenario.fault_points.push(rule);
        Some(at)
    }

    /// Adds moves of the generators: beside what follows, before it, or instead of it.
    fn add_moves(&mut self, moments: &[Moment]) -> Option<Span> {
        let mut aim = self.moment(moments, |moment| moment.sent.is_none())?.aim;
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
        self.system.adapt_commands(&mut timeline, seed);
        times::add(&mut self.scenario, Moves { timeline, rules, end });
    }
}

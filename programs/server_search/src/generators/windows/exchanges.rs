//! The window that interrupts exchanges between services. A request that changes two things can be interrupted between
//! them, so each kind of fault is tried on each exchange that the drivers cause.

use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::aimed_faults::{AimedFault, share_starts};
use crate::generators::parts::survey_results::{ExchangePoint, Pace, Urgency};
use crate::generators::parts::times::BEYOND_LEASES;
use ExchangeFault::*;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::ExchangeFault;
use seaworthy_shared_types::TestKind;

/// A reply is late by three election timeouts this many times as often as it outlasts leases.
const SHORT_DELAY_WEIGHT: u32 = 2;
/// Several interruptions share the cost of one run and its final check.
const INTERRUPTIONS_PER_RUN: usize = 16;

/// Many suites stop at their first failure, so the interruptions of writes get up to this many starts of the suite in one run.
const SUITE_STARTS_MAX: usize = 4;

/// A suite is started again only while all its starts together send fewer packets than this.
const SUITE_PACKETS_MAX: usize = 2_000;

pub(crate) type Interruption = (ExchangePoint, ExchangeFault);

/// How promising an interruption is, from most to least. A run tries interruptions of the same tier together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Tier {
    /// The interruption falls between two writes of the same request.
    BetweenWrites,
    OfWrite,
    Other,
}

fn tier(point: &ExchangePoint, fault: ExchangeFault) -> Tier {
    let splits_request = match fault {
        KillCaller | StopCaller => point.precedes_write,
        LoseRequest => point.follows_write,
        LoseReply | DelayReply | Hang => false,
    };
    match point.urgency {
        Urgency::Write if splits_request => Tier::BetweenWrites,
        Urgency::Write | Urgency::CommonWrite | Urgency::Unknown => Tier::OfWrite,
        Urgency::Other => Tier::Other,
    }
}

/// Each exchange with each fault that it can have, the most promising first.
pub(crate) fn interruptions(builder: &ScenarioBuilder<'_>) -> Vec<Interruption> {
    let Some(ready) = &builder.survey.start.suite else { return Vec::new() };
    let mut all = Vec::new();
    for fault in [KillCaller, LoseReply, LoseRequest, DelayReply] {
        let points = ready.exchanges.iter().filter(|point| builder.can_interrupt(point, fault));
        all.extend(points.map(|point| (point.clone(), fault)));
    }
    // Each kind of request is split once before any is split twice. A kill comes first, because no retry can hide it.
    all.sort_shared_by_key(|(point, fault)| match tier(point, *fault) {
        Tier::BetweenWrites => (Tier::BetweenWrites, point.urgency, *fault != KillCaller, point.depth),
        tier => (tier, point.urgency, false, 0),
    });
    all
}

pub(super) fn some_exchanges(builder: &mut ScenarioBuilder<'_>) {
    let mut groups = groups(builder);
    let turn = builder.draw.in_turn(&Vec::from_iter(0..groups.len()));
    let short_delay = builder.election_timeouts(3);
    let long_delay = BEYOND_LEASES.max(short_delay);
    let delay = builder.draw.of(&[(short_delay, SHORT_DELAY_WEIGHT), (long_delay, 1)]);
    interrupt(builder, groups.swap_remove(turn), delay);
}

/// Divides the interruptions among runs.
fn groups(builder: &ScenarioBuilder<'_>) -> Vec<Vec<Interruption>> {
    let all = interruptions(builder);
    let drivers = builder.survey.start.suite.as_ref().map_or(&[][..], |ready| &ready.drivers);
    let has_suite = drivers.iter().any(|(command, _)| command.kind == TestKind::Suite);
    // With a suite, the most promising interruptions go into small groups, so that each can get its own start.
    let splitting_count =
        all.partition_point(|(point, fault)| has_suite && tier(point, *fault) == Tier::BetweenWrites);
    let (splitting, rest) = all.split_at(splitting_count);
    let mut groups = Vec::from_iter(splitting.chunks(SUITE_STARTS_MAX).map(<[_]>::to_vec));
    // Other interruptions fill up the last run that has writes.
    let urgent = rest
        .partition_point(|(point, fault)| tier(point, *fault) != Tier::Other)
        .next_multiple_of(INTERRUPTIONS_PER_RUN);
    let (writes, others) = rest.split_at(urgent.min(rest.len()));
    for part in [writes, others] {
        // Neighbours often break the same thing, so each run has exchanges from all over its part of the list.
        let count = part.len().div_ceil(INTERRUPTIONS_PER_RUN);
        groups.extend((0..count).map(|first| part.iter().skip(first).step_by(count).cloned().collect()));
    }
    groups
}

/// Writes a run with only this interruption, or with no fault if it is `None`.
pub(crate) fn one_exchange(builder: &mut ScenarioBuilder<'_>, interruption: Option<Interruption>) {
    interrupt(builder, Vec::from_iter(interruption), BEYOND_LEASES.max(builder.election_timeouts(3)));
}

/// Starts a driver for each interruption, and lets the services recover in between. A reply is held back for the time `delay`.
fn interrupt(builder: &mut ScenarioBuilder<'_>, chosen: Vec<Interruption>, delay: Span) {
    let Some(ready) = &builder.survey.start.suite else { return };
    let aimed =
        chosen.into_iter().map(|(point, fault)| (point.driver, AimedFault::Exchange(point, fault, delay)));
    builder.start_drivers_with(share_starts(ready, aimed, most_suite_starts), builder.election_timeouts(1));
}

/// How many starts of a suite one run may have for faults like this one.
fn most_suite_starts(pace: &Pace, fault: &AimedFault) -> usize {
    let AimedFault::Exchange(point, fault, _) = fault else { return 1 };
    let affordable = (SUITE_PACKETS_MAX / pace.packets.len().max(1)).min(SUITE_STARTS_MAX);
    match tier(point, *fault) {
        Tier::BetweenWrites => affordable.max(2),
        Tier::OfWrite => affordable.max(1),
        Tier::Other => 1,
    }
}

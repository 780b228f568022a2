//! Shifts a scenario's events in time, either by a given function or at random. Random variations let a saved scenario
//! still hit its bug after the program's timing has changed.

use crate::generators::language::draw::{Draw, whole_micros};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Field;
use seaworthy_engine::scenarios::scalar::MAX_SPAN;
use std::collections::BTreeSet;

/// The possible upper bounds for lengthening a gap. A change to a program may add a call, a sync, a retry or a timeout.
const DELAYS: [Span; 4] = [Span::millis(10), Span::millis(200), Span::seconds(2), Span::seconds(5)];
/// One variation in this many keeps the times exactly as they are.
const KEEP_TIMES_ONE_IN: u64 = 4;
/// One change in this many goes straight to the first gap. The others pick any gap.
const FIRST_GAP_ONE_IN: u64 = 3;
/// One change in this many scales its gap. The others lengthen it.
const SCALE_GAP_ONE_IN: u64 = 3;
/// Of the faults that trigger at the nth call, one in this many moves to a nearby call.
const SHIFT_CALL_ONE_IN: u64 = 2;
/// How many calls earlier or later such a fault may trigger.
const CALL_SHIFT_MAX: u32 = 3;

/// Maps every time in the scenario through `moved`, which must preserve their order. A rule whose window becomes empty
/// is dropped.
pub fn with_times(scenario: &Scenario, moved: &dyn Fn(Span) -> Span) -> Scenario {
    let mut changed = Scenario { duration: moved(scenario.duration), ..scenario.clone() };
    changed.timeline.iter_mut().for_each(|event| event.at = moved(event.at));
    if let Some(workload) = &mut changed.workload {
        workload.start = moved(workload.start);
        workload.stop = workload.stop.map(moved);
    }
    let move_window = |after: &mut Option<Span>, before: &mut Option<Span>| {
        *after = after.map(moved);
        *before = before.map(moved);
        // Keep the rule only if its window still contains some time.
        before.is_none_or(|before| after.unwrap_or_default() < before)
    };
    changed.rules.retain_mut(|rule| move_window(&mut rule.after, &mut rule.before));
    changed.fault_points.retain_mut(|rule| move_window(&mut rule.after, &mut rule.before));
    changed
}

/// Returns `scenario` with one or two gaps between its events made longer or shorter. The events keep their order. Each
/// gap is either scaled by a factor between 0 and 2, or extended by up to 5 s. A fault that counts file operations may
/// move to a nearby one.
pub fn with_varied_times(scenario: &Scenario, seed: u64) -> Scenario {
    let mut varied = Scenario { varied_times: false, ..scenario.clone() };
    let mut draw = Draw::seeded(seed);
    // Sometimes keep the times, because a race may need them and merely another seed. Always keep them if there are
    // expectations, which hold only for the times that their author chose.
    if draw.one_in(KEEP_TIMES_ONE_IN) || !scenario.expect.is_empty() {
        return varied;
    }
    // Events within a shared start keep their times.
    let first = scenario.shared_start.map_or(Span::ZERO, |start| start.until);
    for _ in 0..draw.between(1, 2) {
        let times = Vec::from_iter(BTreeSet::from_iter(
            varied.timeline.iter().map(|event| event.at).filter(|at| first <= *at),
        ));
        let Some(last) = times.len().checked_sub(1) else { break };
        let position = if draw.one_in(FIRST_GAP_ONE_IN) { 0 } else { draw.between(0, last as u64) as usize };
        let start = times[..position].last().copied().unwrap_or(first);
        let end = times[position];
        let gap = end.0 - start.0;
        let delay_max = draw.any_of(&DELAYS);
        let length = if draw.one_in(SCALE_GAP_ONE_IN) {
            draw.between(0, 2 * gap)
        } else {
            gap + draw.below(delay_max.0)
        };
        let new_end = Span(start.0 + whole_micros(Span(length)).0);
        // Events from `end` on move with it, and earlier ones must not overtake them.
        varied = with_times(&varied, &|at| {
            if at < end { at.min(new_end) } else { Span(at.0 - end.0 + new_end.0).min(MAX_SPAN) }
        });
        varied.duration = varied.duration.max(scenario.duration);
    }
    for (_, field) in varied.timeline.iter_mut().flat_map(|event| event.action.fields()) {
        if let Field::NthCall(nth) = field
            && draw.one_in(SHIFT_CALL_ONE_IN)
        {
            let shift = draw.between(0, 2 * u64::from(CALL_SHIFT_MAX)) as u32;
            *nth = nth.saturating_add(shift).saturating_sub(CALL_SHIFT_MAX).max(1);
        }
    }
    varied
}

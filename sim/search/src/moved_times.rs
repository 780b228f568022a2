//! Moves a scenario's events to different times.

use crate::generators::language::draw::{Draw, whole_micros};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Field;
use seaworthy_engine::scenarios::scalar::MAX_SPAN;
use std::collections::BTreeSet;

/// The most by which a gap grows. A change of a program may add a call, a sync, a retry or a timeout.
const DELAYS: [Span; 4] = [Span::millis(10), Span::millis(200), Span::seconds(2), Span::seconds(5)];

/// `moved` must keep the order of times. A rule is dropped if no time is left for it.
pub fn with_times(scenario: &Scenario, moved: &dyn Fn(Span) -> Span) -> Scenario {
    let mut changed = Scenario { duration: moved(scenario.duration), ..scenario.clone() };
    changed.timeline.iter_mut().for_each(|event| event.at = moved(event.at));
    if let Some(workload) = &mut changed.workload {
        (workload.start, workload.stop) = (moved(workload.start), workload.stop.map(moved));
    }
    let move_window = |after: &mut Option<Span>, before: &mut Option<Span>| {
        (*after, *before) = (after.map(moved), before.map(moved));
        before.is_none_or(|before| after.unwrap_or_default() < before)
    };
    changed.rules.retain_mut(|rule| move_window(&mut rule.after, &mut rule.before));
    changed.fault_points.retain_mut(|rule| move_window(&mut rule.after, &mut rule.before));
    changed
}

/// `scenario` with one or two gaps between its events longer or shorter. A fault that counts file operations may hit a nearby one.
/// The events keep their order. Each gap is either scaled by a factor between 0 and 2, or extended by up to 5 s.
pub fn with_varied_times(scenario: &Scenario, seed: u64) -> Scenario {
    let (mut varied, mut draw) = (Scenario { varied_times: false, ..scenario.clone() }, Draw::seeded(seed));
    // A race may need the exact times, and only another seed. An expectation holds only for the times that its author has chosen.
    if draw.one_in(4) || !scenario.expect.is_empty() {
        return varied;
    }
    // Faults within a shared start are left out.
    let first = scenario.shared_start.map_or(Span::ZERO, |start| start.until);
    for _ in 0..draw.between(1, 2) {
        let times = Vec::from_iter(BTreeSet::from_iter(
            varied.timeline.iter().map(|event| event.at).filter(|at| first <= *at),
        ));
        let Some(last) = times.len().checked_sub(1) else { break };
        let position = if draw.one_in(3) { 0 } else { draw.between(0, last as u64) as usize };
        let (start, end) = (times[..position].last().copied().unwrap_or(first), times[position]);
        let (gap, most) = (end.0 - start.0, draw.any_of(&DELAYS));
        let length = if draw.one_in(3) { draw.between(0, 2 * gap) } else { gap + draw.below(most.0) };
        let new_end = Span(start.0 + whole_micros(Span(length)).0);
        varied = with_times(&varied, &|at| {
            if at < end { at.min(new_end) } else { Span(at.0 - end.0 + new_end.0).min(MAX_SPAN) }
        });
        varied.duration = varied.duration.max(scenario.duration);
    }
    for (_, field) in varied.timeline.iter_mut().flat_map(|event| event.action.fields()) {
        if let Field::NthCall(nth) = field
            && draw.one_in(2)
        {
            *nth = nth.saturating_add(draw.between(0, 6) as u32).saturating_sub(3).max(1);
        }
    }
    varied
}

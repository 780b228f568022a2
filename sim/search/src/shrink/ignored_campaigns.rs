//! Replaces campaigns in a system without elections, where a `campaign` only makes timers expire. A wait or a jump of the clock says
//! that more clearly.

use super::search::Search;
use seaworthy_core::role::Role;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::trace::{Record, Recording};
use seaworthy_engine::scenarios::model::{Action, Scenario};

/// The times that may pass instead of a campaign.
const WAITS: [Span; 3] = [Span::millis(100), Span::millis(300), Span::seconds(1)];

/// Replaces each campaign that its node has ignored, if the failure allows it.
pub(super) fn replace_ignored_campaigns(search: &mut Search<'_>) {
    for number in (0..search.best.timeline.len()).rev() {
        let Some(event) = search.best.timeline.get(number).cloned() else { continue };
        let Action::Campaign(node) = event.action else { continue };
        let Some((_, recording)) = search.recorded() else { return };
        if may_have_elections(&recording) {
            return;
        }
        let recorded_jumps = recording.trace.iter().filter_map(|line| match line.record? {
            Record::ClockJumped { by, .. } if line.at == Time::ZERO + event.at => Some(by.0),
            _ => None,
        });
        let Some(jump) = recorded_jumps.reduce(u64::saturating_add) else { continue };
        // Try the recorded jump, and a whole election timeout, because a random timer may need a longer jump at other seeds.
        let jumps = [Span::millis(jump.div_ceil(1_000_000)), search.best.cluster.election_timeout_max];
        search.take(WAITS.len() + jumps.len(), &|scenario, choice| {
            if choice < WAITS.len() {
                return Some(waiting(scenario, number, WAITS[choice]));
            }
            let mut jumping = scenario.clone();
            jumping.timeline[number].action = Action::JumpClock { node, by: jumps[choice - WAITS.len()] };
            Some(jumping)
        });
    }
}

/// Whether the system may be one with elections.
fn may_have_elections(recording: &Recording) -> bool {
    let is_election =
        |record| matches!(record, Record::Became { term, role, .. } if 0 < term.0 || role == Role::Candidate);
    !recording.has_system_text || recording.trace.iter().filter_map(|line| line.record).any(is_election)
}

/// The scenario in which time passes instead of the event `number`.
fn waiting(scenario: &Scenario, number: usize, wait: Span) -> Scenario {
    let mut waiting = Scenario { duration: scenario.duration + wait, ..scenario.clone() };
    waiting.timeline.remove(number);
    for event in &mut waiting.timeline[number..] {
        event.at += wait;
    }
    waiting
}

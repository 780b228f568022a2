//! Finds out which of several interrupted requests the failure of an application needs.
//!
//! A run without its later faults is the same up to the first of these. So a bisection finds the interruption from which on the run
//! fails, and the recording of the whole run can describe it.

use super::needed_faults::has_passed;
use crate::explanation::{TOLD_INTERRUPTIONS_MAX, interruptions};
use seaworthy_engine::base::catch_panic::catch_panic;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::exchange::Exchange;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_search::simulator::{RunRequest, Simulator};

/// The note about that interruption, if the report does not tell all of them.
pub(super) fn needed_interruption(
    simulator: &Simulator,
    scenario: &Scenario,
    (failed, recording): (&RunReport, &Recording),
) -> Option<String> {
    let all = interruptions(recording);
    if failed.violation.is_none() || all.len() <= TOLD_INTERRUPTIONS_MAX {
        return None;
    }
    // The interruptions are listed with the run's times, which are later than the timeline's if it waits.
    let scenario = scenario.with_waits_resolved(&failed.reached.ended_waits);
    let passing = all.partition_point(|interruption| {
        let calmer = without_faults_from(interruption.at, &scenario, &recording.exchanges);
        catch_panic(|| simulator.execute(RunRequest::new(&calmer, failed.seed)).0)
            .is_ok_and(|report| has_passed(&report))
    });
    // The faults of a nemesis cannot be left out.
    let Some(needed) = all[..passing].last() else {
        return Some(format!(
            "The control runs do not show which interruption matters. Here is the last one: {}",
            all.last()?.note
        ));
    };
    let time = needed.time_text();
    Some(format!("Without the faults from {time} on, this seed does not fail. {}", needed.note))
}

/// An `interrupt_exchange` waits for its exchange, so it stays only if it has struck before that time.
fn without_faults_from(time: Time, scenario: &Scenario, exchanges: &[Exchange]) -> Scenario {
    scenario.with_faults_where(|event| {
        let begin = Time::ZERO + event.at;
        match &event.action {
            Action::InterruptExchange { fault, request, previous, text, .. } => exchanges.iter().any(|it| {
                it.interruption.is_some_and(|(at, own)| own == *fault && begin <= at && at < time)
                    && it.has_words(request, previous, text)
            }),
            _ => begin < time,
        }
    })
}

//! Ends a scenario soon after its failure. The failing run stops there anyway, but each run that passes would go on to the end.

use crate::simulator::Simulator;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;

/// The tail is the time from the failure to the end of the scenario's `duration`. A tail up to this length is left as it is.
const TAIL_MAX: Span = Span::seconds(10);

/// A longer tail is cut to this length.
const TAIL: Span = Span::seconds(1);

/// Returns `scenario` without most of the time after the failure in `report`. The liveness phase stays.
pub fn without_long_tail(simulator: &Simulator, scenario: &Scenario, report: &RunReport) -> Scenario {
    let failure = report.virtual_time;
    if failure + TAIL_MAX < scenario.duration {
        let shorter = truncated(scenario, failure + TAIL);
        if simulator.system().validate(&shorter).is_ok() {
            return shorter;
        }
    }
    scenario.clone()
}

/// The scenario with a shorter `duration`, and without everything that is scheduled after it.
pub(super) fn truncated(scenario: &Scenario, duration: Span) -> Scenario {
    let is_in_time = |at: Option<Span>| at.is_none_or(|at| at <= duration);
    let mut shorter = Scenario { duration, ..scenario.clone() };
    shorter.timeline.retain(|event| event.at <= duration);
    shorter.rules.retain(|rule| is_in_time(rule.after));
    shorter.fault_points.retain(|rule| is_in_time(rule.after));
    shorter.expect.retain(|expectation| is_in_time(expectation.at));
    if let Some(workload) = &mut shorter.workload {
        workload.start = workload.start.min(duration);
        workload.stop = workload.stop.filter(|stop| *stop <= duration);
    }
    shorter
}

//! Decides whether a smaller scenario still misses an expectation for the same reason.
//!
//! A property holds in every scenario, but an expectation only in its own: without clients, no scenario has 100 answers.
//! So a candidate keeps its cluster and its speeds, and must *meet* the expectation under the change that lets the
//! original meet it.

use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::model::{Purpose, Scenario};

/// How many seeds are tried in search of one that meets the expectation.
const SEEDS: u64 = 16;

/// Runs a scenario with a seed.
type Run<'a> = &'a dyn Fn(&Scenario, u64) -> RunReport;

/// A change under which the original scenario meets its expectation.
#[derive(Clone, Copy, Debug)]
pub(super) enum Control {
    WithoutBugs,
    WithoutFaults,
    OtherSeed,
}

impl Control {
    pub(super) fn find(scenario: &Scenario, seed: u64, run: Run<'_>) -> Option<Self> {
        [Self::WithoutBugs, Self::WithoutFaults, Self::OtherSeed]
            .into_iter()
            .find(|control| control.holds(scenario, seed, run))
    }

    fn holds(self, scenario: &Scenario, seed: u64, run: Run<'_>) -> bool {
        let holds = |scenario: &Scenario, seed| run(scenario, seed).verdict == Verdict::Ok;
        match self {
            Self::WithoutBugs => holds(&scenario.without_bugs(), seed),
            Self::WithoutFaults => holds(&with_requests_only(scenario), seed),
            Self::OtherSeed => (0..SEEDS).any(|seed| holds(scenario, seed)),
        }
    }
}

/// Whether both scenarios have the same nodes and settings, and equally fast links and disks.
pub(super) fn is_same_cluster(one: &Scenario, other: &Scenario) -> bool {
    one.cluster == other.cluster
        && one.network.latency == other.network.latency
        && one.network.client_latency == other.network.client_latency
        && one.disk.sync == other.disk.sync
}

/// Whether the run of `candidate` that gave `report` misses its expectation as `best` does.
pub(super) fn misses_alike(
    best: &Scenario,
    candidate: &Scenario,
    report: &RunReport,
    control: Option<Control>,
    run: Run<'_>,
) -> bool {
    if report.verdict != Verdict::Expectation {
        return false;
    }
    // A fault that is never repaired would be a new reason, so only repairs without an effect may go.
    if repairs(candidate) < repairs(best) {
        let before = run(best, report.seed);
        if (&before.missed, &before.messages) != (&report.missed, &report.messages) {
            return false;
        }
    }
    match control {
        Some(control) => control.holds(candidate, report.seed, run),
        // The expectation is missed without any faults, too. Whatever else goes must leave the result as it is.
        None => {
            Scenario { duration: best.duration, ..with_requests_only(candidate) } == with_requests_only(best)
                || run(best, report.seed).missed == report.missed
        }
    }
}

fn repairs(scenario: &Scenario) -> usize {
    scenario.timeline.iter().filter(|event| event.action.is_repair(scenario)).count()
}

/// The scenario with only the requests of clients and operators.
fn with_requests_only(scenario: &Scenario) -> Scenario {
    let mut fault_free = scenario.clone().without_faults(&[Purpose::Load, Purpose::Request]);
    fault_free.expect.clone_from(&scenario.expect);
    fault_free.network.links.clear();
    fault_free
}

//! Tests of verdicts over whole tables. They judge a run again from its records, without any code of the checkers.

#[cfg(feature = "system-cli")]
mod harms;
mod held;
mod reasons;
mod recovery;

use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;

/// A scenario with these further fields.
fn scenario_for(simulator: &Simulator, fields: &str) -> Scenario {
    let text = format!(r#"{{"name": "a", "claim": "It holds.", {fields}}}"#);
    simulator.system().parse("a.json", &text).unwrap_or_else(|errors| panic!("{errors:?}")).0
}

/// Why a run has not judged a property or a rule; `None` if it has.
fn excuse(report: &RunReport, name: &str) -> Option<Excuse> {
    report.reached.not_judged.excuses.get(name)?.keys().next().copied()
}

//! Tries each test command of a system file in a run without faults.

use super::CheckResult;
use crate::scenarios::suite::{Suite, SuiteScenarios, TestCommand, as_on_one_machine};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunStatistics;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::SharedStart;
use seaworthy_log_parsers::printable;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::gap_of_test_folders;
use seaworthy_shared_types::{TestKind, template_of};
use std::collections::BTreeSet;

const NAME: &str = "test commands";

/// How long `first_` and a driver may run before an `eventually_` ends them.
const DRIVING_TIME: Span = Span::seconds(5);

/// Reports a result for each command under its own name, and adds what its run reached to `reached`.
pub(super) fn check(
    simulator: &Simulator,
    reached: &mut RunStatistics,
    report: &mut dyn FnMut(&'static str, CheckResult),
) {
    let Some(suite) = simulator.system().suite() else { return };
    let mut warnings = BTreeSet::new();
    if Span::ZERO < suite.earliest {
        warnings.insert(format!(
            "nothing signals that the setup is complete, so the test commands start at {}. Give each role a `ready` \
             command, or have the role that runs the tests write `ready` to /proc/seaworthy.",
            suite.earliest
        ));
    }
    for command in &suite.commands {
        // The name of a check is static. Leaking it is harmless, because a program checks only one system.
        let name = printable(&command.name, 100).leak();
        let Some(scenario) = trial(simulator.system(), &suite, command) else {
            report(
                name,
                CheckResult::Failed(
                    "it never runs: its template has no driver, no `anytime_` and no `first_`".into(),
                ),
            );
            continue;
        };
        let (run, _) = simulator.execute(RunRequest::new(&scenario, 0));
        reached.add(&run.reached);
        let counts = run.reached.test_counts().cloned().unwrap_or_default();
        let gaps = gap_of_test_folders(&counts).into_iter().chain(counts.gaps_of_empty_passes());
        warnings.extend(gaps.map(|gap| gap.to_string()));
        let tries = counts.commands.get(&command.name).copied().unwrap_or_default();
        let result = match (&run.violation, run.cutoff) {
            (Some(found), _) => CheckResult::Failed(format!(
                "a run without faults violates {}: {}",
                found.property,
                found.text()
            )),
            (_, Some(cutoff)) => CheckResult::Failed(run.reached.why_undecided(cutoff).to_owned()),
            _ if 0 < tries.succeeded => CheckResult::Passed,
            _ if 0 < counts.incomplete_setups => {
                CheckResult::Failed(format!("the setup was not complete after {}", run.virtual_time))
            }
            _ if tries.tried == 0 => {
                CheckResult::Warning("it never started, because a driver did not exit".into())
            }
            _ => CheckResult::Warning(format!("it did not finish within {}", scenario.time_to_recover())),
        };
        report(name, result);
    }
    warnings.into_iter().for_each(|text| report(NAME, CheckResult::Warning(text)));
}

/// A scenario that runs the command, after a driver if it needs one. The run adds a `first_` by itself.
fn trial(system: &SystemDescription, suite: &Suite, command: &TestCommand) -> Option<Scenario> {
    let workers = suite.select(template_of(&command.name), TestKind::meets_faults);
    let firsts = suite.select(template_of(&command.name), |kind| kind == TestKind::First);
    let driver = *workers.iter().min_by_key(|worker| !worker.kind.is_driver()).or(firsts.first())?;
    let before = (command.kind == TestKind::Anytime || command.kind.is_last()).then_some(driver);
    let until = Span((suite.ready.0 + 1).next_multiple_of(Span::millis(1).0));
    let mut scenario = Scenario {
        shared_start: Some(SharedStart { seed: 0, until }),
        duration: Span(until.0 + DRIVING_TIME.0),
        timeline: before.into_iter().chain([command]).map(|command| command.start(until, None)).collect(),
        ..system.scenario_for_tests(suite.setup)
    };
    as_on_one_machine(&mut scenario);
    Some(scenario)
}

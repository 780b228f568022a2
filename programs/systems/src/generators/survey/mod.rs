//! Looks at a server in a few runs that are not judged: when its cluster is ready, how fast it works, and which tests it has.

pub(super) mod start;
mod readiness;
mod exchanges;
mod exchange_names;
mod moments;
pub(super) mod suites;
pub(super) mod calibration;
pub(super) mod transfers;
pub(super) mod aging;

use super::parts::ServerRun;
use crate::scenarios::suite::SuiteScenarios;
use readiness::await_readiness;
use seaworthy_wire::commands::READY;
use suites::survey_suite;

/// Looks at the start of the cluster of `run`, if the system has a survey. `name` and the seed stand for its settings.
pub(super) fn survey_start(run: &mut ServerRun<'_>, name: &'static str) {
    let system = run.system;
    let Some(surveyor) = &system.surveyor else { return };
    let has_clients = system.declaration.has_clients;
    let start = surveyor.once((name, run.seed), || {
        if has_clients || system.marks.contains(&READY) && system.suite().is_none() {
            run.survey.start = await_readiness(run, surveyor);
        }
        if let Some(suite) = (!has_clients || run.survey.start.shows_suite).then(|| system.suite()).flatten()
        {
            survey_suite(run, surveyor, &suite);
        }
        run.survey.start.clone()
    });
    run.survey.start = start;
}

//! Surveys a server in a few runs that are not checked. They show when its cluster is ready, how fast it works, and
//! which tests it has.

pub(super) mod start;
mod readiness;
mod exchanges;
mod exchange_names;
mod moments;
pub(super) mod suites;
pub(super) mod calibration;
pub(super) mod transfers;
pub(super) mod aging;

use super::parts::ScenarioBuilder;
use crate::scenarios::suite::SuiteScenarios;
use readiness::await_readiness;
use seaworthy_wire::commands::READY;
use suites::survey_suite;

/// Surveys the start of the builder's cluster, if the system can be surveyed. The result is cached under `name` and the seed,
/// which together must determine the cluster's settings.
pub(super) fn survey_start(builder: &mut ScenarioBuilder<'_>, name: &'static str) {
    let system = builder.system;
    let Some(surveyor) = &system.surveyor else { return };
    let has_clients = system.declaration.has_clients;
    let start = surveyor.once((name, builder.seed), || {
        if has_clients || (system.marks.contains(&READY) && system.suite().is_none()) {
            builder.survey.start = await_readiness(builder, surveyor);
        }
        let may_have_suite = !has_clients || builder.survey.start.shows_suite;
        if may_have_suite && let Some(suite) = system.suite() {
            survey_suite(builder, surveyor, &suite);
        }
        builder.survey.start.clone()
    });
    builder.survey.start = start;
}

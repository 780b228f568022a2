//! Finds the failures that a false assertion from one of Antithesis's SDKs would hide.
//!
//! In Antithesis's hosted service, a false assertion does not end the run, so a suite may contain one that always fails. Here it does
//! end the run. A sweep therefore repeats such a run without that assertion, and lists what fails next.

use crate::simulator::Simulator;
use crate::sweep::{Failure, Outcome, Source};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::{path_argument, shell_quoted};
use seaworthy_engine::engine::report::RunStatistics;
use seaworthy_shared_types::server_counts::HiddenFailure;
use std::collections::BTreeMap;

/// How many times one run is repeated, at most.
const REPETITIONS_MAX: usize = 16;

/// Repeats a run with more and more assertions disabled, and returns what it reaches and violates only then. Returns
/// `None` if the run did not end at an SDK's assertion.
pub fn behind_assertion(simulator: &Simulator, source: &Source, first: &Outcome) -> Option<RunStatistics> {
    let Outcome::Finished(report) = first else { return None };
    let mut violated = false_assertion(first)?;
    let mut simulator = simulator.clone();
    let seed = report.seed;
    let mut command = format!("{} run {} --seed {seed}", program(), path_argument(source.argument()));
    let mut failures = BTreeMap::new();
    let mut newly_reached = RunStatistics::default();
    let mut last_reached = report.reached.clone();
    let mut is_unfinished = false;
    for repetition in 1..=REPETITIONS_MAX {
        simulator = simulator.without(Property::custom(&violated));
        command += &format!(" --without assertion={}", shell_quoted(&violated));
        let again = catch_panic(|| simulator.run(&source.scenario(seed), seed));
        let Some(again) = again.ok().filter(|again| !again.is_interrupted()) else { break };
        newly_reached.add(&again.reached.clone().beyond(&last_reached));
        last_reached.clone_from(&again.reached);
        let outcome = Outcome::Finished(again);
        if let Some(failure) = Failure::of(source.name(), source.argument(), seed, &outcome)
            && let Some(cause) = failure.cause_id()
            && let Some(found) = failure.cause.violation()
        {
            let property = found.property.name().to_owned();
            let headline = failure.headline();
            let mut older_ids = failure.older_ids();
            let former_id = older_ids.pop();
            failures.insert(
                cause,
                HiddenFailure {
                    property,
                    seed,
                    headline,
                    command: command.clone(),
                    runs: 1,
                    former_id,
                    older_ids,
                },
            );
        }
        let Some(next) = false_assertion(&outcome) else { break };
        violated = next;
        is_unfinished = repetition == REPETITIONS_MAX;
    }
    let sdk = newly_reached.sdk.get_or_insert_default();
    sdk.hidden_failures = failures;
    sdk.unfinished_runs = u64::from(is_unfinished);
    Some(newly_reached)
}

/// The name of the SDK assertion that ended a run, if one did.
fn false_assertion(outcome: &Outcome) -> Option<String> {
    let Outcome::Finished(report) = outcome else { return None };
    let sdk = report.reached.sdk.as_ref()?;
    let found = report.violation.as_ref()?;
    let name = found.property.custom_name()?;
    (report.fails() && sdk.assertions.contains_key(name)).then(|| name.to_owned())
}

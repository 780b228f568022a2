//! Lists what the passes of an ordinary test suite have left untested.

use seaworthy_engine::base::text::short_text::{counted, grouped};
use seaworthy_engine::engine::report::Gap;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::Tries;
use seaworthy_shared_types::server_counts::suite_counts::{NO_CACHE, SuiteCounts};

/// How many characters of a service's name are shown.
const NAME_MAX: usize = 100;

const STRONGER_CHECK: &str =
    "To fail on lost or duplicated work, add a test that checks old data (see `explain suites`).";

/// Lists what the suite left untested. `verdicts` counts the runs in which it reached a real verdict. `load` counts its
/// starts during the faults, and is `None` if other tests cover that period.
pub(super) fn gaps(suite: &SuiteCounts, verdicts: Tries, load: Option<Tries>) -> Vec<Gap> {
    let in_runs = |count: u64| share_of_runs(suite, count, verdicts);
    let mut gaps = Vec::new();
    let mut add = |what: String, remedy: &str| gaps.push(Gap { what, remedy: remedy.to_owned() });
    for (why, count) in &suite.empty_passes {
        let Gap { what, remedy } = why.gap();
        add(what + &in_runs(*count), &remedy);
    }
    if 0 < suite.partly_cached {
        add(format!("some results of the suite came from a cache{}", in_runs(suite.partly_cached)), NO_CACHE);
    }
    if 0 < suite.partly_skipped {
        let tests = grouped(suite.most_skipped_tests);
        add(
            format!(
                "the suite skipped {tests} of its tests before and after the faults{}",
                in_runs(suite.partly_skipped)
            ),
            "Check in the output of the suite that they are meant to be skipped.",
        );
    }
    if let Some(load) = load
        && 0 < verdicts.succeeded
    {
        add(recovery_only(load), STRONGER_CHECK);
    }
    for (service, count) in &suite.unreached_replicas {
        let service = printable(service, NAME_MAX);
        add(
            format!(
                "the suite did not reach every replica of `{service}` after the faults{}",
                in_runs(*count)
            ),
            "Let the tests open several connections, or give the service a `ready` command that exercises its dependencies.",
        );
    }
    gaps
}

/// The gaps that most sweeps with a suite have.
pub(super) fn routine_gaps(suite: &SuiteCounts, verdicts: Tries) -> Vec<Gap> {
    let in_runs = |count: u64| share_of_runs(suite, count, verdicts);
    let mut gaps = Vec::new();
    let mut add = |what: String, remedy: &str| gaps.push(Gap { what, remedy: remedy.to_owned() });
    if 0 < suite.recoveries {
        add(
            format!(
                "the suite failed after the faults and then passed{}, so {} excused as recovery",
                in_runs(suite.recoveries),
                counted(suite.excused_failures, "failure was", "failures were")
            ),
            "Either a fault had broken a connection, or the application only needed time. If no request may fail once the health checks pass, check that with an `eventually_` command.",
        );
    }
    if 0 < suite.single_passes {
        add(
            format!("the suite ran only once after the faults{}", in_runs(suite.single_passes)),
            "An error that hits only some requests can slip through one pass, so let the tests repeat their requests. To require \
             several passes whenever the suite failed during the faults, run a scenario with `\"thorough_suite\": true`, such as \
             one from `new --generator` (see `explain suites`).",
        );
    }
    gaps
}

fn share_of_runs(suite: &SuiteCounts, count: u64, verdicts: Tries) -> String {
    match verdicts.tried + suite.empty_passes.values().sum::<u64>() {
        1 => String::new(),
        runs => format!(" in {} of {} runs", grouped(count), grouped(runs)),
    }
}

fn recovery_only(load: Tries) -> String {
    let clause = "this suite shows recovery only, unless it checks old data";
    match load.tried - load.succeeded {
        0 => clause.to_owned(),
        _ if load.tried == 1 => format!("{clause}; it ran once during the faults, and failed"),
        failures => {
            format!(
                "{clause}; it failed {} of {} times during the faults",
                grouped(failures),
                grouped(load.tried)
            )
        }
    }
}

//! Lists the test commands that never started, never passed or had to be killed.

use super::suite;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::suite_counts::counted;
use seaworthy_engine::engine::report::test_counts::names;
use seaworthy_engine::engine::report::{Gap, TestCounts};
use std::collections::BTreeMap;

pub(super) fn gaps(tests: &TestCounts) -> Vec<Gap> {
    let mut gaps = suite::gaps(
        &tests.suite,
        tests.suite_after_faults,
        tests.has_only_suite.then_some(tests.suite_as_load),
    );
    let mut add = |what: String, remedy: &str| gaps.push(Gap { what, remedy: remedy.to_owned() });
    if 0 < tests.incomplete_setups {
        add(
            format!("the setup never finished in {} of the runs", grouped(tests.incomplete_setups)),
            "No fault or test command could start in these runs. Replay one with --trace to see which node is not ready.",
        );
    }
    gaps.extend(tests.never_passed(|_| true));
    gaps.extend(tests.never_started(|_| true));
    gaps.extend(gaps_of_kills(tests));
    gaps.extend(tests.gaps_of_folders());
    gaps
}

pub(super) fn routine_gaps(tests: &TestCounts) -> Vec<Gap> {
    suite::routine_gaps(&tests.suite, tests.suite_after_faults)
}

/// A command that is killed has no verdict, and may leave its work half done.
fn gaps_of_kills(tests: &TestCounts) -> impl Iterator<Item = Gap> {
    let times = |counts: &BTreeMap<String, u64>| counted(counts.values().sum(), "time", "times");
    let overdue = names(tests.killed_at_limit.keys()).map(|names| Gap {
        what: format!("{names} had to be killed {} after the time to recover", times(&tests.killed_at_limit)),
        remedy: "A killed command gives no verdict. Give its requests a timeout, and let it exit by itself."
            .into(),
    });
    let excused = names(tests.excused_failures.keys()).map(|names| Gap {
        what: format!("{names} failed {} at the end of a run, which was ignored", times(&tests.excused_failures)),
        remedy: "An earlier command had been killed, and may have left its work half done. Let each command exit by itself.".into(),
    });
    let skipped = (0 < tests.skipped_finally).then(|| Gap {
        what: format!("the `finally_` command was skipped in {}", counted(tests.skipped_finally, "run", "runs")),
        remedy: "It runs only if every other command exits by itself. Give their requests a timeout, or use `eventually_`.".into(),
    });
    [overdue, excused, skipped].into_iter().flatten()
}

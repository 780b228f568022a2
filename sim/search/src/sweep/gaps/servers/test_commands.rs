//! Lists the test commands that never started, never passed or had to be killed.

use super::suite;
use crate::sweep::results::unexercised::{names, never_passed, never_started};
use seaworthy_engine::base::text::short_text::{counted, grouped};
use seaworthy_engine::engine::report::Gap;
use seaworthy_shared_types::server_counts::TestCounts;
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
    gaps.extend(never_passed(tests, |_| true));
    gaps.extend(never_started(tests, |_| true));
    gaps.extend(gaps_of_kills(tests));
    gaps.extend(gap_of_test_folders(tests));
    gaps
}

pub(super) fn routine_gaps(tests: &TestCounts) -> Vec<Gap> {
    suite::routine_gaps(&tests.suite, tests.suite_after_faults)
}

/// The gap that comes from the test folders themselves, which more runs can't close.
pub fn gap_of_test_folders(tests: &TestCounts) -> Option<Gap> {
    tests.are_on_all_nodes.then(|| {
        Gap::new(
            "no node is ever killed",
            "Every node runs test commands. Keep them in one role, and set `tests = \"\"` in the others.",
        )
    })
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

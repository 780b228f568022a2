//! Lists what a search of random scenarios should have exercised, and has not. These gaps make its verdict `UNCHECKED`.

use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::short_text::{counted, first_items, grouped};
use seaworthy_engine::engine::report::{ANSWER_PROPERTIES, Extent, Gap, NotJudged, RunStatistics};
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::server_counts::test_counts::NEEDS_DRIVER;
use seaworthy_shared_types::server_counts::{Activity, SdkUse, TestCounts};
use seaworthy_shared_types::{TestKind, Tries};
use std::collections::BTreeMap;

/// With this many tries and no success, an operation counts as never exercised.
const TRIES_FOR_VERDICT: u64 = 10;

/// From this many runs on, a sweep is expected to reach every required assertion. An SDK declares every assertion in the code,
/// and a short sweep is unlikely to reach those on rare paths.
const RUNS_TO_REACH_ALL: u64 = 100;

/// How many characters of an operation's or an assertion's name are shown, and how many of a test command's.
pub(in crate::sweep) const NAME_MAX: usize = 60;
const TEST_NAME_MAX: usize = 100;

/// Roughly how many characters all the names in one gap may take.
const NAMES_WIDTH: usize = 400;

/// Lists what a search of `runs` runs left unexercised, the most important first.
pub(super) fn unexercised_in_search(reached: &RunStatistics, runs: u64) -> Vec<Gap> {
    let mut gaps = reached.test_counts().map_or_else(Vec::new, unexercised_tests);
    if gaps.is_empty() {
        gaps.extend(reached.gap_of_nothing_checked());
    }
    gaps.extend(reached.not_judged.unexercised(Extent::Search { runs }));
    if let Some(activity) = &reached.activity {
        gaps.extend(failing_requests(activity, TRIES_FOR_VERDICT, TRIES_FOR_VERDICT));
        let has_every_run_started_late = runs <= activity.late_starts;
        if has_every_run_started_late {
            gaps.extend(gap_of_late_starts(activity, runs));
        }
        if gaps.is_empty() {
            gaps.extend(idle_guarantees(&reached.not_judged));
        }
    }
    if RUNS_TO_REACH_ALL <= runs {
        gaps.extend(reached.sdk.as_deref().and_then(gap_of_unreached_assertions));
    }
    gaps
}

/// Explains why the test commands tested nothing at all. Otherwise, lists the commands that were left without a verdict.
fn unexercised_tests(tests: &TestCounts) -> Vec<Gap> {
    if let Some(gap) = tests.gap_of_all_commands() {
        return vec![gap];
    }
    let needs_verdict = |name: &str| !tests.failed_or_ignored.contains(name);
    // A driver does its job even if it runs until it is killed.
    let is_check = |name: &str| needs_verdict(name) && !TestKind::of(name).is_some_and(TestKind::is_driver);
    never_passed(tests, is_check).into_iter().chain(never_started(tests, needs_verdict)).collect()
}

pub(in crate::sweep) fn never_passed(tests: &TestCounts, is_wanted: impl Fn(&str) -> bool) -> Option<Gap> {
    let all = tests
        .commands
        .iter()
        .filter(|(name, tries)| 0 < tries.tried && tries.succeeded == 0 && is_wanted(name));
    Some(Gap::new(
        format!("{} never exited with 0", names(all.map(|(name, _)| name))?),
        "A killed command gives no verdict. Replay a run with --trace to see its output.",
    ))
}

pub(in crate::sweep) fn never_started(tests: &TestCounts, is_wanted: impl Fn(&str) -> bool) -> Option<Gap> {
    let all = tests.commands.iter().filter(|(name, tries)| tries.tried == 0 && is_wanted(name));
    Some(Gap::new(
        format!("{} never started", names(all.map(|(name, _)| name))?),
        &format!("Each run starts only some of the commands, so try more runs. {NEEDS_DRIVER}"),
    ))
}

/// Lists the first of these names in backticks. Returns `None` if there are none.
pub(in crate::sweep) fn names<'a>(all: impl Iterator<Item = &'a String>) -> Option<String> {
    let names = Vec::from_iter(all.map(|name| format!("`{}`", printable(name, TEST_NAME_MAX))));
    (!names.is_empty()).then(|| first_items(&names, NAMES_WIDTH, ""))
}

/// The operations and operator commands that were tried at least the given number of times, and never succeeded.
pub(in crate::sweep) fn failing_requests(
    activity: &Activity,
    operations_min: u64,
    commands_min: u64,
) -> Vec<Gap> {
    let mut gaps = Vec::new();
    // List no operations if nothing at all was answered, because another gap says so.
    let has_answer = activity.operations.values().any(|tries| 0 < tries.succeeded);
    if has_answer {
        for (name, tried) in never_succeeded(&activity.operations, operations_min) {
            let what = format!("no `{name}` was answered in {tried}");
            gaps.push(Gap::new(what, "Run `process check` to see why it fails."));
        }
    }
    for (name, tried) in never_succeeded(&activity.operator_commands, commands_min) {
        let what = format!("the operator's command `{name}` never succeeded in {tried}");
        gaps.push(Gap::new(what, "Replay a run with --trace to see what it prints."));
    }
    gaps
}

/// The names that were tried at least `least` times without success, each with its number of tries in words.
fn never_succeeded(all: &BTreeMap<String, Tries>, least: u64) -> impl Iterator<Item = (String, String)> {
    let failed = all.iter().filter(move |(_, tries)| least <= tries.tried && tries.succeeded == 0);
    failed.map(|(name, tries)| (printable(name, NAME_MAX), counted(tries.tried, "try", "tries")))
}

pub(in crate::sweep) fn gap_of_late_starts(activity: &Activity, runs: u64) -> Option<Gap> {
    (0 < activity.late_starts).then(|| {
        Gap::new(
            format!("the planned faults were left out{}", of_runs(activity.late_starts, runs)),
            "They were due before the first answer arrived. Shorten the first start, or declare longer `timeouts`.",
        )
    })
}

/// The phrase ` in 3 of 10 runs`, or nothing if there was only one run.
pub(in crate::sweep) fn of_runs(count: u64, runs: u64) -> String {
    match runs {
        1 => String::new(),
        _ => format!(" in {} of {} runs", grouped(count), grouped(runs)),
    }
}

/// The guarantees and workloads of a server for which a whole search has found nothing to judge.
fn idle_guarantees(not_judged: &NotJudged) -> Vec<Gap> {
    // Leave out `no_lost_updates`, which every convergent system gets without asking for it.
    let of_answers = ANSWER_PROPERTIES.into_iter().filter(|property| *property != Property::NO_LOST_UPDATES);
    let gap_of_property = |property: Property| {
        let (name, excuse) = not_judged.never().find(|(name, _)| *name == property.name())?;
        let remedy = match excuse {
            Excuse::NoOccasion if property == Property::CONVERGENCE => "Run at least two nodes.",
            Excuse::NoOccasion => "Run more seeds, and let the clients both update and read.",
            Excuse::NotShown if property == Property::CONVERGENCE => {
                "Use --trace to see why `value` never succeeds."
            }
            Excuse::NotShown => "Let the `client` include `versions` in its answers.",
            _ => return None,
        };
        Some(Gap::new(format!("{name} was never checked: {}", excuse.words()), remedy))
    };
    of_answers
        .chain([Property::CONVERGENCE, Property::READ_YOUR_WRITES, Property::MONOTONIC_READS])
        .filter_map(gap_of_property)
        .collect()
}

pub(in crate::sweep) fn gap_of_unreached_assertions(sdk: &SdkUse) -> Option<Gap> {
    let names = Vec::from_iter(sdk.unreached().map(|name| printable(name, NAME_MAX)));
    (!names.is_empty()).then(|| Gap {
        what: format!("assertions never reached: {}", first_items(&names, NAMES_WIDTH, "--format json")),
        remedy: "Make more runs, or disable those that cannot be reached with --without assertion='MESSAGE'."
            .to_owned(),
    })
}

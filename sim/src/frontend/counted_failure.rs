//! Prints a JSON line for each failure of a search, so that `examples/yardstick/measure` can count them.
#![allow(clippy::disallowed_types, reason = "the time is only printed")]

use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Origin;
use std::time::Instant;

/// Prints one JSON object that names the injected bug behind a failed run, or `null` if no single bug explains it.
///
/// With only one bug, nothing is run again. With several, finding the right one takes a few runs. The object says how
/// long they took, because that time should not count towards the search.
pub(crate) fn print(simulator: &Simulator, scenario: &Scenario, seed: u64, origin: Origin) {
    let started = Instant::now();
    let fails_with = |bugs: &[String]| {
        let scenario = Scenario { injected: bugs.to_vec(), ..scenario.clone() };
        simulator.run(&scenario, seed).violation.is_some()
    };
    let line = serde_json::json!({
        "type": "counted_failure",
        "bug": culprit(&scenario.injected, &fails_with),
        "origin": origin,
        "rerun_seconds": started.elapsed().as_secs_f64(),
    });
    println!("{line}");
}

/// Bisects `bugs`, which fail a run together, to find one that fails it alone.
fn culprit<'a>(bugs: &'a [String], fails_with: &dyn Fn(&[String]) -> bool) -> Option<&'a String> {
    let mut suspects = bugs;
    while 1 < suspects.len() {
        let (first, second) = suspects.split_at(suspects.len() / 2);
        suspects = [first, second].into_iter().find(|half| fails_with(half))?;
    }
    let suspect = suspects.first()?;
    let fails_without_bugs = 1 < bugs.len() && fails_with(&[]);
    if fails_without_bugs { None } else { Some(suspect) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_counts_for_a_bug_only_if_that_bug_alone_causes_it() {
        let bugs = ["a", "b", "c", "d", "e"].map(String::from);
        let culprit_if_needs = |needed: &[&str]| {
            let fails_with = |on: &[String]| needed.iter().all(|bug| on.iter().any(|other| other == bug));
            culprit(&bugs, &fails_with).map(String::as_str)
        };
        for bug in &bugs {
            assert_eq!(culprit_if_needs(&[bug]), Some(bug.as_str()));
        }
        assert_eq!([culprit_if_needs(&["a", "e"]), culprit_if_needs(&[])], [None, None]);
        assert_eq!(culprit(&bugs[..1], &|_| panic!("one bug needs no further run")), Some(&bugs[0]));
    }
}

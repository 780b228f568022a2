//! Runs that expect the violation of one property.

use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::model::{Expectation, Predicate, Scenario, TimelineEvent};
use seaworthy_search::built_in::{run, run_recorded};
use seaworthy_search::scenarios::{bundled, parse};

/// A scenario with a bug, which expects nothing but a violation of `property`, if any.
fn expecting(name: &str, property: Option<Property>) -> Scenario {
    let file = bundled().iter().find(|file| file.topic() == "injected" && file.stem() == name).unwrap();
    let expect = property.map(|property| Expectation { at: None, that: Predicate::Violated(property) });
    Scenario { expect: expect.into_iter().collect(), ..parse(file.path, file.text).unwrap() }
}

fn result(report: &RunReport) -> (Verdict, Option<Property>) {
    (report.verdict, report.violated())
}

#[test]
fn an_expected_violation_counts_although_another_comes_first() {
    let name = "stale-refusal-echoes-round";
    let (first, shorter) = run_recorded(&expecting(name, None), 0);
    assert_eq!(result(&first), (Verdict::Violation, Some(Property::LostDisks)));
    let (report, longer) = run_recorded(&expecting(name, Some(Property::Linearizability)), 0);
    assert_eq!(result(&report), (Verdict::Ok, Some(Property::Linearizability)));
    assert!(longer.trace.starts_with(&shorter.trace), "it is the same run");
}

/// Node 1 applies a write that is never committed. A client reads its value there, and then the older one on node 2.
#[test]
fn a_violation_that_clients_see_is_found_after_nodes_have_applied_different_entries() {
    let with_reads = |property| {
        let mut scenario = expecting("read-index-raises-commit", property);
        for (at, client, command, node) in [(200, 10, "SET a 0", 1), (1_100, 11, "GET a", 2)] {
            let action =
                serde_json::json!({ "invoke": { "client": client, "command": command, "node": node } });
            let action = serde_json::from_value(action).unwrap();
            scenario.timeline.push(TimelineEvent { at: Span::millis(at), action });
        }
        result(&run(&scenario, 0))
    };
    assert_eq!(with_reads(None), (Verdict::Violation, Some(Property::StateMachineSafety)));
    let expected = Some(Property::Linearizability);
    assert_eq!(with_reads(expected), (Verdict::Ok, expected));
}

#[test]
fn the_first_violation_is_reported_if_the_expected_one_never_comes() {
    for name in ["stale-refusal-echoes-round", "longer-log-wins-vote", "read-index-raises-commit"] {
        let report = run(&expecting(name, Some(Property::LeaseExclusivity)), 0);
        assert_eq!(report.verdict, Verdict::Violation, "{name}");
        assert_eq!(report, run(&expecting(name, None), 0), "{name}");
    }
}

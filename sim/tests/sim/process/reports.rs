//! A report leads to the cause of a failure in a system that Seaworthy knows nothing about.

use super::Seaworthy;
use super::other_systems::server;
use serde_json::Value;

fn object(text: &str) -> Value {
    text.lines().find_map(|line| serde_json::from_str(line).ok()).unwrap()
}

#[test]
fn errors_are_one_cause_for_each_place_whatever_their_messages_are() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let error =
        r"output = {'error': 'no key %c\n at log.py:%d' % (97 + event['seed'] % 23, 1 + event['seed'] % 2)}";
    let sweep = "sweep calm.json --seeds 8 --jobs 1 --format json";
    let summary = object(&seaworthy.expect(&server("", error), sweep, 1, &[]));
    let causes = summary["causes"].as_array().unwrap();
    let mut places = Vec::from_iter(causes.iter().map(|cause| cause["place"].as_str().unwrap()));
    places.sort_unstable();
    assert_eq!(places, ["log.py:1", "log.py:2"]);
    assert!(causes[0]["explanation"].as_str().unwrap().contains("n1 booted"));
}

#[test]
fn the_panic_that_ends_a_process_is_in_the_headline() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let headline = "the process ended (exit status: 1): KeyError: 'key' (one_server.py:";
    seaworthy.expect(&server("", "run({}, {}, {})"), "run calm.json", 1, &[headline]);
}

#[test]
fn shrinking_keeps_the_place_of_a_panic() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    // With fewer nodes, there is another panic.
    let error = r"output = {'error': 'no\n at log.py:%d' % len(event['roles']['server'])}";
    let shrink = "shrink calm.json --seed 0 --candidates 60 --jobs 1";
    seaworthy.expect(&server("", error), shrink, 0, &["shrunk to 3 nodes", " in log.py:2: the process"]);
}

#[test]
fn a_long_value_is_whole_on_demand() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system =
        server("", "[sent.update(log=list(range(300)), commit=77) for sent in output.get('sends', [])]");
    seaworthy.expect(&system, "replay calm.json --seed 0 --trace", 0, &["295 more", "77}"]);
    let whole = format!("{:?}", Vec::from_iter(0..300));
    seaworthy.expect(&system, "run calm.json --trace --whole-values --html run.html", 0, &[&whole]);
    assert!(seaworthy.read("run.html").contains(&whole));
}

#[test]
fn a_system_without_elections_is_not_told_of_campaigns() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let scenario = r#"{"name": "a", "claim": "It holds.", "duration": "1ms", "liveness": {"check": false},
        "timeline": [{"at": "0s", "do": {"campaign": 2}}]}"#;
    std::fs::write(seaworthy.0.path().join("a.json"), scenario).unwrap();
    let ticks = "tick = event['now'] // 10_000; output = {'error': 'late'} if 9 < tick else {'deadline': (tick + 1) * 10_000}";
    for (command, code, part) in [
        ("run a.json", 1, "n2 timeout (100ms early)"),
        ("shrink --candidates 100 --jobs 1", 0, "error: late"),
    ] {
        let text = seaworthy.expect(&server("", ticks), command, code, &[part]);
        assert!(!text.contains("campaign") && text.matches("clock forward").count() < 2, "{text}");
    }
}

#[test]
fn a_failure_that_needs_no_injected_bug_is_shrunk_without_it() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = server(r#""bugs": ["harmless"]"#, "output = {'error': 'no'}");
    let shrink = "shrink calm.json#inject=harmless --seed 0 --candidates 10 -o small.json";
    seaworthy.expect(&system, shrink, 0, &["in the same way without the injected bugs"]);
    assert!(!seaworthy.read("small.json").contains("harmless"));
}

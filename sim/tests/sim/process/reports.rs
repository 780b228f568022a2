//! A report leads to the cause of a failure in a system that Seaworthy knows nothing about.

use super::Seaworthy;
use super::facts_and_properties::detector;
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

/// Returns the report of a run of three seconds, in one line. In each step, `statement` can use the node's `id` and its
/// number of `ticks` so far, which is 0 unless the step is one.
fn report_of(statement: &str, options: &str) -> Option<String> {
    let seaworthy = Seaworthy::with_python()?;
    let scenario = r#"{"name": "a", "claim": "It holds.", "duration": "3s", "liveness": {"check": false}}"#;
    std::fs::write(seaworthy.0.path().join("a.json"), scenario).unwrap();
    let ticks = "id = event['node']; ticks = event['now'] // 10_000 * (event['type'] == 'timeout'); \
        output = {'deadline': (event['now'] // 10_000 + 1) * 10_000}";
    let system = detector(r#""properties": []"#, &format!("{ticks}; {statement}"));
    let report = seaworthy.expect(&system, &format!("run a.json{options}"), 1, &[]);
    Some(Vec::from_iter(report.split_whitespace()).join(" "))
}

#[track_caller]
fn assert_contains(report: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(report.contains(part), "no {part:?} in: {report}"));
}

#[test]
fn the_values_of_two_facts_are_followed_to_where_they_began_and_were_dropped() {
    let statement = "log = ['v:x7'] * (id == 2 and 20 <= ticks < 40) + ['v:x70']; \
        output['writes'] = [{'key': 'log', 'value': log}] * (ticks > 0); \
        output['notes'] = ['accepts v:y8'] * (id == 3 and ticks == 60); \
        output['facts'] = [{'key': 'k', 'value': 'v:x7' if id == 1 else 'v:y8'}] * (ticks == 100 * id)";
    let Some(report) = report_of(statement, "") else { return };
    for (at, step) in [("0.200000s", "n2"), ("0.390000s", "n2"), ("0.400000s", "n2"), ("0.600000s", "n3")] {
        let (_, rest) = report.split_once(at).unwrap_or_else(|| panic!("no step at {at}: {report}"));
        assert_eq!(rest.split(' ').nth(2), Some(step), "{at}: {report}");
    }
}

#[test]
fn the_last_message_keeps_its_names_and_its_step_has_one_number() {
    let statement = "digest = [{'heartbeat': n, 'last_version': 70 + n, 'max_version': 90 + n} for n in range(12)]; \
        output['sends'] = [{'to': 2, 'type': 'Gossip', 'digest': digest}] * (id == 1 and ticks == 1); \
        output = {'error': 'no'} if event['type'] == 'message' else output";
    let Some((report, trace)) = report_of(statement, "").zip(report_of(statement, " --trace")) else {
        return;
    };
    assert_contains(&report, &["{heartbeat: 5, last_version: 75, max_version: 95}", "(step 7)", "--break 7"]);
    for text in [report, trace] {
        assert_contains(&text, &["s 7 n2 ← n1 Gossip"]);
    }
}

#[test]
fn the_lines_after_an_empty_one_in_a_state_are_shown_at_the_end() {
    let statement = "output['state_text'] = 'up\\n\\nstacks:\\nsleeps at line %d' % (ticks + id // 3); \
        output = {'error': 'no'} if ticks == 5 else output";
    let Some(report) = report_of(statement, "") else { return };
    let end = "At the end: n1 up; disk {} stacks: sleeps at line 4 n2 up; disk {} as n1: stacks: … n3 up; disk {} stacks:";
    assert_contains(&report, &[end]);
    assert_eq!(report.split("Replay:").next().unwrap().matches("sleeps at").count(), 2, "{report}");
}

#[test]
fn a_shrunk_panic_is_not_hidden_by_many_operations() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let scenario = r#"{"name": "a", "claim": "Violated. Result: no", "duration": "3s", "workload": {"clients": 1},
        "liveness": {"check": false}, "expect": [{"that": {"violated": "no_panic"}}]}"#;
    std::fs::write(seaworthy.0.path().join("a.json"), scenario).unwrap();
    let system = server("", "output = {'error': 'no'} if event.get('sequence') == 40 else output");
    let report = seaworthy.expect(&system, "replay a.json --seed 0", 0, &["#39 asks"]);
    assert!(report.matches(" asks ").count() < 20, "{report}");
}

//! Processes that are no Raft, and the marks, fault points and notes of any process.

use super::{PYTHON, Seaworthy, broken};
use seaworthy_test_support::test_size::short_or_full;

const FOLDER: &str = env!("CARGO_MANIFEST_DIR");

/// The server crashes while its disk is slow. Client 1 writes before that, and reads afterwards.
const CRASH: &str = r#"{ "name": "crash", "claim": "No write is lost.", "duration": "3s", "cluster": { "nodes": 2 },
    "disk": { "sync": "200ms" }, "timeline": [
    { "at": "0.1s", "do": { "invoke": { "client": 1, "command": { "type": "write", "key": "a", "value": 7 } } } },
    { "at": "0.2s", "do": { "crash": "server" } }, { "at": "0.3s", "do": { "restart": "server" } },
    { "at": "2s", "do": { "invoke": { "client": 1, "command": { "type": "read", "key": "a" } } } }] }"#;

const CONVERGENT: &str = r#""guarantee": "convergence", "session_guarantees": ["read_your_writes"],
    "commands": [{"type": "write", "key": "$key", "value": "$small"}, {"type": "read", "key": "$key"}]"#;

pub(super) fn server(hello: &str, statement: &str) -> String {
    format!("'{}' -S '{FOLDER}/tests/sim/process/one_server.py' '{{{hello}}}' \"{statement}\"", *PYTHON)
}

fn with_crash() -> Option<Seaworthy> {
    let seaworthy = Seaworthy::with_python()?;
    std::fs::write(seaworthy.0.path().join("crash.json"), CRASH).unwrap();
    Some(seaworthy)
}

#[test]
fn the_default_sweep_finds_the_bug_of_the_example_and_it_is_kept() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let path = format!("{FOLDER}/../examples/python/last_writer_wins.py");
    assert!(std::fs::read_to_string(&path).unwrap().lines().count() < 150);
    let system = format!("'{}' -S '{path}'", *PYTHON);
    let text = seaworthy.expect(
        &system,
        &format!("sweep{} --max-failures 1 --jobs 1", short_or_full(" --seeds 1", "")),
        1,
        &["no_lost_updates", "was acknowledged"],
    );
    assert!(text.contains(" write ⇨") && !text.contains("of session"), "{text}");
    let saved = text.split_whitespace().find(|word| word.starts_with("seaworthy.out/")).unwrap();
    let candidates = short_or_full(3, 30);
    seaworthy.expect(&system, &format!("keep {saved} --candidates {candidates} -o kept.json"), 0, &[]);
    seaworthy.expect(&system, "run kept.json --trace", 1, &[" writes ", " state: clock ", " logs: version "]);
    let kept = seaworthy.read("kept.json");
    assert!(!kept.contains("\"commands\"") && !kept.contains("\"keys\""), "{kept}");
    let fixed = format!("{system} --fixed");
    seaworthy.expect(&fixed, "run kept.json", 0, &[]);
    seaworthy.expect(
        &fixed,
        &format!("sweep swarm --seeds {} --all-rows", short_or_full(2, 4)),
        0,
        &["marks: ignored an older write", "fired: gossips one key"],
    );
    seaworthy.expect(&fixed, "process check", 0, &["ok       request", "ok       marks, fault points"]);
}

#[test]
fn what_does_not_apply_to_the_system_gets_a_warning() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let run = |fields: &str, status| {
        let text = format!(r#"{{ "name": "a", "claim": "It holds.", "duration": "200ms", {fields} }}"#);
        std::fs::write(seaworthy.0.path().join("a.json"), text).unwrap();
        seaworthy.expect(&server("", ""), "run a.json", status, &[])
    };
    for (fields, status, help) in [
        (r#""expect": { "elections_at_most": 0 }"#, 4, "no node has said that it leads"),
        (r#""expect": { "leader_exists": true }"#, 1, "no node has said that it leads"),
        (r#""expect": { "term_at_most": 0 }"#, 4, "no node has shown a term"),
        (r#""expect": { "commit_at_most": 0 }"#, 4, "it shows no entries"),
        (r#""expect": { "voters": [1] }"#, 1, "only a Raft shows this"),
        (r#""expect": { "violated": "election_safety" }"#, 1, "this property does not apply"),
        (r#""workload": { "commands": { "GET": 1 } }"#, 0, "only the key-value store reads this"),
        (r#""workload": { "keys": 1 }"#, 0, "only the key-value store reads this"),
    ] {
        let text = run(fields, status);
        assert!(text.contains("warning[W0004]") && text.contains(help), "{fields}: {text}");
    }
    let text = run(r#""workload": { "clients": 1 }, "expect": { "answered_at_least": 1 }"#, 0);
    assert!(!text.contains("warning"), "{text}");
}

#[test]
fn random_scenarios_have_none_of_rafts_words() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = format!("'{}' -S '{FOLDER}/../examples/python/last_writer_wins.py' --fixed", *PYTHON);
    let texts = Vec::from_iter((0..short_or_full(1, 4)).map(|seed| {
        seaworthy.expect(&system, &format!("new {seed}.json --generator swarm --seed {seed}"), 0, &[]);
        let text = seaworthy.read(&format!("{seed}.json"));
        let report = seaworthy.expect(&system, &format!("run {seed}.json"), 0, &[]);
        assert!(!report.contains("W0004"), "{report}");
        text.lines().find(|line| line.contains("\"claim\"")).unwrap().to_owned()
    }));
    for word in ["PreVote", "CheckQuorum", "snapshot", "follower", "session"] {
        assert!(texts.iter().all(|text| !text.contains(word)), "{word}: {texts:#?}");
    }
}

#[test]
fn an_answer_before_the_sync_violates_each_guarantee() {
    let Some(seaworthy) = with_crash() else { return };
    let early = "for message in output.get('sends', []): message['early'] = True";
    for (hello, command, expected) in [
        ("", "sweep crash.json --seeds 8", "VIOLATION linearizability"),
        (CONVERGENT, "sweep crash.json --seeds 8", "VIOLATION read_your_writes"),
        (
            CONVERGENT,
            "sweep crash.json --seeds 8 --without read_your_writes",
            "n2 had it when it crashed at 200ms",
        ),
    ] {
        seaworthy.expect(&server(hello, ""), command, 0, &[]);
        seaworthy.expect(&server(hello, early), command, 1, &[expected]);
    }
}

#[test]
fn a_compare_and_set_must_run_at_most_once() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let commands = r#""commands": [{"type": "write", "key": "a", "value": "$small"}, {"type": "read", "key": "a"},
        {"type": "cas", "key": "a", "from": "$small", "to": "$small"}]"#;
    seaworthy.expect(&server(commands, ""), "process check", 0, &["ok       disk", "ok       determinism"]);
    seaworthy.expect(&server(commands, ""), &format!("sweep swarm --seeds {}", short_or_full(1, 4)), 0, &[]);
    let retried = server(&format!(r#"{commands}, "requests": "retried""#), "");
    seaworthy.expect(&retried, "sweep swarm --seeds 50 --max-failures 1", 1, &["linearizability"]);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn the_conformance_check_names_what_is_wrong() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    for (hello, statement, expected) in [
        (r#""guarantee": "causal""#, "", "`linearizability`, `convergence`, `none`"),
        (r#""guarantee": "convergence""#, "", "`convergence` needs `commands`"),
        (r#""commands": [{"type": "add"}]"#, "", "is `read`, `write` or `cas`"),
        (r#""roles": [{"name": "proxy", "count": 1}]"#, "", "in `roles`, the last role"),
        (r#""features": ["minority_down"]"#, "", "a system with roles cannot"),
        (r#""features": ["snapshots"]"#, "", "can have only the features"),
        ("", "del output['deadline']", "missing field `deadline`"),
        ("", "output['replies'] = []", "FAILED   request: expected an answer"),
        ("", "output['asked'] = ['a']", "must be among the `fault_points`"),
        ("", "output['sends'] = [dict(to=9, type='A')]", "`to` names node 9"),
        (CONVERGENT, "del output['versions']", "`start` needs `versions`"),
        (
            CONVERGENT,
            "[reply.pop('versions') for reply in output.get('replies', [])]",
            "an update needs `versions`",
        ),
    ] {
        seaworthy.expect(&server(hello, statement), "process check", 1, &[expected]);
    }
    let never_asks = server(r#""fault_points": ["a"]"#, "");
    seaworthy.expect(&never_asks, "process check", 0, &["warning  marks, fault points"]);
}

#[test]
fn a_raft_has_marks_fault_points_and_notes() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let scenario = r#"{ "name": "a", "claim": "b", "duration": "300ms", "expect": { "marked": "fired" },
        "fault_points": { "name": "p", "node": 2, "nth": 3 } }"#;
    std::fs::write(seaworthy.0.path().join("a.json"), scenario).unwrap();
    let statement =
        "output.update(asked=['p'], marks=['fired'] * ('fires' in event), notes=['hi'], state_text='fine')";
    let system = format!(r#"HELLO='{{"marks":["fired"],"fault_points":["p"]}}' {}"#, broken(statement));
    let expected = ["n2 fault point fires: p", "marks      fired (1)", "n1 logs: hi", "n3 state: fine"];
    seaworthy.expect(&system, "run a.json --trace", 0, &expected);
}

//! The simulator hides no mistake in the reads of a Raft.

use super::{PYTHON, Seaworthy};

const NEW_LEADER: &str = "sweep reads/new-leader-waits-for-its-own-commit --seeds 2 --jobs 1";

fn reader(arguments: &str) -> String {
    format!("'{}' -S '{}/tests/sim/process/reading_raft.py' {arguments}", *PYTHON, env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn a_new_leader_gets_reads_at_once_unless_it_declares_otherwise() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    seaworthy.expect(&reader("reads_early"), NEW_LEADER, 1, &["linearizability"]);
    seaworthy.expect(&reader("reads_early no_early_reads"), NEW_LEADER, 0, &[]);
    seaworthy.expect(&reader(""), NEW_LEADER, 0, &[]);
}

#[test]
fn a_read_that_a_deposed_leader_confirms_is_answered() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let scenario = r#"{
        "name": "deposed", "claim": "A deposed leader answers no read.", "duration": "2s",
        "cluster": { "election_timeout_min": "5s", "election_timeout_max": "8s" },
        "timeline": [
            { "at": "10ms", "do": { "campaign": 1 } },
            { "at": "300ms", "do": { "invoke": { "client": 1, "command": "SET a old", "node": 1 } } },
            { "at": "500ms", "do": { "isolate": 1 } },
            { "at": "600ms", "do": { "campaign": 2 } },
            { "at": "800ms", "do": { "invoke": { "client": 2, "command": "SET a new", "node": 2 } } },
            { "at": "1s", "do": { "heal": {} } },
            { "at": "1s", "do": { "invoke": { "client": 3, "command": "GET a", "node": 1 } } }
        ],
        "rules": [{ "from": 2, "to": 1, "kind": "AppendEntries", "before": "1500ms", "verdict": "drop" }]
    }"#;
    std::fs::write(seaworthy.0.path().join("deposed.json"), scenario).unwrap();
    let sweep = "sweep deposed.json --seeds 5 --jobs 1";
    seaworthy.expect(&reader("confirms_when_deposed"), sweep, 1, &["linearizability"]);
    seaworthy.expect(&reader(""), sweep, 0, &[]);
}

//! The `type` of a message is its kind, whatever its length and its characters.

use super::Seaworthy;

const TYPES: [&str; 4] = ["vote", "vote-reply", "raft.Append", "InstallSnapshotChunkResponse"];

/// Node 1 sends a message of each type when it starts.
const SYSTEM: &str = r#"while read -r line; do case $line in
    *'"hello"'*) echo '{"protocol":1,"name":"types","guarantee":"none","clients":false}' ;;
    *'"reset"'*) echo '{}' ;;
    *'"node":1,'*) echo '{"deadline":null,"facts":[{"key":"a fact","value":1}],"sends":[SENDS]}' ;;
    *) echo '{"deadline":null}' ;;
esac; done"#;

/// The output of a run that drops this kind, and the kinds in its lines of lost messages.
fn dropping(kind: &str) -> (String, Vec<String>) {
    let seaworthy = Seaworthy::new();
    let scenario = format!(
        r#"{{ "name": "a", "claim": "It holds.", "duration": "100ms", "cluster": {{ "nodes": 2 }}, "liveness": {{ "check": false }},
            "rules": [{{ "kind": {{ "other": "{kind}" }}, "verdict": "drop" }}] }}"#
    );
    std::fs::write(seaworthy.0.path().join("a.json"), scenario).unwrap();
    let sends = TYPES.map(|name| format!(r#"{{"to":2,"type":"{name}"}}"#)).join(",");
    let text = seaworthy.expect(&SYSTEM.replace("SENDS", &sends), "run a.json --trace", 0, &[]);
    let lost = text.lines().filter_map(|line| line.split_once("⇥ n2 ")?.1.split(' ').next());
    let lost = lost.map(str::to_owned).collect();
    (text, lost)
}

#[test]
fn a_rule_and_the_trace_have_the_whole_type() {
    for kind in &TYPES[1..] {
        let (text, lost) = dropping(kind);
        assert!(lost == [*kind] && !text.contains("warning"), "{text}");
    }
}

/// 0.1.5 wrote such names into shrunk scenarios, and has printed these fingerprints.
#[test]
fn the_beginning_of_a_type_gives_the_same_run_as_ever_and_a_warning() {
    for (kind, types, fingerprint, help) in [
        ("vote", &TYPES[..2], "9a9e5be08393d5e6", "add an earlier rule for them"),
        ("raft", &TYPES[2..3], "a80f6fc0572ddd43", "write the full name"),
        ("InstallSnapshotChunkRespon", &TYPES[3..], "9c06904f960e47a7", "write the full name"),
    ] {
        let (text, lost) = dropping(kind);
        let warning = format!("warning[W0001]: `{kind}` also matches `{}`", types.last().unwrap());
        assert!(
            lost == types && [fingerprint, &warning, help].iter().all(|part| text.contains(part)),
            "{text}"
        );
    }
}

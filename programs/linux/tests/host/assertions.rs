//! What programs state, and the lines that they must not log.

use crate::simulator::{Host, Run, run};
use serde_json::json;

/// Each as its result, its name and its text.
pub(crate) fn assertions(run: &Run) -> Vec<String> {
    let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_owned();
    let calls = run.calls_of(&["assert"]);
    calls
        .iter()
        .map(|call| format!("{} {}|{}", call["holds"], text(&call["name"]), text(&call["text"])))
        .collect()
}

/// The forbidden lines that a node logs, in a run that is not recorded.
fn found(keys: &str, script: &str) -> Vec<String> {
    let keys = format!("{keys}\nforbidden_lines.damage = 'page * is damaged'\nstart = {}", json!(script));
    let mut all = assertions(&Host::of_file(&keys, 1, json!({"keeps_log": false})).finish());
    assert_eq!(all.remove(0), "true damage|");
    all
}

#[test]
fn a_program_states_assertions_and_marks_as_lines() {
    let run = run(
        r"echo always true one owner >/proc/seaworthy; printf 'mark no line break' >>/proc/seaworthy; exec 3>/proc/seaworthy
        printf 'always 1 one owner\nalways Fal' >&3; echo mark between >/proc/seaworthy
        printf 'se one owner: n1: yes, n2: yes\r\n\nalways 0 no text: \nalways' >&3; ls /proc | grep -c seaworthy",
        1,
    );
    assert_eq!(assertions(&run), ["true one owner|", "false one owner|n1: yes, n2: yes", "false no text|"]);
    assert!(run.marks.ends_with(&["no line break".into(), "between".into()]), "{run:?}");
    assert_eq!((&run.log[..], run.last.get("error")), (&["0".to_owned()][..], None));
}

#[test]
fn a_wrong_statement_is_named() {
    for (line, remedy) in
        [("always one owner", "a line is `always true NAME`"), ("mark $(seq -s- 99)", "100 bytes")]
    {
        let last = run(&format!("echo {line} >/proc/seaworthy"), 1).last;
        assert!(last["error"].as_str().is_some_and(|error| error.contains(remedy)), "{last}");
    }
}

#[test]
fn a_forbidden_line_is_found_however_it_is_written() {
    for script in [
        "echo page 7 is damaged; echo page 8 is damaged",
        "printf 'page 7 is da'; sleep 1; echo other >&2; echo maged >/dev/stdout",
        "printf 'page 7 is damaged' >&2; sleep 1000",
        "printf 'page 7 is damaged'; exit 1",
    ] {
        assert_eq!(found("", script), ["false damage|page 7 is damaged"], "{script}");
    }
    assert_eq!(found("", "printf '%40000s' 'page 7 is'; echo ' damaged'").len(), 1);
    assert_eq!(found("", "echo page 7; echo ' is damaged'; echo is damaged page 7"), [""; 0]);
}

#[test]
fn only_log_files_are_searched() {
    let script = "cd /data; echo page 1 is damaged >a.conf
        printf 'page 2 is ' >a.log; printf 'page 3 is ' >out; echo damaged >>a.log; echo damaged >>out";
    assert_eq!(found("", script), ["false damage|/data/a.log: page 2 is damaged"]);
    assert_eq!(found("log_files = ['/data/o*']", script), ["false damage|/data/out: page 3 is damaged"]);
}

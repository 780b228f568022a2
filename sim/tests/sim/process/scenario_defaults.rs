//! Handwritten scenarios get the final reads and the machine of generated ones, and saved scenarios keep their meaning.

use super::system_files::{run, system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::fs;

/// The client keeps the value, and acknowledges a write without storing it if the value is 0.
const STORE: &str = r#"
cluster_sizes = [1]
workloads = ["register"]
max_value_size = 0
start = "sleep 1000"
[operations]
read = 'cat /run/value 2>/dev/null || true'
write = '[ $VALUE = 0 ] || printf %s $VALUE >/run/value'
"#;

/// A server that asserts that its files keep their times.
const INDEXER: &str = r#"
cluster_sizes = [1]
start = '''
if [ ! -e /data/source ]; then echo 1 >/data/source; sleep 0.1; echo 1 >/data/index; sync; fi
[ /data/index -nt /data/source ] && fresh=true || fresh=false
echo "always $fresh the index is newer" >/proc/seaworthy
exec sleep 1000
'''
"#;

const KILL: &str = r#""timeline": [{"at": "1s", "do": {"kill": 1}}]"#;

fn write(value: u64) -> String {
    let invoke = format!(r#"{{"client": 1, "command": {{"type": "write", "key": "a", "value": {value}}}}}"#);
    format!(r#""timeline": [{{"at": "1s", "do": {{"invoke": {invoke}}}}}]"#)
}

fn read_json(directory: &TestDirectory, file: &str) -> Value {
    json(&fs::read_to_string(directory.path(file)).unwrap())
}

#[test]
fn the_operations_of_a_timeline_are_read_back_unless_the_scenario_says_no() {
    require!(linux_host);
    let store = system(STORE);
    run(&store, &write(0), "").expect(1, "register.lost");
    run(&store, &format!(r#"{}, "liveness": {{"check": false}}"#, write(0)), "").expect(1, "register.lost");
    run(&store, &format!(r#"{}, "read_back": false"#, write(0)), "").expect(0, "");
    let writes = |fields: &str| run(&store, fields, "").expect(0, "").stdout.matches("write").count();
    assert!(writes(&format!(r#"{}, "last_updates": false"#, write(7))) < writes(&write(7)));
}

#[test]
fn the_final_reads_do_not_count_for_expectations() {
    require!(linux_host);
    let store = system(STORE);
    let expecting = |that: &str| {
        let fields = format!(r#"{}, "last_updates": false, "expect": [{{"that": {that}}}]"#, write(7));
        run(&store, &fields, "")
    };
    expecting(r#"{"answered_at_most": 1}"#).expect(0, "");
    expecting(r#"{"answered": {"client": 1, "with": "ok"}}"#).expect(0, "");
    expecting(r#"{"answered": {"client": 1, "with": 7}}"#).expect(1, "it was ok");
}

#[test]
fn without_a_liveness_phase_expectations_are_checked_before_the_final_reads() {
    require!(linux_host);
    let slow = system(&STORE.replace("write = '", "write = 'sleep 0.2; "));
    let fields = r#""duration": "1100ms", "liveness": {"check": false}, "expect": [{"that": {"answered_at_most": 0}}]"#;
    run(&slow, &format!("{}, {fields}", write(7)), "").expect(0, "");
}

#[test]
fn the_machine_is_real_unless_the_scenario_says_no() {
    require!(linux_host);
    let indexer = system(INDEXER);
    run(&indexer, KILL, "").expect(0, "");
    let without = format!(r#"{KILL}, "without_host_faults": ["real_machine"]"#);
    run(&indexer, &without, "").expect(1, "the index is newer");
}

#[test]
fn a_saved_scenario_states_its_settings() {
    require!(linux_host);
    let store = system(STORE);
    write_scenario(&store, &write(0));
    store.run("keep x.json --seed 0 -o kept.json").expect(0, "");
    let kept = read_json(&store, "kept.json");
    assert!(kept["read_back"].is_boolean() && kept["last_updates"].is_boolean(), "{kept}");
    assert_eq!(kept["host_faults"], json(r#"["real_machine"]"#));
    assert_eq!(kept["without_host_faults"], json(r#"["interrupted_calls"]"#));
}

#[test]
fn a_scenario_that_an_earlier_release_saved_keeps_its_machine() {
    require!(linux_host);
    let indexer = system(INDEXER);
    let in_full = r#""cluster": {"nodes": 1, "max_inflight_bytes": 8388608, "max_apply_entries": 256,
        "max_chunk_bytes": 65536, "session_lifetime": 1000000}"#;
    let kept = r#""claim": "It holds. At 1s: kill [1]. Original failure: the index is older.""#;
    for fields in [in_full, kept] {
        run(&indexer, &format!("{KILL}, {fields}"), "").expect(1, "the index is newer");
    }
    let as_written = r#""seeds": [0], "timeline": [{"at": "1s", "do": {"kill": [1]}}]"#;
    run(&indexer, as_written, "").expect(1, "the index is newer");
    run(&indexer, &format!(r#""seeds": [0], {KILL}"#), "").expect(0, "");
}

//! What a sweep makes of the five kinds of assertions of Antithesis's SDKs.

use super::system_files::{system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use serde_json::json;

/// In `script`, `say TYPE MUST_HIT HIT CONDITION NAME` sends an assertion.
fn suite(script: &str) -> TestDirectory {
    let directory = system(&format!(
        r#"start = '''
        exec >$ANTITHESIS_OUTPUT_DIR/sdk.jsonl
        echo '{{"antithesis_sdk":{{"language":{{"name":"Shell"}},"sdk_version":"1.2"}}}}'
        say() {{ printf '{{"antithesis_assert":{{"assert_type":"%s","must_hit":%s,"hit":%s,"condition":%s,"message":"%s"}}}}\n' "$@"; }}
        {script}
        '''"#
    ));
    write_scenario(&directory, "");
    directory
}

#[test]
fn a_sweep_lists_what_is_declared_and_never_reached() {
    require!(linux_host);
    let directory = suite(
        "say always true false false held; say always true true true held; say always true false false missed
        say always false false false optional; say reachability false false false unreachable
        say sometimes true true true often; say sometimes true true false never
        say reachability true true true here; say reachability true false true elsewhere",
    );
    (directory
        .run("sweep x.json --seeds 2 --all-rows")
        .expect(0, "assertions checked: held (2), unreachable (2)\n"))
    .expect(0, "here (2), often (2)")
    .expect(0, "assertions never reached: missed\n")
    .expect(0, "marks never reached: elsewhere, never\n");
    directory.run("process check").expect(0, "heard from Antithesis's Shell SDK 1.2");
}

#[test]
fn the_number_of_marks_has_no_limit() {
    require!(linux_host);
    let directory = suite("for n in 1 $(seq 1100) 1; do say sometimes true true true $n; done");
    let marks = &json(&directory.run("sweep x.json --seeds 1 --format json").expect(0, "").stdout)["marks"];
    assert_eq!([&marks["1"], &marks["1100"]], [&json!(3), &json!(1)]);
}

#[test]
fn an_assertion_that_always_fails_hides_no_other() {
    require!(linux_host);
    let directory = suite(
        "say always true true false liveness; sleep 0.1; say always false true false 'it: costs $1'
        say reachability false true false third; say reachability true true true behind",
    );
    let summary = json(&directory.run("sweep x.json --seeds 2 --format json").expect(1, "").stdout);
    let hidden = Vec::from_iter(summary["sdk"]["hidden_failures"].as_object().unwrap().values());
    assert_eq!(Vec::from_iter(hidden.iter().map(|it| it["property"].clone())), ["it: costs $1", "third"]);
    assert_eq!([&hidden[1]["runs"], &summary["marks"]["behind"]], [&json!(2); 2]);
    directory.shell(hidden[1]["command"].as_str().unwrap()).expect(1, "third");
    let list_known = |lines: &str| {
        let sweep = "seaworthy sweep x.json --seeds 1 --all-rows";
        directory.shell(&format!(
            r"{sweep} | sed -n 's/^{lines}Cause: *\(.*\)/\1 accepted/p' >known; {sweep} --known known"
        ))
    };
    list_known("").expect(1, "a known cause hides a new one");
    list_known(" *").expect(0, "");
}

#[test]
fn a_sweep_says_when_it_stops_looking_past_false_assertions() {
    require!(linux_host);
    let gaps = |false_assertions: u32| {
        let directory =
            suite(&format!("for n in $(seq {false_assertions}); do say always true true false a$n; done"));
        json(&directory.run("sweep x.json --seeds 1 --format json").expect(1, "").stdout)["not_tested"]
            .to_string()
    };
    let gap = "too many assertions were false to look past all of them in 1 of the runs";
    assert!(gaps(20).contains(gap));
    assert!(!gaps(16).contains(gap));
}

//! A server that passes may hardly have been tested. `process check` and the summary say so, and name the cause.

use crate::program::CommandResult;
use crate::test_directory::{TestDirectory, json};
use std::fs;

/// A client keeps the values itself, so that no server is needed. That is linearizable with one client.
const OWN_VALUES: &str = r#"
name = "test"
cluster_sizes = [1]
workloads.register.without = ["delete"]
max_value_size = 0
start = "exec sleep 1000"
operations.read = 'cat /run/$KEY 2>/dev/null || true'
operations.write = 'echo $VALUE >/run/$KEY'
"#;

const ONE_CLIENT: &str = r#""duration": "2s", "workload": {"clients": 1, "think_time": "50ms"}"#;

/// The output of a command in one line, for a system file and the scenario `x.json` with these fields.
fn output(file: &str, fields: &str, command: &str, code: i32) -> String {
    let directory = TestDirectory::new();
    fs::write(directory.path("seaworthy.toml"), file).unwrap();
    let scenario = format!(r#"{{"name": "x", "claim": "It works.", {fields}}}"#);
    fs::write(directory.path("x.json"), scenario).unwrap();
    let CommandResult { stdout, .. } = directory.run(command).expect(code, "");
    Vec::from_iter(stdout.split_whitespace()).join(" ")
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| text.contains(part)), "{text}");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_first_check_names_silent_nodes_hidden_errors_and_broken_commands() {
    require!(linux_host);
    let file = OWN_VALUES.replace("[1]", "[3]").replace("= '", "= '[ $ID = 1 ] || exit 111; ")
        + "operator_commands = { compact = 'echo unknown option; exit 2', trim = '[ $ID = 3 ]' }";
    has(
        &output(&file, ONE_CLIENT, "process check", 0),
        &[
            "warning each node: n2 and n3 never answer.",
            "warning errors of clients: operations succeed even though no node is running",
            "warning operator's commands: `compact` has succeeded at no node",
            "the operator: unknown option",
        ],
    );
}

#[test]
fn the_first_check_quotes_a_read_that_prints_more_than_the_value() {
    require!(linux_host);
    let file = OWN_VALUES.replace("2>/dev/null || true", "2>/dev/null || echo \"(nil)\"");
    has(
        &output(&file, ONE_CLIENT, "process check", 1),
        &[r#"returned "(nil)""#, "A read must return only the value"],
    );
}

#[test]
fn the_first_check_shows_the_first_exit_under_a_supervisor() {
    require!(linux_host);
    let file = OWN_VALUES.replace(
        "exec sleep 1000",
        "[ -e /data/ran ] && exec sleep 1000; : >/data/ran; echo no peer; exit 1",
    );
    let text = output(&format!("supervised = true{file}"), ONE_CLIENT, "process check", 0);
    has(&text, &["warning first exit: n1 has ended: exit code 1: no peer", "ok operations"]);
}

#[test]
fn an_operation_or_a_command_that_never_succeeds_gets_a_warning() {
    require!(linux_host);
    let file = format!(
        "{OWN_VALUES}operations.cas = 'exit 111'\noperator_commands = {{ compact = 'exit 2', trim = 'true' }}"
    );
    let operate =
        |name| format!(r#"{{"at": "1s", "do": {{"operate": {{"node": 1, "command": "{name}"}}}}}}"#);
    let cas = r#"{"at": "1s", "do": {"invoke": {"client": 2, "command": {"type": "cas", "key": "z", "from": 1, "to": 2}}}}"#;
    let fields = format!(
        r#"{ONE_CLIENT}, "read_back": false, "timeline": [{cas}, {}, {}]"#,
        operate("compact"),
        operate("trim")
    );
    let text = output(&file, &fields, "sweep x.json --seeds 3 --all-rows", 0);
    has(&text, &["no `cas` was answered", "the operator's command `compact` never succeeded in 3 tries"]);
    assert!(
        !text.contains("`trim`") && !text.contains("`write`") && !text.contains("never generated"),
        "{text}"
    );
}

#[test]
fn a_node_that_answers_few_requests_gets_a_warning() {
    require!(linux_host);
    let file = OWN_VALUES
        .replace("= '", "= 'echo >>/run/count; [ $(($(wc -l </run/count) % 15)) = 0 ] || exit 111; ");
    let fields =
        r#""duration": "1ms", "workload": {"clients": 1}, "read_back": true, "liveness": {"within": "60s"}"#;
    has(&output(&file, fields, "run x.json", 0), &["most requests went unanswered after the last fault"]);
    assert!(!output(OWN_VALUES, fields, "run x.json", 0).contains("most requests"));
}

#[test]
fn faults_that_come_before_the_first_answer_or_the_first_assertion_get_a_warning() {
    require!(linux_host);
    let pause = |at| format!(r#""timeline": [{{"at": "{at}", "do": {{"pause": 1}}}}]"#);
    let late = r#""duration": "2s", "faults_after_first_answer": true, "workload": {"clients": 1, "start": "1999ms", "think_time": "1s"}"#;
    has(
        &output(OWN_VALUES, &format!("{late}, {}", pause("1s")), "run x.json", 4),
        &["the planned faults were left out"],
    );
    for (delay, is_late) in [("0", false), ("3", true)] {
        let file = format!("name = 'test'\nstart = 'sleep {delay}; echo always true sound >/proc/seaworthy'");
        let text = output(&file, &format!(r#""duration": "2s", {}"#, pause("1s")), "run x.json", 0);
        assert_eq!(text.contains("no assertion was checked during a fault"), is_late, "{text}");
    }
}

#[test]
fn a_fault_that_never_happened_or_was_never_generated_is_untested() {
    require!(linux_host);
    let sweep = |keys: &str, options: &str| {
        output(
            &format!("name = 'test'\nstart = 'true'\n{keys}"),
            ONE_CLIENT,
            &format!("sweep servers --seeds 1{options}"),
            0,
        )
    };
    let report = sweep("", " --all-rows");
    has(&report, &["Not tested:", "kill_at (enabled in 1 run)", "corrupt_disk (never generated)"]);
    has(&report, &["leftovers (", "reused_inodes ("]);
    let ruled_out = sweep("unsupported_faults = ['corrupt_disk']", " --all-rows");
    has(&ruled_out, &["the system rules out damaged disks"]);
    assert!(!ruled_out.contains("corrupt_disk ("), "{ruled_out}");
    let unplanned = json(&sweep("", " --format json"))["activity"]["unplanned_faults"].clone();
    assert!(unplanned.as_array().unwrap().contains(&"corrupt_disk".into()), "{unplanned}");
    let of_hosts = ["zero_tail", "split_read", "short_write", "time_wait", "range_sync"];
    assert!(
        of_hosts.iter().any(|name| unplanned.as_array().unwrap().contains(&(*name).into())),
        "{unplanned}"
    );
}

#[test]
fn a_harmless_probe_is_listed_only_with_all_rows() {
    require!(linux_host);
    let file = "name = 'test'\nstart = 'cat /sys/kernel/mm/none || true'\n";
    let sweep = |options: &str| output(file, ONE_CLIENT, &format!("sweep servers --seeds 1{options}"), 0);
    let text = sweep("");
    assert!(!text.contains("did without"), "{text}");
    has(&sweep(" --all-rows"), &["- a program did without /sys/kernel/mm"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_standstill_names_its_operation_and_the_updates_that_were_last_seen_missing() {
    require!(linux_host);
    let file = OWN_VALUES
        .replace("without =", "stale_reads = true\nworkloads.register.without =")
        .replace("cat /run/$KEY 2>/dev/null || true", "[ $CLIENT = 2 ]");
    let invoke = |at, command| {
        format!(r#"{{"at": "{at}", "do": {{"invoke": {{"client": 2, "command": {command}}}}}}}"#)
    };
    let fields = format!(
        r#""duration": "2s", "workload": {{"clients": 1, "think_time": "9s"}}, "liveness": {{"within": "1s"}}, "read_back": true,
        "timeline": [{}, {{"at": "1s", "do": {{"crash": 1}}}}, {}]"#,
        invoke("0.5s", r#"{"type": "write", "key": "z", "value": 7}"#),
        invoke("1.5s", r#"{"type": "read", "key": "z"}"#),
    );
    has(
        &output(&file, &fields, "run x.json", 1),
        &[
            "Client 1 last asked n1 for `read ",
            " asks read ",
            "n1 is asked by c1",
            "missed an acknowledged update after a power loss. Its last update was `write z 7`",
        ],
    );
    let write = invoke("0.5s", r#"{"type": "write", "key": "z", "value": 7}"#);
    let fields = format!(r#""duration": "1s", "read_back": true, "timeline": [{write}]"#);
    let text = output(&file.replace("[ $CLIENT = 2 ]", "sleep 9"), &fields, "run x.json", 1);
    has(&text, &["no node answered `read z`", " asks read z"]);
}

/// The first run of a process does not know yet whether n2 is a standby, and its repetition does.
#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_run_is_the_same_before_and_after_a_run_without_faults_has_shown_the_standbys() {
    require!(linux_host);
    let write =
        r#"{"invoke": {"client": 2, "node": 1, "command": {"type": "write", "key": "z", "value": 7}}}"#;
    let fields =
        format!(r#""duration": "2s", "read_back": true, "timeline": [{{"at": "1s", "do": {write}}}]"#);
    for (refuses, code, text) in [
        ("true", 0, "n2 answered nothing after the last fault"),
        ("[ $CLIENT = 2 ]", 1, "n2 has answered no `read` for 60s"),
        ("[ $CLIENT = 2 -a $SEQUENCE -lt 9 ]", 0, "ok seed 0"),
    ] {
        let file = OWN_VALUES
            .replace("[1]", "[2]")
            .replace("= '", &format!("= '[ $ID = 1 ] || ! {refuses} || exit 111; "));
        has(&output(&file, &fields, "run x.json --verify-determinism", code), &[text]);
    }
}

#[test]
fn the_read_back_waits_as_long_as_a_queue_may_take_to_redeliver() {
    require!(linux_host);
    let file = |options: &str| {
        format!(
            r#"name = "test"
            cluster_sizes = [1]
            workloads.queue = {{ redelivers = true{options} }}
            start = "exec sleep 1000"
            operations.put = 'echo 0 $VALUE >/run/queue'
            operations.take = 'read due value </run/queue || exit 0; now=$(date +%s); [ $now -lt $due ] || {{ echo $((now + 90)) $value >/run/queue; echo $value; }}'
            operations.confirm = '[ -e /run/refused ] || {{ : >/run/refused; exit 111; }}; : >/run/queue'"#
        )
    };
    let put = r#"{"invoke": {"client": 1, "command": {"type": "put", "value": 7}}}"#;
    let fields = format!(r#""duration": "2s", "read_back": true, "timeline": [{{"at": "1s", "do": {put}}}]"#);
    let hint =
        "The final reads waited 60s. If the queue redelivers later than that, declare `redelivers_within`";
    has(&output(&file(""), &fields, "run x.json", 1), &[hint]);
    output(&file(", redelivers_within = '90s'"), &fields, "run x.json", 0);
}

//! Answers that arrive after the client has repeated a read, or has given up.

use super::test_commands::Suite;

const SWEEP: &str = "sweep x.json --seeds 1";

/// A register that lives in the clients' own files. The first read takes `seconds`, and then runs `answer`.
fn register(keys: &str, seconds: u32, answer: &str) -> Suite {
    let file = format!(
        r#"
name = "register"
cluster_sizes = [2]
workloads = ["register"]
start = "exec sleep 1d"
{keys}
operations.read = 'if mkdir /tmp/slow; then sleep {seconds}; {answer}; else cat /tmp/value; fi'
operations.write = 'echo $VALUE >/tmp/value; [ $VALUE != 1000003 ] || sleep 1.5'
"#
    );
    Suite::new(&file, &[])
}

fn invoke(command: &str) -> String {
    format!(r#"{{"invoke": {{"client": 1, "command": {{"key": "a", {command}}}}}}}"#)
}

fn write(value: u32) -> String {
    invoke(&format!(r#""type": "write", "value": {value}"#))
}

/// Without a setup, since no program writes the line `ready`, and without final reads, since only one read may be slow.
fn schedule(system: &Suite, events: &[(u32, &str)]) {
    system.scenario(events).0.replace(
        "x.json",
        r#""setup": {"ready_line": true},"#,
        r#""read_back": false,"#,
    );
}

#[test]
fn the_answer_to_a_repeated_read_is_judged() {
    require!(linux_host);
    let run = |seconds: u32, answer: &str| {
        let system = register("client_timeout = '40s'", seconds, answer);
        let read = invoke(r#""type": "read""#);
        schedule(
            &system,
            &[(1, &write(1_000_000)), (2, &write(1_000_001)), (3, &read), (4, &write(1_000_002))],
        );
        system
    };
    let phantom = run(3, "echo 666");
    phantom.expect(
        SWEEP,
        1,
        &["register.phantom", "This concerns a late answer", "answered 666 to `read a`"],
    );
    let without = format!("{SWEEP} --without liveness.late_reads");
    phantom.expect(&without, 0, &["1 late answer to a read was not judged"]);
    run(3, "echo 1000000").expect(SWEEP, 1, &["This concerns a late answer"]);
    run(35, "echo 666").expect(SWEEP, 1, &["register.phantom"]);
    // A slow read may see a write that began after its repetition had ended.
    run(3, "cat /tmp/value").expect(SWEEP, 0, &[]);
}

#[test]
fn an_answer_after_the_client_has_given_up_is_counted() {
    require!(linux_host);
    let timeouts = "timeouts = { heartbeat_interval = '10ms', election_timeout_min = '100ms', election_timeout_max = '1s' }";
    let system = register(timeouts, 0, "true");
    schedule(&system, &[(1, &write(1_000_001)), (2, &write(1_000_003))]);
    system.expect(SWEEP, 0, &["1 of 2 answers arrived too late to be judged", "set `client_timeout`"]);
}

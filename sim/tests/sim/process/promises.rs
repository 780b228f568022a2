//! Locks, consumers, a prefix after a power loss, and a limit of nodes that are down: each with mistakes and with a correct server.

use super::system_files::{run, system, write_scenario};
use crate::test_directory::TestDirectory;
use seaworthy_test_support::skip;
use serde_json::{Value, json};
use std::fs;

const STORE: &str = r#"
max_value_size = 0
unsupported_faults = ["fail_sync", "fill_disk", "corrupt_disk", "stall"]
bugs = ["no_tokens", "two_logs", "own_buffer", "forgets_tokens", "endless_lease", "no_renewal", "releases_any", "one_receipt", "local_receipts"]
"#;

const LOCK: &str = r#"
cluster_sizes = [1]
start = "exec ./node"
workloads.lock.lease = "500ms"
operations.acquire.redis = "ACQUIRE $KEY $OWNER $LEASE_MS"
operations.renew.redis = "RENEW $KEY $OWNER $LEASE_MS"
operations.release.redis = "RELEASE $KEY $OWNER"
"#;

const LAZY: &str = r#"
cluster_sizes = [1]
start = "exec ./node lazy"
workloads = ["register"]
power_loss_keeps_prefix = true
operations = { read.redis = "GET $KEY", write.redis = "SET $KEY $VALUE" }
"#;

const QUEUE: &str = r#"
cluster_sizes = [2]
start = "exec ./node"
workloads.queue.redelivers = true
operations = { put.redis = "SET $VALUE 1", take.redis = "TAKE queue $CLIENT", confirm.redis = "CONFIRM $VALUE $CLIENT" }
"#;

const BUSY: &str =
    r#""duration": "8s", "read_back": true, "workload": {"clients": 3, "think_time": "100ms"}"#;

/// `None` without a compiler.
pub(super) fn compiled(source: &str, keys: &str) -> Option<TestDirectory> {
    let directory = system(keys);
    if directory.shell("command -v cc").code != 0 {
        skip::needs("cc");
        return None;
    }
    fs::write(directory.path("node.c"), source).unwrap();
    directory.shell("cc node.c -o node").expect(0, "");
    Some(directory)
}

fn store(keys: &str) -> Option<TestDirectory> {
    compiled(include_str!("promises.c"), &format!("{STORE}{keys}"))
}

/// The field `timeline`, from milliseconds and actions.
fn timeline(events: &[(u32, Value)]) -> String {
    let event = |(at, action): &(u32, Value)| json!({"at": format!("{at}ms"), "do": action});
    format!(r#""timeline": {}"#, Value::from_iter(events.iter().map(event)))
}

fn invoke(client: u32, node: u32, command: Value) -> Value {
    json!({"invoke": {"client": client, "node": node, "command": command}})
}

#[test]
fn the_clients_of_a_lock_find_each_mistake_and_a_correct_lock_passes() {
    require!(linux_host);
    let Some(directory) = store(LOCK) else { return };
    let restart = timeline(&[(6000, json!({"kill": [1]})), (6100, json!({"restart": [1]}))]);
    let fields = format!(r#"{BUSY}, {restart}, "duration": "20s""#);
    run(&directory, &fields, "").expect(0, "use lock1");
    for (options, rule) in [
        ("forgets_tokens", "lock.token_order"),
        ("endless_lease", "lock.stuck"),
        ("no_renewal", "lock.lost"),
        ("releases_any --without lock.lost", "lock.two_holders"),
    ] {
        directory.run(&format!("run x.json --inject {options}")).expect(1, rule);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_default_sweep_finds_that_a_lock_without_tokens_fails_when_its_holder_is_paused() {
    require!(linux_host);
    let Some(directory) = store(LOCK) else { return };
    directory.run("sweep --runs 20 --jobs 1 --max-failures 1 --inject no_tokens").expect(1, "lock.unfenced");
}

/// The server grants every lock, after three seconds or at once.
#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_lease_that_a_client_states_is_judged_if_it_comes_within_the_client_timeout() {
    require!(linux_host);
    let acquire = |client| invoke(client, 1, json!({"type": "acquire", "key": "a", "lease_ms": 100}));
    let fields = timeline(&[(100, acquire(1)), (600, acquire(2))]);
    let fields = format!(r#""duration": "6s", "liveness": {{"check": false}}, {fields}"#);
    for (timeout, delay, valid_ms, code, text) in [
        ("10s", 0, 100, 0, "valid for 100 ms"),
        ("10s", 0, 900, 1, "lock.two_holders"),
        ("10s", 3, -2900, 1, "lock.expired"),
        ("2s", 3, -2900, 0, "no answer within `client_timeout`"),
    ] {
        let answer = format!(r#"{{"valid_ms": {valid_ms}}}"#);
        let program = format!(r#"while read line; do sleep {delay}; echo '{{"answer": {answer}}}'; done"#);
        let command = format!("sleep {delay}; : $KEY; echo '{answer}'");
        for client in [
            format!("client = {program:?}"),
            format!("operations = {{ acquire = {command:?}, release = ': $KEY' }}"),
        ] {
            let keys = "cluster_sizes = [1]\nstart = 'sleep 1000'\nworkloads = ['lock']";
            let directory = system(&format!("{keys}\nclient_timeout = '{timeout}'\n{client}"));
            run(&directory, &fields, "").expect(code, text);
        }
    }
}

#[test]
fn a_wrong_clock_excuses_a_short_lease_by_as_much_as_it_is_wrong() {
    require!(linux_host);
    let Some(directory) = store(LOCK) else { return };
    let after_jump = |by: &str, options| {
        let events = [
            (200, invoke(1, 1, json!({"type": "acquire", "key": "a", "lease_ms": 1000}))),
            (300, json!({"wall_clock_forward": {"node": 1, "by": by}})),
            (400, invoke(1, 1, json!({"type": "renew", "key": "a"}))),
        ];
        run(&directory, &timeline(&events), options)
    };
    after_jump("900ms", "").expect(0, "");
    directory.run("run x.json --format json").expect(0, r#""lock.lost":{"wrong_clock":1}"#);
    after_jump("700ms", "--inject no_renewal").expect(1, "lock.lost");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_power_loss_may_take_the_last_updates_but_no_earlier_ones_and_a_kill_takes_none() {
    require!(linux_host);
    let Some(directory) = store(LAZY) else { return };
    let with = |first: &str, second: &str, options: &str| {
        let restart = || json!({"restart": [1]});
        let events =
            [(2000, json!({first: [1]})), (2100, restart()), (5000, json!({second: [1]})), (5100, restart())];
        write_scenario(
            &directory,
            &format!(r#"{BUSY}, "operations": {{"fresh_keys": 0.8}}, {}"#, timeline(&events)),
        );
        directory.run(format!("run x.json --format json {options}").trim_end())
    };
    with("crash", "crash", "").expect(0, r#""register.lost":{"last_updates_lost":1}"#);
    with("crash", "crash", "--inject two_logs").expect(1, "no prefix of them fits");
    with("crash", "crash", "--inject own_buffer").expect(0, "");
    with("crash", "kill", "--inject own_buffer").expect(1, "was acknowledged");
    assert!(!with("kill", "kill", "").expect(0, "").text().contains("last_updates_lost"));
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn only_consumers_that_confirm_late_or_elsewhere_find_the_mistakes_of_receipts() {
    require!(linux_host);
    let Some(plain) = store(QUEUE) else { return };
    let fields = format!(r#"{BUSY}, "duration": "4s", "cluster": {{"nodes": 2}}"#);
    for (option, bug) in
        [("held_messages = 4", "one_receipt"), ("confirms_anywhere = true", "local_receipts")]
    {
        let directory = store(&format!("{QUEUE}workloads.queue.{option}")).unwrap();
        let inject = format!("--inject {bug}");
        run(&plain, &fields, &inject).expect(0, "");
        run(&directory, &fields, "").expect(0, "");
        run(&directory, &fields, &inject).expect(1, "queue.repeated");
    }
}

#[test]
fn a_scenario_names_the_message_and_the_node_of_a_confirm() {
    require!(linux_host);
    let Some(directory) = store(QUEUE) else { return };
    let put = |value: Value| invoke(1, 1, json!({"type": "put", "value": value}));
    let take = || invoke(1, 1, json!({"type": "take"}));
    for (node, code, text) in [(1, 0, "confirm 7"), (2, 1, "queue.repeated")] {
        let confirm = invoke(1, node, json!({"type": "confirm", "value": 7}));
        let events = [
            (200, put(7.into())),
            (300, put(8.into())),
            (400, take()),
            (500, take()),
            (600, confirm),
            (3000, take()),
        ];
        let fields = format!(r#""duration": "4s", "cluster": {{"nodes": 2}}, {}"#, timeline(&events));
        run(&directory, &fields, "--inject local_receipts").expect(code, text);
    }
    let empty = format!(r#""cluster": {{"nodes": 2}}, {}"#, timeline(&[(200, put("".into()))]));
    run(&directory, &empty, "").expect(2, r#"for example, {"type": "put", "value": 7}"#);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_node_counts_as_down_from_a_prepared_fault_until_it_has_recovered() {
    require!(linux_host);
    let keys = "cluster_sizes = [2]\nstart = 'exec ./node'\nbugs = ['drops_its_copy']\nmax_nodes_down = 1\nrecovery_time = '2s'";
    let Some(directory) = compiled(include_str!("in_memory.c"), keys) else { return };
    let [kill, restart] =
        ["kill", "restart"].map(|name| move |at: u32, node: u32| (at, json!({name: [node]})));
    let with = |events: &[(u32, Value)], limits: bool, options| {
        let events = timeline(&[events, &[restart(7000, 1), restart(7000, 2)]].concat());
        let fields = format!(
            r#""duration": "10s", "cluster": {{"nodes": 2}}, "limits_nodes_down": {limits}, {events}"#
        );
        run(&directory, &fields, options)
    };
    let left_out = "`limits_nodes_down` skipped it";
    for (events, text) in [
        (&[(1000, json!({"crash": ["all"]}))][..], ""),
        (&[kill(1000, 1), kill(6000, 2)], left_out),
        (&[kill(1000, 1), restart(1100, 1), kill(1500, 2)], left_out),
        (
            &[
                (900, json!({"isolate": 1})),
                kill(1000, 1),
                restart(1100, 1),
                (5000, json!({"heal": {}})),
                kill(5000, 2),
            ],
            left_out,
        ),
        (&[(900, json!({"crash_mid_step": 1})), kill(1000, 2), restart(1100, 2), kill(2000, 1)], left_out),
    ] {
        with(events, true, "").expect(0, text);
        with(events, false, "").expect(1, "the data survives");
    }
    let in_turn = [kill(1000, 1), restart(1100, 1), kill(3200, 2)];
    with(&in_turn, true, "").expect(0, "");
    with(&in_turn, true, "--inject drops_its_copy").expect(1, "the data survives");
    directory.run("sweep --runs 6 --jobs 1").expect(0, "");
}

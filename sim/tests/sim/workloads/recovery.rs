//! What a server must do once its faults have ended. Each excuse has a server that needs it, and one that it does not cover.

use super::server::{HAS_DISK_FAULTS, Server};
use super::written;
use seaworthy_sim::ServerDesign;
use seaworthy_sim::prelude::*;
use seaworthy_sim::workloads::Workload;
use serde_json::{Value, json};

fn invoke(at: &str, client: u32, command: Value) -> Value {
    json!({"at": at, "do": {"invoke": {"client": client, "node": 1, "command": command}}})
}

fn write(at: &str, client: u32) -> Value {
    invoke(at, client, json!({"type": "write", "key": "a", "value": client}))
}

/// Node 1 has the data of all nodes, so its restart stands for one of the cluster.
fn restart(second: u32) -> [Value; 2] {
    [
        json!({"at": format!("{second}s"), "do": {"kill": 1}}),
        json!({"at": format!("{second}.1s"), "do": {"restart": 1}}),
    ]
}

fn run(workload: Workload, behaviour: &str, timeline: &[Value], then: impl FnOnce(Sweep<Server>)) {
    let fields = format!(
        r#""duration": "12s", "read_back": true, "last_updates": true, "timeline": {}"#,
        Value::from(timeline)
    );
    written(ServerDesign::new().workload(workload), behaviour, &fields, then);
}

/// A write, these further events, and a restart.
fn restarted(behaviour: &str, further: &[Value], then: impl FnOnce(Sweep<Server>)) {
    run(Workload::register(), behaviour, &[&[write("1s", 1)], further, &restart(5)].concat(), then);
}

fn violates(rule: &'static str, text: &'static str) -> impl FnOnce(Sweep<Server>) {
    move |sweep| {
        let found = sweep.assert_violates(serde_json::from_value(rule.split('.').next().into()).unwrap());
        assert!(found.rule() == rule && found.detail.contains(text), "{}", found.detail);
    }
}

#[test]
fn a_node_must_serve_again_what_every_node_serves_without_faults() {
    restarted("stays away", &[], violates("liveness.members", "n2 has answered no `read` for 60s"));
    restarted("stays read-only", &[], violates("liveness.members", "n2 has answered no `write` for 60s"));
    restarted("stays away", &[], |sweep| sweep.without_rule("liveness.members").assert_holds());
    for behaviour in ["standby", "read-only replica", "returns late"] {
        restarted(behaviour, &[], Sweep::assert_holds);
    }
}

#[test]
fn a_node_that_returns_late_is_asked_for_its_data() {
    restarted("returns late and blank", &[], violates("register.stale", "`read a`"));
}

#[test]
fn only_the_node_whose_disk_has_failed_may_await_its_operator() {
    HAS_DISK_FAULTS.set(true);
    let full_disk = |node: u64| [json!({"at": "2s", "do": {"fill_disk": node}})];
    restarted("stays away", &full_disk(2), Sweep::assert_holds);
    restarted("stays away", &full_disk(3), violates("liveness.members", "n2 has answered no"));
}

#[test]
fn an_old_key_must_take_an_update_again() {
    restarted("locks stay", &[], violates("liveness.old_keys", "a `write` of the old key a for 60s"));
    restarted("locks stay", &[], |sweep| sweep.without_rule("liveness.old_keys").assert_holds());
    restarted("locks expire", &[], Sweep::assert_holds);
}

#[test]
fn copies_that_may_lag_agree_in_the_end() {
    let (stale, writes) = (|| Workload::register().stale_reads(), [write("1s", 1), write("1s", 2)]);
    run(stale(), "keeps two values", &writes, |sweep| {
        violates("register.diverged", "copies differ")(sweep.seeds(0..20))
    });
    run(stale(), "keeps two values", &writes, |sweep| {
        sweep.seeds(0..20).without_rule("register.diverged").assert_holds()
    });
    run(stale(), "reconciles late", &writes, |sweep| sweep.seeds(0..20).assert_holds());
}

#[test]
fn a_take_without_an_answer_excuses_no_message_that_was_put_long_after_it() {
    let (put, take) = (|value: u32| json!({"type": "put", "value": value}), || json!({"type": "take"}));
    // The first take swallows the first message. Two more show that nothing is held up.
    let early =
        [invoke("1s", 1, put(1)), invoke("2s", 1, take()), invoke("3s", 1, take()), invoke("6s", 1, take())];
    let timeline = [&early[..], &[invoke("7s", 1, put(2))], &restart(8)].concat();
    run(Workload::queue(), "swallows once", &timeline, Sweep::assert_holds);
    // Here the first take finds nothing to swallow, and the restart loses a message.
    let timeline = [&[invoke("1s", 1, take())], &timeline[1..]].concat();
    run(Workload::queue(), "swallows and forgets", &timeline, violates("queue.lost", "`put 2`"));
    // A paused node may still have the take.
    let held_up = [&timeline[..2], &[json!({"at": "2.5s", "do": {"pause": 3}})], &timeline[2..]].concat();
    run(Workload::queue(), "swallows and forgets", &held_up, Sweep::assert_holds);
}

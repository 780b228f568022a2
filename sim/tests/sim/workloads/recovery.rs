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
    let stale = || Workload::register().stale_reads();
    let writes = [write("1s", 1), write("1s", 2)];
    run(stale(), "keeps two values", &writes, |sweep| {
        violates("register.diverged", "copies differ")(sweep.seeds(0..20))
    });
    run(stale(), "keeps two values", &writes, |sweep| {
        sweep.seeds(0..20).without_rule("register.diverged").assert_holds()
    });
    run(stale(), "reconciles late", &writes, |sweep| sweep.seeds(0..20).assert_holds());
}

#[test]
fn an_optional_update_that_has_worked_must_work_again() {
    let delete = [invoke("2s", 1, json!({"type": "delete", "key": "a"}))];
    restarted("deletes stop", &delete, violates("liveness.old_keys", "a `delete` of the old key a"));
    restarted("deletes stop", &[], Sweep::assert_holds);
}

fn put(at: &str, value: u32) -> Value {
    invoke(at, 1, json!({"type": "put", "value": value}))
}

#[test]
fn a_take_without_an_answer_excuses_only_a_message_that_it_can_have_got() {
    // The second request is the take without an answer. Each restart loses the newest message, if there is one.
    let lost_after = |middle: &[Value], last_put: u32, then: &dyn Fn(Sweep<Server>)| {
        let take = |at: &str| invoke(at, 1, json!({"type": "take"}));
        let later = [take("5s"), take(&format!("{}s", last_put - 1)), put(&format!("{last_put}s"), 2)];
        let timeline = [&[take("1s"), take("2s")], middle, &later, &restart(last_put + 1)].concat();
        let fields =
            format!(r#""duration": "80s", "read_back": true, "timeline": {}"#, Value::from(timeline));
        written(ServerDesign::new().workload(Workload::queue()), "swallows and forgets", &fields, then);
    };
    let is_lost = |sweep| violates("queue.lost", "`put 2`")(sweep);
    lost_after(&[], 20, &Sweep::assert_holds);
    lost_after(&[], 70, &is_lost);
    lost_after(&[json!({"at": "3s", "do": {"pause": 3}})], 70, &Sweep::assert_holds);
    let kill_all =
        [json!({"at": "3s", "do": {"kill": "all"}}), json!({"at": "4s", "do": {"restart": "all"}})];
    lost_after(&kill_all, 20, &is_lost);
    lost_after(&restart(3), 20, &Sweep::assert_holds);
}

#[test]
fn a_message_that_comes_again_and_again_does_not_hide_the_others() {
    let queue = || Workload::queue().redelivers().repeated_deliveries();
    run(
        queue(),
        "repeats its head",
        &[put("1s", 1), put("2s", 2)],
        violates("queue.lost", "only 1 again and again"),
    );
    run(queue(), "repeats its head", &[put("1s", 1)], Sweep::assert_holds);
}

#[test]
fn takes_may_swallow_messages_only_until_the_server_has_settled() {
    let queue =
        |behaviour, then: &dyn Fn(Sweep<Server>)| run(Workload::queue(), behaviour, &[put("1s", 1)], then);
    for behaviour in ["swallows", "swallows every ninth"] {
        queue(behaviour, &|sweep| violates("queue.lost", "takes swallow messages without a fault")(sweep));
    }
    queue("swallows every ninth", &|sweep| sweep.without_rule("queue.lost").assert_holds());
    for behaviour in ["swallows at first", "swallows beside a standby"] {
        queue(behaviour, &Sweep::assert_holds);
    }
}

#[test]
fn the_operator_starts_one_join_over_but_no_second() {
    let join = |nodes: &str, then: &dyn Fn(Sweep<Server>)| {
        let fields = format!(
            r#""duration": "3s", "cluster": {{"nodes": 2, "spares": 2}}, "workload": {{"clients": 1}},
            "timeline": [{{"at": "1s", "do": {{"change_membership": {{"add": [{nodes}]}}}}}}]"#
        );
        written(
            ServerDesign::new().workload(Workload::counter()).changes_members(),
            "spoils first joins",
            &fields,
            then,
        );
    };
    join("3", &Sweep::assert_holds);
    join("3, 4", &|sweep| violates("liveness.operators", "was unable to promote n4")(sweep));
}

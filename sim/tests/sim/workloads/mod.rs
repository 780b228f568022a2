//! The workloads, assertions and members of servers. The default sweep finds a planted mistake for each rule, and passes a correct
//! server for each promise.

mod store;
mod server;
mod diary;
mod puppet;
mod reports;
mod excuses;
mod recovery;
mod sentences;
mod records;
mod claims;

use crate::test_directory::TestDirectory;
use seaworthy_history::workloads::Rule;
use seaworthy_sim::ServerDesign;
use seaworthy_sim::prelude::*;
use seaworthy_sim::time::{Span, Time};
use seaworthy_sim::workloads::Workload;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use server::{DESIGN, Server};
use std::collections::BTreeSet;

/// The sweep of a server with this declaration, and with this behaviour unless that is empty.
fn sweep(design: ServerDesign, behaviour: &str, sweep: impl FnOnce() -> Sweep<Server>) -> Sweep<Server> {
    DESIGN.set(design.operator_command("trim"));
    if behaviour.is_empty() { sweep() } else { sweep().inject(behaviour) }
}

fn random(workload: Workload, behaviour: &str) -> Sweep<Server> {
    sweep(ServerDesign::new().workload(workload), behaviour, || Sweep::generator("servers"))
}

fn log() -> Workload {
    Workload::log().tombstones().trims().starts_ahead()
}

/// Each rule, the promise under which it is broken, and the behaviour that breaks it.
fn mistakes() -> Vec<(&'static str, Workload, &'static str)> {
    let register = Workload::register;
    let counter = Workload::counter;
    let queue = Workload::queue;
    let strict = Workload::transactions;
    let serializable = || strict().serializable();
    let snapshots = || strict().snapshot_isolation();
    vec![
        ("register.lost", register().without("delete"), "no sync"),
        ("register.lost", register().without("delete").without("cas").stale_reads(), "no sync"),
        ("register.stale", register(), "lagging replica"),
        ("register.resurrected", register().without("cas"), "forgets deletes"),
        ("register.phantom", register(), "invents"),
        ("register.phantom", register().stale_reads(), "invents"),
        ("register.order", register().without("delete"), "never compares"),
        ("counter.lost", counter(), "no sync"),
        ("counter.lost", counter().stale_reads(), "no sync"),
        ("counter.stale", counter(), "lagging replica"),
        ("counter.applied_twice", counter(), "applies twice"),
        ("counter.order", counter(), "half applies"),
        ("transactions.lost", strict(), "no sync"),
        ("transactions.lost", snapshots(), "no sync"),
        ("transactions.stale", strict(), "lagging replica"),
        ("transactions.applied_twice", strict(), "applies twice"),
        ("transactions.phantom", snapshots(), "invents"),
        ("transactions.aborted_read", snapshots(), "keeps aborted"),
        ("transactions.intermediate_read", snapshots(), "shows halves"),
        ("transactions.internal", snapshots(), "misses own appends"),
        ("transactions.diverged", snapshots(), "reorders"),
        ("transactions.write_cycle", snapshots(), "writes overtake"),
        ("transactions.circular_flow", snapshots(), "readers overtake"),
        ("transactions.lost_update", snapshots(), "snapshots without conflicts"),
        ("transactions.read_skew", snapshots(), "snapshot per list"),
        ("transactions.long_fork", snapshots(), "forks"),
        ("transactions.write_skew", serializable(), "snapshots"),
        ("log.lost", log(), "no sync"),
        ("log.lost", log().repeated_deliveries().repeated_appends(), "no sync"),
        ("log.diverged", log(), "reorders"),
        ("log.skipped", log(), "skips"),
        ("log.late_start", log(), "starts late"),
        ("log.early_start", log(), "starts early"),
        ("log.repeated", log(), "delivers again"),
        ("log.applied_twice", Workload::log().trims(), "applies twice"),
        ("log.phantom", log(), "invents"),
        ("log.order", log(), "positions descend"),
        ("log.stalled", log(), "stalls"),
        ("queue.lost", queue().repeated_deliveries(), "no sync"),
        ("queue.lost", queue().redelivers(), "never redelivers"),
        ("queue.phantom", queue().repeated_deliveries(), "invents"),
        ("queue.repeated", queue(), "delivers again"),
    ]
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn the_default_sweep_finds_each_mistake_by_its_own_rule() {
    let properties =
        [Property::REGISTER, Property::COUNTER, Property::TRANSACTIONS, Property::LOG, Property::QUEUE];
    let mut wrong = Vec::new();
    for (rule, workload, behaviour) in mistakes().into_iter().step_by(plain_or_gate(4, 1)) {
        let property = properties.into_iter().find(|it| rule.starts_with(&it.to_string())).unwrap();
        let mut sweep = random(workload, behaviour).seeds(0..200);
        if rule == "transactions.lost_update" {
            // Two lost updates in one ring of transactions are a long fork too.
            sweep = sweep.without_rule("transactions.long_fork");
        }
        let found = sweep.assert_violates(property);
        wrong.extend((found.rule() != rule).then(|| format!("{behaviour}, for {rule}: {}", found.detail)));
    }
    assert_eq!(wrong, [""; 0]);
    let planted = BTreeSet::from_iter(mistakes().into_iter().map(|(rule, ..)| rule));
    // Random runs seldom end with two concurrent writes. `recovery.rs` has a scenario for that.
    let rules = Rule::ALL.iter().filter(|rule| **rule != Rule::RegisterDiverged);
    // Only a system file declares locks, so `process/promises.rs` has their mistakes.
    let rules = rules.filter(|rule| rule.workload().name() != "lock");
    assert_eq!(planted, rules.map(|rule| rule.name()).collect());
}

#[test]
fn a_correct_server_passes() {
    let all = [
        Workload::register(),
        Workload::counter(),
        Workload::transactions(),
        log(),
        Workload::queue().redelivers(),
    ];
    let design = all.into_iter().fold(ServerDesign::new(), ServerDesign::workload);
    // Each run has one workload, and the verdict is `UNCHECKED` unless each gets a run.
    sweep(design, "", || Sweep::generator("servers")).seeds(0..short_or_full(20, 100)).assert_holds();
}

#[test]
fn a_rule_that_is_off_hides_no_other() {
    let without_stale = |behaviour| random(Workload::counter(), behaviour).without_rule("counter.stale");
    without_stale("lagging replica").seeds(0..4).assert_holds();
    assert_eq!(
        without_stale("no sync").seeds(0..200).assert_violates(Property::COUNTER).rule(),
        "counter.lost"
    );
}

#[test]
fn an_assertion_is_a_property_with_its_own_switch() {
    for (behaviour, name, detail) in [
        ("false at a node", "the journal is short", "n1 finds the assertion false"),
        ("false at a client", "a client is young", " finds the assertion false: it asks n"),
    ] {
        let sweep = || random(Workload::counter(), behaviour).seeds(0..2);
        let found = sweep().assert_violates(Property::custom(name));
        assert!(found.detail.contains(detail), "{}", found.detail);
        sweep().without(Property::custom(name)).assert_holds();
    }
}

/// The sweep of a scenario with these further fields.
fn written(design: ServerDesign, behaviour: &str, fields: &str, then: impl FnOnce(Sweep<Server>)) {
    let directory = TestDirectory::new();
    let path = directory.path("x.json");
    let text = format!(r#"{{"name": "x", "claim": "It holds.", "liveness": {{"within": "20s"}}, {fields}}}"#);
    std::fs::write(&path, text).unwrap();
    then(sweep(design, behaviour, || Sweep::file(&path)).seeds(0..2));
}

#[test]
fn a_scenario_can_write_each_operation() {
    let operations = [
        (r#"{"type": "write", "key": "a", "value": "7_2000"}"#, "ok"),
        (r#"{"type": "read", "key": "a"}"#, "7_2000"),
        (r#"{"type": "cas", "key": "a", "from": "7_2000", "to": 8}"#, "true"),
        (r#"{"type": "delete", "key": "a"}"#, "ok"),
        (r#"{"type": "add", "key": "c", "value": 3}"#, "ok"),
        (r#"{"type": "read_counter", "key": "c"}"#, "3"),
        (
            r#"{"type": "transaction", "accesses": [{"type": "append", "key": "l", "value": 1}, {"type": "read", "key": "l"}]}"#,
            "[[1]]",
        ),
        (r#"{"type": "append", "key": "e", "value": 5}"#, "2"),
        (r#"{"type": "subscribe", "from": "end"}"#, r#"{\"entries\":[],\"from\":3}"#),
        (r#"{"type": "tombstone", "key": "e"}"#, "4"),
        (r#"{"type": "receive"}"#, r#"{\"entries\":[{\"position\":4,\"value\":null}]}"#),
        (r#"{"type": "put", "value": 6}"#, "ok"),
        (r#"{"type": "take"}"#, "6"),
        (r#"{"type": "confirm"}"#, "ok"),
    ];
    let mut timeline = Vec::new();
    let mut expect = Vec::new();
    for (time, (command, answer)) in (1..).zip(operations) {
        timeline.push(format!(
            r#"{{"at": "{time}s", "do": {{"invoke": {{"client": 1, "command": {command}}}}}}}"#
        ));
        expect.push(format!(
            r#"{{"at": "{time}.9s", "that": {{"answered": {{"client": 1, "with": "{answer}"}}}}}}"#
        ));
    }
    let all = [Workload::register(), Workload::counter(), Workload::transactions(), log(), Workload::queue()];
    let fields = format!(
        r#""duration": "15s", "read_back": true, "timeline": [{}], "expect": [{}]"#,
        timeline.join(","),
        expect.join(",")
    );
    written(
        all.into_iter().fold(ServerDesign::new(), ServerDesign::workload),
        "",
        &fields,
        Sweep::assert_holds,
    );
}

#[test]
fn only_the_read_back_shows_a_loss_that_no_client_asks_for() {
    for (workload, command, rule) in [
        (Workload::register(), r#"{"type": "write", "key": "a", "value": 1}"#, "register.lost"),
        (log(), r#"{"type": "append", "key": "a", "value": 1}"#, "log.lost"),
        (Workload::queue(), r#"{"type": "put", "value": 1}"#, "queue.lost"),
    ] {
        let timeline = format!(
            r#"[{{"at": "1s", "do": {{"invoke": {{"client": 1, "command": {command}}}}}}}, {{"at": "2s", "do": {{"crash": [1]}}}}]"#
        );
        let run = |read_back: bool, then: &dyn Fn(Sweep<Server>)| {
            let fields = format!(r#""duration": "3s", "read_back": {read_back}, "timeline": {timeline}"#);
            written(ServerDesign::new().workload(workload.clone()), "no sync", &fields, |sweep| {
                then(sweep.seeds(0..20))
            });
        };
        run(false, &Sweep::assert_holds);
        let property = serde_json::from_value(rule.split('.').next().into()).unwrap();
        run(true, &|sweep| assert_eq!(sweep.assert_violates(property).rule(), rule));
    }
}

/// The fields of a scenario with one operation, and final reads.
fn after(command: &str) -> String {
    let event = format!(r#"{{"at": "1s", "do": {{"invoke": {{"client": 1, "command": {command}}}}}}}"#);
    format!(r#""duration": "3s", "read_back": true, "timeline": [{event}]"#)
}

#[test]
fn another_node_does_not_answer_for_one_that_lacks_an_update_and_sometimes_refuses() {
    let design = ServerDesign::new().workload(Workload::register().stale_reads());
    written(design, "blank replica", &after(r#"{"type": "write", "key": "a", "value": 1}"#), |sweep| {
        assert_eq!(sweep.assert_violates(Property::REGISTER).rule(), "register.behind");
    });
}

#[test]
fn an_update_that_no_node_reads_back_is_a_standstill() {
    for (workload, command, read) in [
        (Workload::register(), r#"{"type": "write", "key": "a", "value": 1}"#, "read a"),
        (log(), r#"{"type": "append", "key": "a", "value": 1}"#, "subscribe"),
        (Workload::queue(), r#"{"type": "put", "value": 1}"#, "take"),
    ] {
        written(ServerDesign::new().workload(workload), "never reads", &after(command), |sweep| {
            let found = sweep.assert_violates(Property::Liveness);
            assert!(found.detail.starts_with(&format!("no node answered `{read}`")), "{}", found.detail);
        });
    }
}

#[test]
fn a_take_without_an_answer_excuses_a_loss_unless_the_queue_redelivers() {
    let design = ServerDesign::new;
    let fields = after(r#"{"type": "put", "value": 1}"#);
    written(design().workload(Workload::queue()), "swallows at first", &fields, Sweep::assert_holds);
    written(design().workload(Workload::queue().redelivers()), "swallows at first", &fields, |sweep| {
        assert_eq!(sweep.assert_violates(Property::QUEUE).rule(), "queue.lost");
    });
}

#[test]
fn a_node_is_added_again_only_after_a_late_removal_has_had_its_time() {
    let design = ServerDesign::new().workload(Workload::counter()).changes_members();
    let fields = r#""duration": "20s", "cluster": {"nodes": 3}, "workload": {"clients": 1}, "timeline": [
        {"at": "500ms", "do": {"pause": 2}}, {"at": "1s", "do": {"wipe": 3}}, {"at": "8s", "do": {"resume": 2}}]"#;
    written(design, "exits until promoted", fields, |sweep| {
        assert!(Time::ZERO + Span::seconds(18) < sweep.assert_violates(Property::NoPanic).at);
    });
}

#[test]
fn the_operator_grows_shrinks_and_replaces() {
    let design = || ServerDesign::new().workload(Workload::counter()).changes_members();
    let fields = r#""duration": "20s", "cluster": {"nodes": 3, "spares": 1}, "workload": {"clients": 1}, "read_back": true, "timeline": [
        {"at": "1s", "do": {"change_membership": {"add": [4], "remove": [2]}}},
        {"at": "19s", "do": {"wipe": 3}}]"#;
    for behaviour in ["", "exits until promoted"] {
        let reaches =
            |sweep: Sweep<Server>| sweep.reaches("n4 joins n1 n2 n3 n4").reaches("n3 joins n1 n3 n4");
        written(design(), behaviour, fields, |sweep| match behaviour {
            "" => reaches(sweep).assert_holds(),
            // Only its exits after the promotion count.
            _ => assert!(Time::ZERO + Span::millis(1_300) < sweep.assert_violates(Property::NoPanic).at),
        });
    }
    written(design(), "never promotes", fields, |sweep| {
        let found = sweep.assert_violates(Property::Liveness);
        assert!(found.detail.ends_with("was unable to promote n4"), "{}", found.detail);
        assert_eq!(found.rule(), "liveness.operators");
    });
}

//! The report of a server says what became of the data.

use super::server::{DESIGN, Server};
use seaworthy_sim::ServerDesign;
use seaworthy_sim::internal::output::explain;
use seaworthy_sim::prelude::*;
use seaworthy_sim::workloads::Workload;

const CRASH: &str = r#"{"crash": [1]}, {"restart": [1]}"#;
const READ: &str = r#"{"type": "read", "key": "b"}"#;
const WRITE: &str = r#"{"type": "write", "key": "b", "value": 7000001}"#;

/// The report of the first seed that fails.
fn report(behaviour: &str, actions: &str) -> String {
    reports(behaviour, actions).swap_remove(0)
}

/// The report of each seed that fails, in one line. The actions come a tenth of a second apart.
fn reports(behaviour: &str, actions: &str) -> Vec<String> {
    DESIGN.set(ServerDesign::new().workload(Workload::register()).workload(Workload::counter()));
    let actions: Vec<serde_json::Value> = serde_json::from_str(&format!("[{actions}]")).unwrap();
    let event = |(tenth, action): (u32, serde_json::Value)| {
        let action = if action["type"].is_null() {
            action
        } else {
            serde_json::json!({"invoke": {"client": 1, "command": action}})
        };
        serde_json::json!({"at": format!("{tenth}00ms"), "do": action})
    };
    let scenario = serde_json::json!({
        "name": "x", "claim": "It holds.", "duration": "3s", "liveness": {"within": "20s"},
        "cluster": {"nodes": 2}, "injected": [behaviour], "timeline": Vec::from_iter((1..).zip(actions).map(event)),
    });
    let simulator = System::<Server>::new().simulator();
    let (scenario, _) = simulator.system().parse("x.json", &scenario.to_string()).unwrap();
    let runs = (0..20).map(|seed| simulator.run_recorded(&scenario, seed));
    let texts =
        Vec::from_iter(runs.filter(|(report, _)| report.violation.is_some()).map(|(report, recording)| {
            Vec::from_iter(explain(&report, &recording).join(" ").split_whitespace()).join(" ")
        }));
    assert!(!texts.is_empty(), "no seed fails");
    texts
}

#[test]
fn a_lost_write_is_followed_from_its_client_to_the_power_loss() {
    let text = report("no sync", &format!("{WRITE}, {CRASH}, {READ}"));
    let lead = "What happened: n1 wrote 7000001 to /journal, and answered before any sync. The power loss at 0.200s destroyed it.";
    assert!(text.starts_with(lead), "{text}");
    for line in [
        "asks write b 7000001",
        r#"bytes: {"command":{"type":"write","key":"b""#,
        "⇨ ok",
        "⇨ nil",
        "n1 loses",
    ] {
        assert!(text.contains(line), "{line}: {text}");
    }
}

#[test]
fn an_update_without_a_unique_value_is_followed_by_the_writes_during_it() {
    let read = r#"{"type": "read_counter", "key": "c"}"#;
    let text = report("no sync", &format!(r#"{{"type": "add", "key": "c", "value": 3}}, {CRASH}, {read}"#));
    let lead = "What happened: While handling `add c 3`, n1 wrote to /journal, and answered before any sync. The power loss";
    assert!(text.starts_with(lead), "{text}");
}

#[test]
fn a_log_without_a_read_back_is_not_judged_for_losses() {
    DESIGN.set(ServerDesign::new().workload(Workload::log()));
    let append =
        serde_json::json!({"invoke": {"client": 1, "command": {"type": "append", "key": "a", "value": 1}}});
    let scenario = serde_json::json!({
        "name": "x", "claim": "It holds.", "duration": "3s", "cluster": {"nodes": 2}, "timeline": [{"at": "1s", "do": append}],
        "read_back": false,
    });
    let simulator = System::<Server>::new().simulator();
    let (scenario, _) = simulator.system().parse("x.json", &scenario.to_string()).unwrap();
    let report = format!("{:?}", simulator.run_recorded(&scenario, 0).0);
    assert!(
        report.split_once("log.lost").is_some_and(|(_, rest)| rest[..30].contains("NoReadBack")),
        "{report}"
    );
}

#[test]
fn neither_a_sync_nor_the_restart_is_blamed_if_the_disk_has_kept_the_update() {
    let actions = r#"{"type": "write", "key": "b", "value": 7000001}, {"type": "delete", "key": "b"}"#;
    let text = report("forgets deletes", &format!("{actions}, {CRASH}, {READ}"));
    let lead = text.split("Property:").next().unwrap();
    assert!(lead.is_empty(), "{text}");
}

#[test]
fn a_copy_without_a_sync_is_not_called_synced_because_its_original_was() {
    let texts = reports("unsynced checkpoint", &format!("{WRITE}, {CRASH}, {READ}"));
    let lead = "What happened: The copy that n1 had synced in /journal was gone at";
    assert!(texts.iter().any(|text| text.starts_with(lead) && text.contains("without a sync")), "{texts:#?}");
    assert!(!texts.iter().any(|text| text.contains("/copy2, and synced it")), "{texts:#?}");
}

#[test]
fn no_sync_is_blamed_if_a_synced_write_may_have_the_value_in_another_form() {
    for text in reports("scrambles", &format!("{WRITE}, {CRASH}, {READ}")) {
        assert!(!text.contains("before any sync") && !text.contains("destroyed it"), "{text}");
    }
}

#[test]
fn a_proxy_has_got_the_value_that_it_has_passed_on() {
    for text in reports("proxy forgets", &format!("{WRITE}, {READ}")) {
        assert!(!text.contains("never reached"), "{text}");
    }
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_message_that_does_not_come_again_is_told_from_its_take() {
    DESIGN.set(ServerDesign::new().workload(Workload::queue().redelivers()));
    let sweep =
        || Sweep::<Server>::generator("servers").inject("never redelivers").seeds(0..200).assert_holds();
    let panic = std::panic::catch_unwind(sweep).unwrap_err();
    let text = Vec::from_iter(panic.downcast_ref::<String>().unwrap().split_whitespace()).join(" ");
    assert!(text.contains("but did not confirm it. It was not redelivered during the final reads"), "{text}");
    assert!(!text.contains("answered without it") && !text.contains("did not include that value"), "{text}");
}

#[test]
fn a_loss_that_a_take_without_an_answer_excuses_is_counted() {
    DESIGN.set(ServerDesign::new().workload(Workload::queue()));
    let put = serde_json::json!({"invoke": {"client": 1, "command": {"type": "put", "value": 1}}});
    let take = serde_json::json!({"invoke": {"client": 1, "command": {"type": "take"}}});
    let simulator = System::<Server>::new().simulator();
    let is_excused = |bugs: &[&str]| {
        let scenario = serde_json::json!({
            "name": "x", "claim": "It holds.", "duration": "3s", "cluster": {"nodes": 2},
            "injected": bugs, "timeline": [{"at": "1s", "do": put}, {"at": "2s", "do": take}], "read_back": false,
        });
        let (scenario, _) = simulator.system().parse("x.json", &scenario.to_string()).unwrap();
        format!("{:?}", simulator.run_recorded(&scenario, 0).0).contains("UnknownTake")
    };
    assert!(is_excused(&["swallows"]) && !is_excused(&[]));
}

#[test]
fn an_answer_that_no_node_has_given_is_blamed_on_the_client() {
    // The next request kills the node.
    let kill = r#"{"kill_at": {"node": 1, "point": "after_append"}}"#;
    let restart = r#"{"restart": [1]}"#;
    for (actions, operation) in [
        ([WRITE, kill, READ].join(","), "read b"),
        ([kill, READ, WRITE, restart, READ].join(","), "write b 7000001"),
    ] {
        for text in reports("hides errors", &actions) {
            assert!(
                text.starts_with(&format!(
                    "What happened: No node answered `{operation}`: c1 received nothing"
                )),
                "{text}"
            );
            assert!(
                text.contains(r#"The client printed "connection refused", but still reported success"#),
                "{text}"
            );
        }
    }
}

//! Sweeps with proptest and insta, as `docs/cargo-test.md` describes them.

use proptest::prelude::*;
use proptest::test_runner::{TestError, TestRunner};
use seaworthy_sim::prelude::*;
use std::path::PathBuf;

/// The page has the user's own function.
fn system() -> System<Raft> {
    System::new()
}

/// A node crashes at a time, and restarts so much later. Times are in milliseconds.
type Outage = (u64, u64, u64);

fn outages() -> impl Strategy<Value = Vec<Outage>> {
    prop::collection::vec((1..=3_u64, 0..1_500_u64, 1..400_u64), 0..6)
}

fn scenario(outages: &[Outage]) -> String {
    let events = outages.iter().flat_map(|(node, at, length)| {
        [("crash", *at), ("restart", at + length)]
            .map(|(action, at)| format!(r#"{{ "at": "{at}ms", "do": {{ "{action}": {node} }} }}"#))
    });
    format!(
        r#"{{ "name": "outages", "claim": "Crashes lose nothing.", "duration": "2s",
              "workload": {{ "clients": 2 }}, "timeline": [{}] }}"#,
        events.collect::<Vec<_>>().join(", ")
    )
}

proptest! {
    #[test]
    fn survives_outages(outages in outages(), seed in 0..1_000_u64) {
        Sweep::json(scenario(&outages)).system(system()).seeds(seed..seed + 1).assert_holds();
    }
}

#[test]
fn a_write_survives_its_leader() {
    let scenario = r#"{
        "name": "write-survives", "claim": "The next leader has the write.", "duration": "3s",
        "timeline": [
            { "at": "0s", "do": { "campaign": 1 } },
            { "at": "500ms", "do": { "invoke": { "client": 1, "command": "SET a 1" } } },
            { "at": "1s", "do": { "crash": "leader" } },
            { "at": "2s", "do": { "invoke": { "client": 1, "command": "GET a" } } }
        ]
    }"#;
    insta::assert_snapshot!(Sweep::json(scenario).system(system()).outline(7), @r#"
        do {"campaign":1}
        n1 leads term 1
        client 1: SET a 1 → OK
        do {"crash":[1]}
        n3 leads term 2
        client 1: GET a → "1"
        operations: 2 ok, 0 failed, 0 unknown
        ok
    "#);
}

#[test]
fn an_outline_ends_with_the_violated_rule_and_needs_one_scenario() {
    let outline = Sweep::<Raft>::json(scenario(&[])).inject("vote_not_persisted").outline(0);
    assert!(outline.ends_with("\nviolation of persist_before_send.vote"), "{outline}");
    let panic = seaworthy_sim::internal::catch_panic(|| Sweep::<Raft>::random().outline(0)).unwrap_err();
    assert!(panic.to_string().contains("needs one scenario or generator"), "{panic}");
}

#[test]
fn only_the_first_failure_of_a_property_is_shrunk_and_the_last_one_is_saved() {
    let messages = std::sync::Mutex::new(Vec::new());
    let result = TestRunner::deterministic().run(&outages(), |outages| {
        let system = system().always("all nodes run", |cluster| {
            cluster.now().since_start().0 < 1_000_000 || cluster.nodes().count() == 3
        });
        let sweep = Sweep::json(scenario(&outages)).system(system).seeds(0..1);
        seaworthy_sim::internal::catch_panic(|| sweep.assert_holds()).map_err(|panic| {
            messages.lock().unwrap().push(panic.to_string());
            TestCaseError::fail("")
        })
    });
    let Err(TestError::Fail(_, smallest)) = result else { panic!("{result:?}") };
    assert_eq!(smallest.len(), 1);
    let messages = messages.into_inner().unwrap();
    let [first, between @ .., last] = &messages[..] else { panic!("{messages:?}") };
    assert!(first.contains("Shrunk to"), "{first}");
    assert!(
        3 < between.len() && messages[1..].iter().all(|text| text.contains("was not shrunk")),
        "{messages:?}"
    );
    let folder = |message: &String| {
        let (_, rest) = message.rsplit_once(" replay ").unwrap();
        PathBuf::from(rest.split_whitespace().next().unwrap())
    };
    assert!(folder(last).join("scenario.json").exists(), "{last}");
    // A smaller input may give the run of the first failure, which has a trace.
    let is_kept = |path: &PathBuf| *path == folder(last) || path.join("trace.jsonl.zst").exists();
    assert!(between.iter().map(folder).all(|path| !path.exists() || is_kept(&path)));
}

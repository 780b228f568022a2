//! A system without clients is judged by its facts, and by properties that see the faults.

mod detector;

use detector::{Detector, all_are_alive, system};
use seaworthy_sim::internal::output::Explanation;
use seaworthy_sim::internal::sweep::Source;
use seaworthy_sim::prelude::*;
use seaworthy_sim::report::{RunReport, Verdict};
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::time::Span;
use seaworthy_test_support::test_size::plain_or_gate;
use std::sync::{Arc, Mutex};

/// Node 1 crashes while it writes its first incarnation.
const LOST_WRITE: &str = r#""disk": { "nodes": [{ "node": 1, "sync": "500ms" }] },
    "timeline": [{ "at": "100ms", "do": { "crash": 1 } }]"#;

const ISOLATED: &str = r#""timeline": [{ "at": "100ms", "do": { "isolate": 1 } }]"#;

fn scenario(simulator: &Simulator, fields: &str) -> Result<Scenario, String> {
    let text = format!(r#"{{ "name": "a", "claim": "It holds.", "duration": "1s", {fields} }}"#);
    simulator.system().parse("a.json", &text).map(|(scenario, _)| scenario).map_err(|error| error.to_string())
}

fn run(system: System<Detector>, fields: &str) -> RunReport {
    let simulator = system.simulator();
    simulator.run(&scenario(&simulator, fields).unwrap(), 0)
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn the_correct_system_passes_the_mix() {
    Sweep::random().system(system()).seeds(0..plain_or_gate(1, 3)).assert_holds();
    Sweep::generator("swarm").system(system()).seeds(0..plain_or_gate(4, 20)).assert_holds();
}

#[test]
fn random_scenarios_find_each_injected_bug() {
    let healthy = Property::custom("no healthy node is declared dead");
    for (bug, system, property) in [
        ("sends_before_sync", system(), Property::FACTS_AGREE),
        ("never_revives", system(), healthy),
        ("falls_silent", system().without(healthy), Property::custom("all are alive")),
    ] {
        let simulator = system.simulator();
        let sources = ["staged", "leader-changes", "storms"]
            .map(|name| Source::find(name, simulator.system()).unwrap());
        let found = (0..1500).zip(sources.iter().cycle()).find_map(|(seed, source)| {
            let scenario = Scenario { injected: vec![bug.into()], ..source.scenario(seed).into_owned() };
            simulator.run(&scenario, seed).violated()
        });
        assert_eq!(found, Some(property), "{bug}");
    }
}

#[test]
fn a_fact_counts_only_after_its_write_and_both_statements_are_shown() {
    let simulator = System::<Detector>::new().simulator();
    let correct = scenario(&simulator, LOST_WRITE).unwrap();
    let broken = Scenario { injected: vec!["sends_before_sync".into()], ..correct.clone() };
    let seed = (0..20).find(|seed| simulator.run(&broken, *seed).violation.is_some()).unwrap();
    let (report, recording) = simulator.run_recorded(&broken, seed);
    let detail = &report.violation.as_ref().unwrap().detail;
    assert_eq!(detail.matches("stated that the port of incarnation 1 of n1 is").count(), 2, "{detail}");
    let steps = Explanation::new(&report, &recording).steps;
    let facts = Vec::from_iter(steps.iter().filter(|step| step.is_fact));
    assert!(
        facts.len() == 2 && facts.iter().all(|step| step.text.contains("states that the port")),
        "{steps:#?}"
    );

    let report = simulator.run(&correct, seed);
    assert_eq!((report.verdict, report.faults.get("lost_writes")), (Verdict::Ok, Some(&1)));
    let unchecked = System::<Detector>::new().without(Property::FACTS_AGREE).simulator();
    assert_eq!(unchecked.run(&broken, seed).violation, None);
    assert_eq!(unchecked.run(&correct, seed).fingerprint, report.fingerprint);
}

#[test]
fn a_lasting_property_may_change_until_its_deadline_and_not_afterwards() {
    // The faults end at 1 s, and the deadline is at 6 s.
    let false_in = |seconds: &'static [u64]| {
        let holds =
            move |cluster: &Cluster<'_, _>| !seconds.contains(&(cluster.now().0 / Span::seconds(1).0));
        let report = run(System::new().eventually_always("a", holds), ISOLATED);
        (report.verdict, report.virtual_time.0 / Span::seconds(1).0)
    };
    assert_eq!(false_in(&[2, 4]), (Verdict::Ok, 10));
    assert_eq!(false_in(&[5, 6]), (Verdict::Violation, 6));
    assert_eq!(false_in(&[4, 9]), (Verdict::Violation, 9));

    let bug = r#""injected": ["falls_silent"]"#;
    assert_eq!(run(System::new().eventually("a", all_are_alive), bug).verdict, Verdict::Ok);
    assert_eq!(run(System::new().eventually_always("a", all_are_alive), bug).verdict, Verdict::Violation);
    assert_eq!(run(System::new().at_end("a", all_are_alive), ISOLATED).verdict, Verdict::Ok);
}

#[test]
fn a_lasting_property_raises_no_alarm_for_a_system_with_clients() {
    let has_committed = |cluster: &Cluster<'_, _>| cluster.members().all(|node| 0 < node.view().commit.0);
    Sweep::<Raft>::generator("reconfigurations")
        .eventually_always("a", has_committed)
        .seeds(0..20)
        .assert_holds();
    let ends_soon = |cluster: &Cluster<'_, _>| {
        cluster.faults().repaired_at().is_some_and(|at| cluster.now() - at < Span::seconds(4))
    };
    Sweep::<Raft>::generator("staged")
        .eventually_always("a", ends_soon)
        .assert_violates(Property::custom("a"));
}

#[test]
fn a_property_sees_each_fault_and_when_it_ended() {
    let action = |action: &str| format!(r#""timeline": [{{ "at": "200ms", "do": {action} }}]"#);
    let rule = |fields: &str| format!(r#""rules": [{{ "from": 1, "to": 2, {fields} }}]"#);
    for (fields, in_force, healthy_since) in [
        (action(r#""heal""#), "[]", Some(0)),
        (action(r#"{ "crash": 2 }"#), "[Down(n2)]", Some(1000)),
        (action(r#"{ "pause": { "node": 2, "for": "500ms" } }"#), "[Paused(n2)]", Some(700)),
        (action(r#"{ "cut": { "from": [1], "to": [2] } }"#), "[CutLink(n1, n2)]", Some(1000)),
        (action(r#"{ "clog": 1 }"#), "[CutLink(n1, n2), CutLink(n2, n1)]", Some(1000)),
        (action(r#"{ "loss": 0.1 }"#), "[LossyLink(n1, n2), LossyLink(n2, n1)]", Some(1000)),
        (action(r#"{ "latency": "2s" }"#), "[SlowLink(n1, n2), SlowLink(n2, n1)]", Some(2900)),
        (action(r#"{ "slow_disk": { "node": 1, "sync": "1s" } }"#), "[SlowDisk(n1)]", Some(1000)),
        (action(r#"{ "jump_clock": { "node": 1, "by": "1s" } }"#), "[]", Some(200)),
        (action(r#"{ "campaign": 1 }"#), "[]", Some(200)),
        (rule(r#""after": "400ms", "before": "710ms", "verdict": "drop""#), "[CutLink(n1, n2)]", Some(710)),
        (rule(r#""nth": 2, "verdict": "drop""#), "[]", Some(300)),
        (rule(r#""nth": 2, "verdict": { "delay": "3s" }"#), "[SlowLink(n1, n2)]", Some(3300)),
        (r#""clocks": [{ "node": 1, "drift_ppm": 1000 }]"#.into(), "[ClockDrift(n1)]", None),
    ] {
        let seen = Arc::new(Mutex::new((String::new(), None)));
        let shared = Arc::clone(&seen);
        let watch = move |cluster: &Cluster<'_, _>| {
            let mut seen = shared.lock().unwrap();
            if cluster.now().since_start() < Span::millis(650) {
                seen.0 = format!("{:?}", Vec::from_iter(cluster.faults().in_force()));
            }
            seen.1 = cluster.faults().healthy_since().map(|since| since.since_start());
            true
        };
        run(System::new().always("a", watch), &format!(r#""cluster": {{ "nodes": 2 }}, {fields}"#));
        assert_eq!(*seen.lock().unwrap(), (in_force.to_owned(), healthy_since.map(Span::millis)), "{fields}");
    }
}

#[test]
fn a_scenario_with_clients_is_refused() {
    let invoke = r#""timeline": [{ "at": "0s", "do": { "invoke": { "client": 1, "command": "null" } } }]"#;
    for fields in [r#""workload": { "clients": 1 }"#, invoke] {
        let error = scenario(&system().simulator(), fields).unwrap_err();
        assert!(error.contains("detector has no clients"), "{error}");
    }
}

#[test]
#[should_panic(expected = "no fact or property of its own was checked")]
fn a_test_that_checks_nothing_fails() {
    Sweep::<Detector>::generator("staged").without(Property::FACTS_AGREE).seeds(0..2).assert_holds();
}

/// This is the usual way to pass on the panic of a task.
#[test]
fn resume_unwind_in_a_step_or_a_property_violates_no_panic() {
    let resumes = |_: &Cluster<'_, NoClients>| -> bool { std::panic::resume_unwind(Box::new("no port")) };
    for report in [
        run(System::new(), r#""injected": ["resumes_panic"]"#),
        run(System::new().always("it holds", resumes), ISOLATED),
        run(System::new().at_end("it holds", resumes), ISOLATED),
    ] {
        let found = report.violation.unwrap();
        assert_eq!((found.property, &*found.detail), (Property::NoPanic, "no port (unknown location)"));
    }
}

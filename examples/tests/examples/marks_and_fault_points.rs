//! Marks, fault points and the warnings about scenarios, with a system of a user.

use seaworthy_examples::batching::Batching;
use seaworthy_sim::internal::shrink::{self, shrink};
use seaworthy_sim::internal::sweep::Source;
use seaworthy_sim::prelude::*;
use seaworthy_sim::report::{RunReport, Verdict};
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::scenario::model::FaultPointRule;
use std::num::NonZeroUsize;

fn simulator() -> Simulator {
    System::<Batching>::new().simulator()
}

/// The first runs of one generator of the default mix, with the injected bug.
fn runs_with_bug(simulator: &Simulator) -> impl Iterator<Item = (Scenario, u64)> {
    let source = Source::find("staged#inject=keeps_the_tail", simulator.system()).unwrap();
    (0..40).map(move |seed| (source.scenario(seed).into_owned(), seed))
}

/// A run in which two writes wait for the same batch.
fn two_writes(fields: &str) -> RunReport {
    let text = format!(
        r#"{{ "name": "two-writes", "claim": "It holds.", "duration": "1s", {fields}, "timeline": [
            {{ "at": "101ms", "do": {{ "invoke": {{ "client": 1, "command": "SET a 1", "node": 1 }} }} }},
            {{ "at": "101ms", "do": {{ "invoke": {{ "client": 2, "command": "SET a 2", "node": 1 }} }} }}] }}"#
    );
    let simulator = simulator();
    simulator.run(&simulator.system().parse("two-writes.json", &text).unwrap().0, 0)
}

#[test]
fn correct_batches_hold_and_reach_all_marks() {
    Sweep::<Batching>::random().seeds(0..1).reaches_all_marks().assert_holds();
}

#[test]
#[should_panic(expected = "marks that no run reached: `restart_with_log`")]
fn a_test_fails_if_a_demanded_mark_is_not_reached() {
    let calm = Scenario::named("calm", "Nothing happens.");
    Sweep::<Batching>::scenario(calm).seeds(0..1).reaches("restart_with_log").assert_holds();
}

#[test]
fn only_the_fault_point_exposes_the_bug() {
    let simulator = simulator();
    let mut violations = 0;
    let mut runs_without_points = 0;
    for (mut scenario, seed) in runs_with_bug(&simulator) {
        let report = simulator.run(&scenario, seed);
        assert_eq!(simulator.run(&scenario, seed), report);
        violations += u32::from(report.verdict == Verdict::Violation);
        runs_without_points += u32::from(scenario.fault_points.is_empty());
        scenario.fault_points.clear();
        assert_eq!(simulator.run(&scenario, seed).verdict, Verdict::Ok, "seed {seed}");
    }
    assert!(
        0 < violations && (10..30).contains(&runs_without_points),
        "found in {violations} runs, off in {runs_without_points}"
    );
}

#[test]
fn a_shrunk_scenario_names_the_one_firing_that_matters() {
    let simulator = simulator();
    let fails =
        |(scenario, seed): &(Scenario, u64)| simulator.run(scenario, *seed).verdict == Verdict::Violation;
    let options = shrink::Options {
        simulator: &simulator,
        jobs: NonZeroUsize::MIN,
        candidates: shrink::CANDIDATES.get(),
        stop: &|| false,
        progress: &|_| {},
    };
    // Some failures need two firings.
    let has_one_firing = |rules: &[FaultPointRule]| {
        let is_firing =
            |rule: &FaultPointRule| rule.nth.is_some() && rule.node == Some(1) && rule.probability.is_none();
        assert!(rules.iter().all(is_firing), "{rules:?}");
        rules.len() == 1
    };
    let shrunk = runs_with_bug(&simulator)
        .filter(fails)
        .map(|(scenario, seed)| shrink(&scenario, seed, &options).unwrap())
        .find(|shrunk| has_one_firing(&shrunk.scenario.fault_points))
        .unwrap();
    let (saved, _) = simulator.system().parse("shrunk.json", &shrunk.scenario.to_short_json()).unwrap();
    let (report, recording) = simulator.run_recorded(&saved, shrunk.seed);
    assert_eq!(report.violated(), shrunk.failure.property());
    assert_eq!(
        recording.trace.iter().filter(|line| line.text == "n1 fault point fires: short_batch").count(),
        1
    );
    assert!(recording.trace.iter().any(|line| line.text == "n1 marks: batch_cut"));
}

#[test]
fn a_written_scenario_decides_when_a_point_fires() {
    let off = two_writes(r#""expect": { "marked": "batch_cut" }"#);
    assert_eq!(off.missed.unwrap().text, "expected the mark `batch_cut`; no node has reached it");
    assert_eq!(off.reached.fault_points_fired["short_batch"], 0);
    let on = two_writes(
        r#""fault_points": { "name": "short_batch" }, "expect": { "marked": "batch_cut" },
        "rules": { "to": 3, "verdict": "drop" }"#,
    );
    assert_eq!(on.verdict, Verdict::Ok);
    let asked = &on.reached.fault_points_asked;
    let fired = &on.reached.fault_points_fired;
    assert!(fired["short_batch"] < asked["short_batch"], "it stops when all faults have ended");
    let never = two_writes(r#""fault_points": { "name": "short_batch", "node": 2, "probability": 0.5 }"#);
    assert_eq!(never.fingerprint, off.fingerprint, "a rule that never fires changes nothing");
}

#[test]
fn a_misspelt_name_is_answered_with_the_nearest() {
    let missed =
        |that: &str| two_writes(&format!(r#""expect": {that}"#)).missed.map(|it| it.text).unwrap_or_default();
    assert!(missed(r#"{ "marked": "batch_cat" }"#).ends_with("did you mean `batch_cut`?"));
    assert!(missed(r#"{ "delivered": { "other": "Apend" } }"#).ends_with("did you mean `Append`?"));
    assert_eq!(missed(r#"{ "delivered": { "other": "Append" } }"#), "");
    let text = r#"{ "name": "a", "claim": "It holds.", "fault_points": [{ "name": "short_bach" }] }"#;
    let refused = simulator().system().parse("a.json", text).unwrap_err();
    assert_eq!(refused.problems[0].help, "did you mean `short_batch`?");
}

#[test]
#[should_panic(expected = "add it to `Replica::FAULT_POINTS`")]
fn a_fault_point_that_could_never_fire_is_refused() {
    assert!(!Effects::<Batching>::default().fault_point("long_batch"));
}

//! Properties of a user are checked, reported, shrunk and kept like the built-in ones.

use seaworthy_examples::bank::{self, Bank};
use seaworthy_sim::prelude::*;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::scenario::model::{Expectation, Predicate};
use seaworthy_sim::time::{Span, Time};
use std::path::Path;
use std::process::Command;

/// Ten seconds without faults and clients, and at most five for the liveness phase.
fn idle() -> Sweep<Raft<Bank>> {
    Sweep::scenario(Scenario::named("idle", "Nothing happens.")).seeds(0..2)
}

fn after(seconds: u64) -> impl Fn(&Cluster<'_, Bank>) -> bool + Clone {
    move |cluster| Time::ZERO + Span::seconds(seconds) <= cluster.now()
}

#[test]
fn a_run_waits_for_an_eventual_property_until_the_deadline() {
    idle().eventually("late", after(14)).at_end("the run has waited", after(14)).assert_holds();
    idle().eventually("too late", after(16)).assert_violates(Property::custom("too late"));
}

#[test]
fn a_property_of_the_end_is_checked_only_there() {
    idle().at_end("late", after(10)).assert_holds();
    idle().always("late", after(10)).assert_violates(Property::custom("late"));
    idle().at_end("too late", after(14)).assert_violates(Property::custom("too late"));
    idle().at_end("too late", after(14)).without(Property::custom("too late")).assert_holds();
}

#[test]
fn members_converge_but_spares_do_not() {
    let sweep = || Sweep::<Raft<Bank>>::generator("swarm").seeds(0..30);
    sweep()
        .at_end("equal", |cluster| {
            cluster.members().is_sorted_by(|one, next| one.application() == next.application())
        })
        .assert_holds();
    sweep()
        .at_end("equal", |cluster| {
            cluster.nodes().is_sorted_by(|one, next| one.application() == next.application())
        })
        .assert_violates(Property::custom("equal"));
}

#[test]
fn runs_do_not_share_the_state_of_a_property() {
    let mut last = Time::ZERO;
    idle()
        .always("time goes on", move |cluster| std::mem::replace(&mut last, cluster.now()) <= last)
        .assert_holds();
}

#[test]
fn a_failing_test_leaves_a_regression_test_and_a_page() {
    const NAME: &str = "there is one account";
    let system = || {
        bank::system()
            .always(NAME, |cluster| cluster.nodes().all(|node| node.application().accounts.len() < 2))
    };
    let failure = std::panic::catch_unwind(|| Sweep::generator("swarm").system(system()).assert_holds());
    let message: Box<String> = failure.unwrap_err().downcast().unwrap();
    assert!(message.starts_with(&format!("VIOLATION {NAME:?} at ")), "{message}");

    let page = message.lines().find_map(|line| line.strip_prefix("View:")).unwrap();
    let page = Path::new(page.trim().trim_matches('\''));
    assert!(std::fs::read_to_string(page).unwrap().contains(NAME));
    let kept = page.with_extension("json");
    Sweep::file(&kept).system(system()).assert_violates(Property::custom(NAME));
    Sweep::<Raft<Bank>>::file(&kept).always(NAME, |_| true).assert_holds();
    // Without the property it would pass although the bug is there.
    let refused = bank::system().simulator().system().load(&kept).unwrap_err().to_string();
    assert!(refused.contains("has no property"), "{refused}");

    // The program has the same system, but not this property.
    let saved = page.parent().unwrap();
    let replay = Command::new(env!("CARGO_BIN_EXE_bank")).arg("replay").arg(saved).output().unwrap();
    let error = String::from_utf8(replay.stderr).unwrap();
    assert!(error.contains(NAME) && error.contains("made by: SEAWORTHY_SEED="), "{error}");
    std::fs::remove_dir_all(saved).unwrap();
}

#[test]
fn an_expected_violation_that_does_not_happen_is_named() {
    let mut scenario = Scenario::named("fixed", "The bug is still there.");
    scenario.expect.push(Expectation { at: None, that: Predicate::Violated(Property::custom("mine")) });
    let report = bank::system().always("mine", |_| true).simulator().run(&scenario, 0);
    assert_eq!(report.missed.unwrap().text, "expected \"mine\" to be violated; nothing is");
}

//! The three applications under all faults.

use seaworthy_examples::{bank, lock, queue};
use seaworthy_sim::internal::sweep::Source;
use seaworthy_sim::prelude::*;

#[test]
fn no_money_is_lost() {
    Sweep::generator("swarm").system(bank::system()).seeds(0..40).assert_holds();
    Sweep::generator("message-orders").system(bank::system()).seeds(0..200).assert_holds();
    Sweep::file("scenarios/deposit-survives-a-crash.json").system(bank::system()).assert_holds();
}

#[test]
fn no_job_is_finished_twice() {
    Sweep::generator("swarm").system(queue::system()).seeds(0..40).assert_holds();
}

#[test]
fn locks_answer_like_their_model() {
    Sweep::generator("swarm").system(lock::system()).seeds(0..40).assert_holds();
}

#[test]
fn a_model_that_disagrees_is_noticed() {
    #[derive(Clone)]
    struct NeverLocked;

    impl Model for NeverLocked {
        type State = ();
        type Command = lock::Command;
        type Answer = Option<lock::Grant>;

        fn initial(&self) {}

        fn step(&self, _: &(), _: &lock::Command) -> (Self::Answer, Option<()>) {
            (None, None)
        }
    }

    Sweep::generator("swarm")
        .system(lock::system().model(NeverLocked))
        .assert_violates(Property::Linearizability);
}

#[test]
fn stale_reads_of_a_broken_raft_are_found_for_any_application() {
    let simulator = bank::system().simulator();
    let swarm = Source::find("swarm", simulator.system()).unwrap();
    for bug in ["follower_reads_locally", "read_unconfirmed"] {
        let found = (0..300).any(|seed| {
            let mut scenario = swarm.scenario(seed).into_owned();
            scenario.injected.push(bug.into());
            simulator.run(&scenario, seed).violated() == Some(Property::Linearizability)
        });
        assert!(found, "{bug}");
    }
}

#[test]
fn a_fuzz_target_runs_commands_and_checks_custom_properties() {
    let corpus = std::fs::read_dir("../fuzz/corpus/schedule").unwrap();
    let inputs: Vec<_> = corpus.map(|file| std::fs::read(file.unwrap().path()).unwrap()).collect();
    inputs.iter().for_each(|input| bank::system().fuzz(input));
    let idle = || bank::system().always("nothing is answered", |cluster| cluster.answered().is_empty());
    assert!(inputs.iter().any(|input| std::panic::catch_unwind(|| idle().fuzz(input)).is_err()));
}

use super::failure_message::failure_message;
use super::*;
use seaworthy_engine::base::property::PropertyRule;
use seaworthy_engine::base::text::safe_text::portable_path;
use seaworthy_engine::engine::report::Verdict;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::testing::{line, sample};
use seaworthy_search::generators::GENERATORS;
use seaworthy_search::scenarios::parse;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Batch, Outcome, Source};
use std::fs;

fn check(simulator: &Simulator, batches: &[Batch], out: &Path) -> Result<(), String> {
    let effort = Effort {
        time: None,
        raised_time: None,
        jobs: cores::Jobs::Own(NonZeroUsize::MIN),
        repeats: Repeats::Few,
        is_thorough: false,
    };
    assertions::check(simulator, batches, effort, &Demands::default(), &Default::default(), out)
}

fn only(seeds: Range<u64>) -> scenarios::Selection {
    scenarios::Selection { seeds, only_seed: None, has_mutants: false }
}

fn scenario() -> Scenario {
    parse("sample.json", r#"{"name": "sample", "claim": "The result is that of the runner."}"#).unwrap()
}

fn batch(seeds: Range<u64>) -> Batch {
    Batch::new(Source::fixed("sample", scenario()), &seeds, None)
}

/// A system whose runs all end with this verdict.
fn stub(verdict: Verdict) -> Simulator {
    Simulator::new(Default::default(), move |_, _, _| {
        let trace = vec![line(11, Some(2), "n2@3 ⇨ leader"), line(12, Some(1), "n1@3 ⇨ leader")];
        let recording = Recording { trace, ..Recording::default() };
        (sample(5, verdict), recording)
    })
}

/// Replaces the folder `out` with `OUT`, and the commands for Windows with those for Unix.
fn as_on_unix(text: &str, out: &Path) -> String {
    let text = text.replace(&portable_path(super::failure_message::absolute(out)), "OUT");
    if cfg!(unix) {
        return text;
    }
    let text = text.replace("cmd /c \"set SEAWORTHY_SEED=5&&", "SEAWORTHY_SEED=5");
    text.replace("\"no debt\"", "'no debt'").replace('"', "")
}

#[test]
fn a_test_gets_the_same_verdict_as_a_sweep() {
    let out = tempfile::tempdir().unwrap();
    let waiting_for = |situation: &str| {
        let wait = format!(r#"{{"wait_until": {{"situation": "{situation}", "within": "2s"}}}}"#);
        let text =
            format!(r#"{{"name": "w", "claim": "It waits.", "timeline": [{{"at": "0s", "do": {wait}}}]}}"#);
        let batch = Batch::new(Source::fixed("w", parse("w.json", &text).unwrap()), &(0..2), None);
        check(&System::<crate::prelude::Raft>::new().simulator(), &[batch], out.path())
    };
    assert_eq!(waiting_for("leader"), Ok(()));
    let message = waiting_for("behind").unwrap_err();
    assert!(message.starts_with("UNCHECKED: in w, the wait for `behind`"), "{message}");
}

#[test]
fn a_failure_names_the_property_the_seed_and_the_command() {
    let out = tempfile::tempdir().unwrap();
    let failure = check(&stub(Verdict::Violation), &[batch(5..9)], out.path()).unwrap_err();
    let shown = as_on_unix(&failure, out.path());
    insta::assert_snapshot!(shown, @r#"
        VIOLATION election_safety at 3.39s (step 12): n1@3 and n2@3 both lead
        seed 5 · scenario sample · fingerprint 00c0ffee00000005 · seaworthy 0.3.0

        Shrunk to 1 node, 0 faults, 0 operations, 0 events:
        election_safety at 3.39s (step 12): n1@3 and n2@3 both lead
          Property: At most one leader is ever elected in a term (Raft §5.2).
           0.011000s      11  n2@3 ⇨ leader
           0.012000s      12  n1@3 ⇨ leader
        View:    OUT/00c0ffee00000005/shrunk.html
        Keep:    copy OUT/00c0ffee00000005/shrunk.json, and test it with Sweep::file
        Cause:   election_safety-2adc07c3
        Replay:  SEAWORTHY_SEED=5 cargo test frontend::cargo_test::tests::a_failure_names_the_property_the_seed_and_the_command
        Replay:  seaworthy replay OUT/00c0ffee00000005
    "#);
    assert!(out.path().join("00c0ffee00000005/trace.jsonl.zst").is_file());
}

#[test]
fn a_broken_rule_names_the_command_that_follows_it_with_the_checks_of_the_test() {
    let harm_line = |program| {
        let mut system = seaworthy_search::scenarios::SystemDescription { program, ..Default::default() };
        system.declaration.unchecked.by_user.push(Property::custom("no debt"));
        system.declaration.unchecked.rules.push(seaworthy_engine::base::property::rule::VOTE_STAYS);
        let simulator = Simulator::new(system, |_, _, _| {
            let mut report = sample(5, Verdict::Violation);
            report.violation.as_mut().unwrap().evidence.rule =
                PropertyRule::named("election_safety.one_leader").ok();
            (report, Recording::default())
        });
        let out = tempfile::tempdir().unwrap();
        // On one thread, the second failure would count as a repetition.
        let failure = std::thread::scope(|scope| {
            scope.spawn(|| check(&simulator, &[batch(5..6)], out.path()).unwrap_err()).join().unwrap()
        });
        let line = failure.lines().find(|line| line.starts_with("Harm:")).expect(&failure);
        as_on_unix(line, out.path())
    };
    let arguments = "--without 'no debt' --without monotonicity.vote harm OUT/00c0ffee00000005";
    assert_eq!(harm_line(Some("seaworthy")), format!("Harm:    seaworthy {arguments}"));
    assert_eq!(harm_line(None), format!("Harm:    cargo run -- {arguments}  # needs System::main"));
}

#[test]
fn the_verdict_is_announced_before_the_run_is_saved_and_explained() {
    let (out, source, mut announced) = (tempfile::tempdir().unwrap(), batch(0..1).source, Vec::new());
    let saved = || fs::read_dir(out.path()).unwrap().count();
    let run = (&source, 5, Outcome::Finished(sample(5, Verdict::Expectation)));
    let mut announce = |line: &str| announced.push((line.to_owned(), saved()));
    failure_message(&stub(Verdict::Expectation), run, out.path(), &mut announce);
    assert_eq!(announced, [("sample seed 5 fails: expectation".to_owned(), 0)]);
    assert_eq!(saved(), 1);
}

#[test]
fn the_verdict_is_announced_even_if_recording_the_run_fails() {
    let (out, source, mut announced) = (tempfile::tempdir().unwrap(), batch(0..1).source, Vec::new());
    let simulator = Simulator::new(Default::default(), |_, _, _| panic!("no memory"));
    let run = (&source, 5, Outcome::Finished(sample(5, Verdict::Expectation)));
    failure_message(&simulator, run, out.path(), &mut |line| announced.push(line.to_owned()));
    assert_eq!(announced, ["sample seed 5 fails: expectation"]);
}

#[test]
fn without_an_artifact_the_command_names_the_seed() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let failure = check(&stub(Verdict::Violation), &[batch(5..9)], file.path()).unwrap_err();
    let last = as_on_unix(failure.lines().last().unwrap(), file.path());
    assert!(
        last.starts_with(
            "Replay:  SEAWORTHY_SEED=5 cargo test frontend::cargo_test::tests::without_an_artifact"
        ),
        "{last}"
    );
}

#[test]
fn a_panic_before_the_run_is_reported_with_its_seed() {
    let out = tempfile::tempdir().unwrap();
    let runner = Simulator::new(Default::default(), |_, _, _| panic!("no disk"));
    let failure = check(&runner, &[batch(0..10)], out.path()).unwrap_err();
    assert!(
        failure.starts_with("PANIC in the simulator or the core: no disk") && failure.contains("\nseed 0 ")
    );
}

#[test]
fn a_random_sweep_runs_the_mix() {
    let batches = batches(&stub(Verdict::Ok), Scenarios::Mix, &only(1..3)).unwrap();
    let parts = batches.iter().map(|batch| (batch.source.argument(), batch.seeds.at(0), batch.seeds.len()));
    assert_eq!(
        Vec::from_iter(parts),
        [
            ("swarm", 1, 2),
            ("message-orders", 5, 10),
            ("transitions", 6, 12),
            ("staged", 26, 52),
            ("leader-changes", 7, 14),
            ("reconfigurations", 17, 34),
            ("aftermaths", 6, 12),
            ("storms", 1, 2),
            ("storage-histories", 6, 12),
            ("handovers", 5, 10),
            ("recoveries", 1, 2),
            ("late-messages", 19, 38)
        ]
    );
}

#[test]
fn a_sweep_for_a_time_runs_mutants_and_their_seed_selects_them_again() {
    let simulator = Simulator::new(Default::default(), |scenario, _, _| {
        let verdict = if scenario.name.starts_with("mutant") { Verdict::Violation } else { Verdict::Ok };
        (sample(5, verdict), Recording::default())
    });
    let finds_mutant = |sweep: Sweep<crate::prelude::Raft>, environment: Environment| {
        let (batches, effort) = sweep.runs.plan(&simulator, &environment).unwrap();
        find_violation(&simulator, &batches, effort, Property::ElectionSafety).is_ok()
    };
    let hour = Duration::from_secs(3600);
    assert!(!finds_mutant(Sweep::random().seeds(0..1), Environment::default()));
    assert!(finds_mutant(Sweep::random().for_time(hour), Environment::default()));
    assert!(finds_mutant(Sweep::random(), Environment { time: Some(hour), ..Environment::default() }));
    assert!(finds_mutant(Sweep::random(), Environment { seed: Some(77), ..Environment::default() }));
}

#[test]
fn each_generator_is_selected_by_its_name() {
    let select = |name: &str| batches(&stub(Verdict::Ok), Scenarios::Generator(name.into()), &only(0..9));
    for generator in GENERATORS.iter().filter(|generator| generator.is_for_protocols()) {
        let [batch] = &select(generator.name).unwrap()[..] else { panic!("{} is one batch", generator.name) };
        assert_eq!(
            (batch.seeds.len(), &*batch.source.scenario(7)),
            (9, &generator.scenario(7, stub(Verdict::Ok).system()))
        );
    }
    assert_eq!(select("staged#inject=votes_twice").unwrap()[0].source.scenario(0).injected, ["votes_twice"]);
    let error = select("first-election").unwrap_err();
    assert!(
        error.starts_with("there is no generator \"first-election\"") && error.contains("staged, "),
        "{error}"
    );
}

#[test]
fn an_empty_sweep_is_an_error() {
    let out = tempfile::tempdir().unwrap();
    let check = |seeds| check(&stub(Verdict::Ok), &[batch(seeds)], out.path());
    assert_eq!(check(0..5), Ok(()));
    assert_eq!(check(3..3), Err("no seed to run: the range is empty".to_owned()));
    assert_eq!(std::fs::read_dir(out.path()).unwrap().count(), 0);
}

use super::cluster_summary::SummaryReader;
use super::mutation::{Change, Parent};
use super::*;
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::declarations::capabilities::Capabilities;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, TimelineEvent};

const CHANGES: [Change; 3] = [Change::FaultBurst, Change::Splits, Change::FaultPoint];

fn search(injected: Option<&str>, starts_calm: bool) -> GuidedSearch {
    GuidedSearch::new(
        Simulator::default(),
        Options { injected: injected.into_iter().map(Into::into).collect(), starts_calm },
        &[],
    )
}

/// Does what libFuzzer does, with marks as the only coverage. Returns the inputs that reached new ones, and the first failure.
fn fuzz(search: &mut GuidedSearch, runs: u64) -> (Vec<Vec<u8>>, Option<(FuzzInput, RunReport)>) {
    let mut corpus = Vec::new();
    let mut reached = vec![false; OTHER_GOALS];
    for seed in 0..runs {
        let bytes = search.next_input(4_096, seed).expect("an input fits").to_vec();
        let input = search.decode(&bytes).unwrap();
        let mut is_new = false;
        let decoded = FuzzInput::decode("input", &bytes, search.simulator.system()).unwrap();
        assert_eq!(*input, decoded, "the bytes stand for the run that was made");
        let report = search.run(&input, &mut |mark| is_new |= !std::mem::replace(&mut reached[mark], true));
        if report.verdict == Verdict::Violation {
            return (corpus, Some((decoded, report)));
        }
        corpus.extend(is_new.then_some(bytes));
    }
    (corpus, None)
}

fn records(scenario: &Scenario, seed: u64) -> Vec<(Time, Record)> {
    run_with_records(&Simulator::default(), &FuzzInput { scenario: scenario.clone(), seed }, None).1
}

/// The last step in the first half of the time with faults, and its time.
fn start(scenario: &Scenario, seed: u64) -> (Parent, Time) {
    let records = records(scenario, seed);
    let middle = Time(scenario.duration.0 / 2);
    let at = records.iter().map(|(at, _)| *at).rfind(|at| *at <= middle).unwrap();
    let summary = SummaryReader::new(&records, scenario.cluster.servers()).summary_at(at, None);
    (Parent::new(scenario.clone(), summary), at)
}

#[test]
fn a_mutant_has_the_run_of_its_parent_until_the_change_and_mostly_another_one_after_it() {
    let system = SystemDescription::default();
    let mut mutants = [0; CHANGES.len()];
    let mut different = 0;
    let mut kept = 0;
    let parents = Mix::random(&system).into_scenarios(0..1).step_by(3);
    for (number, (parent, seed)) in
        (0..).zip(parents.filter(|(parent, _)| parent.duration < Span::seconds(3)))
    {
        let ((start, differs_from), of_parent) = (start(&parent, seed), records(&parent, seed));
        for (change, count) in CHANGES.into_iter().zip(&mut mutants) {
            let Some(scenario) = start.mutant(change, &system, number) else { continue };
            let of_mutant = records(&scenario, seed);
            let until = |records: &[(Time, Record)]| records.partition_point(|(at, _)| *at < differs_from);
            let one = &of_parent[..until(&of_parent)];
            let other = &of_mutant[..until(&of_mutant)];
            assert!(one == other, "{change:?}: {parent} differs before {differs_from:?} from\n{scenario}");
            (*count, different, kept) =
                (*count + 1, different + usize::from(of_parent != of_mutant), kept + one.len());
        }
    }
    let all: usize = mutants.iter().sum();
    assert!(mutants.iter().all(|count| 5 < *count), "{mutants:?}");
    assert!(all * 2 < different * 3 && 20 * all < kept, "{all} {different} {kept}");
}

#[test]
fn a_mutant_of_a_run_that_loses_a_disk_loses_no_other_and_need_not_recover() {
    let system = SystemDescription::default();
    let is_loss = |event: &&TimelineEvent| matches!(event.action, Action::Wipe(_));
    let losses = |scenario: &Scenario| Vec::from_iter(scenario.timeline.iter().filter(is_loss).cloned());
    let mut parent = fault_free(1, &system);
    let wipe = Action::Wipe(seaworthy_engine::scenarios::scalar::Target::Node(2));
    parent.timeline.insert(1, TimelineEvent { at: parent.timeline[0].at, action: wipe });
    let (start, _) = start(&parent, 1);
    let mutants =
        Vec::from_iter((0..80).filter_map(|seed| start.mutant(CHANGES[seed % 2], &system, seed as u64)));
    assert!(parent.liveness.check && 40 < mutants.len(), "{}", mutants.len());
    for scenario in mutants {
        assert!(losses(&scenario).len() <= 1 && !scenario.liveness.check, "{scenario}");
    }
}

#[test]
fn most_mutations_suit_a_system_that_supports_little() {
    let capabilities = Capabilities {
        assumes_ordered_links: true,
        assumes_no_duplicates: true,
        features: &[],
        ..Capabilities::FULL_RAFT
    };
    let system =
        SystemDescription { declaration: Declaration::new(capabilities), ..SystemDescription::default() };
    let (start, _) = start(&fault_free(1, &system), 1);
    let mutants = (0..320).filter_map(|seed| start.mutant(CHANGES[seed % 2], &system, seed as u64)).count();
    assert!(300 < mutants, "{mutants}");
}

#[test]
fn mutations_alone_find_a_bug_that_needs_faults() {
    // The rules for reads would catch this bug in a calm run.
    let simulator = Simulator::default().harms_only();
    let options = Options { injected: vec!["read_unconfirmed".into()], starts_calm: true };
    let (_, found) = fuzz(&mut GuidedSearch::new(simulator.clone(), options, &[]), 3_000);
    let (FuzzInput { scenario, seed }, report) = found.expect("the bug is found");
    assert_eq!(report.violated(), Some(Property::Linearizability));
    assert!(scenario.name == "fuzzed" || scenario.name.starts_with("calm-"), "{}", scenario.name);
    assert_eq!(simulator.run(&scenario, seed), report);
    assert_eq!(Simulator::default().run(&scenario.without_bugs(), seed).verdict, Verdict::Ok);
}

#[test]
fn a_bug_that_only_stops_progress_is_found() {
    let (_, found) = fuzz(&mut search(Some("strictly_newer_log"), true), 300);
    assert_eq!(found.expect("the bug is found").1.violated(), Some(Property::Liveness));
}

#[test]
fn correct_code_passes_and_the_same_random_numbers_give_the_same_inputs() {
    let with_iterations = |runs| {
        let mut search = search(None, false);
        search.steps_of_new = 2 * FIRST_STEPS;
        let (corpus, failure) = fuzz(&mut search, runs);
        assert_eq!(failure, None);
        (corpus, search.steps_of_iterations)
    };
    let (corpus, steps_of_iterations) = with_iterations(300);
    assert!(20 < corpus.len() && 30_000 < steps_of_iterations, "{} {steps_of_iterations}", corpus.len());
    assert!(corpus.starts_with(&with_iterations(40).0));
}

#[test]
fn a_search_begins_with_the_runs_of_a_sweep_and_goes_on_to_their_mutants() {
    let mut search = search(None, false);
    let are_mutants = Vec::from_iter((0..300).map(|seed| {
        search.next_input(4_096, seed);
        search.origin == Origin::Mutant
    }));
    assert!(!are_mutants[..80].contains(&true));
    assert!(180 < are_mutants.iter().filter(|is_mutant| **is_mutant).count());
}

#[test]
fn a_stored_input_is_mutated_even_if_it_reaches_no_goal() {
    let simulator = Simulator::new(Default::default(), |_, _, _| {
        (seaworthy_engine::testing::sample(0, Verdict::Ok), Default::default())
    });
    let mut search = GuidedSearch::new(simulator, Options::default(), &[]);
    let stored = FuzzInput { scenario: fault_free(1, search.simulator.system()), seed: 77 };
    search.run(&Arc::new(stored.clone()), &mut |_| {});
    search.steps_of_new = 2 * FIRST_STEPS;
    let bytes = search.next_input(4_096, 1).unwrap().to_vec();
    let mutant = search.decode(&bytes).unwrap();
    assert_eq!((mutant.seed, &mutant.scenario.cluster), (77, &stored.scenario.cluster));
    assert_ne!(mutant.scenario.timeline, stored.scenario.timeline);
}

#[test]
fn each_mark_of_a_run_is_a_goal() {
    let input = Arc::new(FuzzInput { scenario: crate::built_in::generate("swarm", 3), seed: 3 });
    let mut reached = Vec::new();
    let report = search(None, false).run(&input, &mut |goal| reached.push(goal));
    assert!(!reached.is_empty());
    assert!(mark_goals(&report).all(|goal| reached.contains(&goal)));
}

#[test]
fn no_input_is_longer_than_the_fuzzer_allows() {
    let mut search = search(None, false);
    assert_eq!(search.next_input(100, 1), None);
    for seed in 0..20 {
        assert!(search.next_input(1_000, seed).is_some_and(|bytes| bytes.len() <= 1_000));
    }
}

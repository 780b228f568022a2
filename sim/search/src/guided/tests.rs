use super::danger::DangerReader;
use super::mutation::{Change, Mutant, Start, mutate};
use super::*;
use crate::base::capabilities::Capabilities;
use crate::base::declaration::Declaration;
use crate::base::property::Property;
use crate::base::time::Span;
use crate::scenarios::model::{Action, TimelineEvent, Verdict as RuleVerdict};
use crate::scenarios::{Scenario, SystemDescription};

const CHANGES: [Change; 9] = [
    Change::Splits,
    Change::Crashes,
    Change::LastingFault,
    Change::Moves,
    Change::Messages,
    Change::OldMessages,
    Change::LateMessages,
    Change::Events,
    Change::FaultPoint,
];

fn search(injected: Option<&str>, starts_calm: bool) -> GuidedSearch {
    GuidedSearch::new(Simulator::default(), Options { injected: injected.map(Into::into), starts_calm }, &[])
}

/// Does what libFuzzer does, with facets as the only coverage. Returns the inputs that reached new ones, and the first failure.
fn fuzz(search: &mut GuidedSearch, runs: u64) -> (Vec<Vec<u8>>, Option<(FuzzInput, RunReport)>) {
    let (mut corpus, mut reached) = (Vec::new(), vec![false; FACETS]);
    for seed in 0..runs {
        let bytes = search.next_input(4_096, seed).expect("an input fits").to_vec();
        let (input, mut is_new) = (search.decode(&bytes).unwrap(), false);
        let decoded = FuzzInput::decode("input", &bytes, search.simulator.system()).unwrap();
        assert_eq!(*input, decoded, "the bytes stand for the run that was made");
        let report = search.run(&input, &mut |facet| is_new |= !std::mem::replace(&mut reached[facet], true));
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

/// The middle of the time with faults.
fn start(scenario: &Scenario, seed: u64) -> Start {
    let (records, middle) = (records(scenario, seed), Time(scenario.duration.0 / 2));
    let at = records.iter().map(|(at, _)| *at).rfind(|at| *at <= middle).unwrap();
    Start::new(
        scenario.clone(),
        DangerReader::new(&records, scenario.cluster.servers()).danger(at, None),
        &records,
    )
}

#[test]
fn a_mutant_has_the_run_of_its_parent_until_the_change_and_mostly_another_one_after_it() {
    let system = SystemDescription::default();
    let (mut mutants, mut different, mut kept) = ([0; CHANGES.len()], 0, 0);
    let parents = Mix::random(&system).into_scenarios(0..1).step_by(3);
    for (number, (parent, seed)) in
        (0..).zip(parents.filter(|(parent, _)| parent.duration < Span::seconds(3)))
    {
        let (start, of_parent) = (start(&parent, seed), records(&parent, seed));
        for (change, count) in CHANGES.into_iter().zip(&mut mutants) {
            let Some(Mutant { scenario, differs_from }) = mutate(&start, change, &system, number) else {
                continue;
            };
            let of_mutant = records(&scenario, seed);
            let until = |records: &[(Time, Record)]| {
                records.partition_point(|(at, _)| at.since_start() < differs_from)
            };
            let (one, other) = (&of_parent[..until(&of_parent)], &of_mutant[..until(&of_mutant)]);
            assert!(one == other, "{change:?}: {parent} differs before {differs_from} from\n{scenario}");
            (*count, different, kept) =
                (*count + 1, different + usize::from(of_parent != of_mutant), kept + one.len());
        }
    }
    let all: usize = mutants.iter().sum();
    assert!(mutants.iter().all(|count| 5 < *count), "{mutants:?}");
    assert!(all * 3 < different * 4 && 20 * all < kept, "{all} {different} {kept}");
}

#[test]
fn an_old_message_arrives_again_around_the_start() {
    let (system, mut arrived) = (SystemDescription::default(), 0);
    let parent = calm(1, &system);
    let start = start(&parent, 1);
    for Mutant { scenario, .. } in
        (0..20).filter_map(|seed| mutate(&start, Change::OldMessages, &system, seed))
    {
        let records = records(&scenario, 1);
        for rule in &scenario.rules {
            let RuleVerdict::Duplicate(delay) = rule.verdict else { continue };
            let due = Time(rule.after.unwrap().0 + delay.0);
            let is_it = |record: &Record| matches!(record, Record::Delivered { message } if Some(message.kind) == rule.kind);
            arrived += usize::from(records.iter().any(|(at, record)| *at == due && is_it(record)));
        }
    }
    assert!(20 < arrived, "{arrived}");
}

#[test]
fn a_mutant_of_a_run_that_loses_a_disk_loses_no_other_and_need_not_recover() {
    let system = SystemDescription::default();
    let is_loss = |event: &&TimelineEvent| matches!(event.action, Action::Wipe(_));
    let losses = |scenario: &Scenario| Vec::from_iter(scenario.timeline.iter().filter(is_loss).cloned());
    let mut parent = calm(1, &system);
    let wipe = Action::Wipe(crate::scenarios::scalar::Target::Node(2));
    parent.timeline.insert(1, TimelineEvent { at: parent.timeline[0].at, action: wipe });
    let start = start(&parent, 1);
    let mutants =
        Vec::from_iter((0..80).filter_map(|seed| mutate(&start, CHANGES[seed % 8], &system, seed as u64)));
    assert!(parent.liveness.check && 40 < mutants.len(), "{}", mutants.len());
    for Mutant { scenario, .. } in mutants {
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
    let start = start(&calm(1, &system), 1);
    let mutants =
        Vec::from_iter((0..320).filter_map(|seed| mutate(&start, CHANGES[seed % 8], &system, seed as u64)));
    assert!(200 < mutants.len(), "{}", mutants.len());
    assert!(mutants.iter().any(|mutant| mutant.scenario.rules.iter().any(|rule| rule.nth.is_some())));
}

#[test]
fn mutations_alone_find_a_bug_that_needs_faults() {
    // The rules for reads would catch this bug in a calm run.
    let simulator = Simulator::default().harms_only();
    let options = Options { injected: Some("read_unconfirmed".into()), starts_calm: true };
    let (_, found) = fuzz(&mut GuidedSearch::new(simulator.clone(), options, &[]), 3_000);
    let (FuzzInput { scenario, seed }, report) = found.expect("the bug is found");
    assert_eq!(report.violated(), Some(Property::Linearizability));
    assert_eq!(scenario.name, "fuzzed");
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
    let mut mutating = search(None, false);
    (mutating.steps_of_new, mutating.plain_steps) = (10 * STEPS_PER_RISE, PLAIN_STEPS);
    let before = mutating.steps_for_mutants();
    mutating.steps_of_mutants = before;
    assert_eq!(fuzz(&mut mutating, 300).1, None);
    assert!(before + 50_000 < mutating.steps_of_mutants, "{before} {}", mutating.steps_of_mutants);
    let (corpus, _) = fuzz(&mut search(None, true), 150);
    assert!(50 < corpus.len(), "{}", corpus.len());
    assert!(corpus.starts_with(&fuzz(&mut search(None, true), 40).0));
}

#[test]
fn a_search_begins_with_the_runs_of_a_sweep_and_few_of_them_teach_goals() {
    let mut search = search(None, false);
    assert_eq!(fuzz(&mut search, 150).1, None);
    assert_eq!((search.drawn.map(|(_, count)| count), search.steps_of_mutants), (Some(150), 0));
    assert!((2..50).contains(&search.runs), "{}", search.runs);
}

#[test]
fn each_mark_of_a_run_is_a_facet() {
    let input = Arc::new(FuzzInput { scenario: crate::built_in::generate("swarm", 3), seed: 3 });
    let mut reached = Vec::new();
    let marks = search(None, false).run(&input, &mut |facet| reached.push(facet)).reached.marks;
    assert!(!marks.is_empty());
    assert!(marks.iter().all(|(name, count)| reached.contains(&facets::of_mark(name, *count))));
}

#[test]
fn no_input_is_longer_than_the_fuzzer_allows() {
    let mut search = search(None, false);
    assert_eq!(search.next_input(100, 1), None);
    for seed in 0..20 {
        assert!(search.next_input(1_000, seed).is_some_and(|bytes| bytes.len() <= 1_000));
    }
}

use super::mutation::Mutant;
use super::*;
use crate::base::capabilities::Capabilities;
use crate::base::declaration::Declaration;
use crate::base::property::Property;
use crate::base::time::Span;
use crate::engine::report::Verdict;
use crate::scenarios::SystemDescription;

fn search(injected: Option<&str>, starts_calm: bool) -> GuidedSearch {
    GuidedSearch::new(Simulator::default(), Options { injected: injected.map(Into::into), starts_calm })
}

/// Does what libFuzzer does, with facets as the only coverage. Returns the inputs that reached new ones, and the first failure.
fn fuzz(search: &mut GuidedSearch, runs: u64) -> (Vec<Vec<u8>>, Option<(FuzzInput, RunReport)>) {
    let (mut corpus, mut reached) = (vec![b"\n".to_vec()], vec![false; FACETS]);
    for seed in 0..runs {
        let offered = &corpus[xxh3_64(&seed.to_le_bytes()) as usize % corpus.len()];
        let bytes = search.next_input(offered, 4_096, seed).expect("an input fits").to_vec();
        let (input, mut is_new) =
            (FuzzInput::decode("input", &bytes, search.simulator.system()).unwrap(), false);
        assert_eq!(search.decode(&bytes).unwrap(), input, "the bytes stand for the run that was made");
        let report = search.run(&input, &mut |facet| is_new |= !std::mem::replace(&mut reached[facet], true));
        if report.verdict == Verdict::Violation {
            return (corpus, Some((input, report)));
        }
        corpus.extend(is_new.then_some(bytes));
    }
    (corpus, None)
}

/// The short runs among the first of the mix.
fn parents(search: &GuidedSearch) -> Vec<Parent> {
    let scenarios = Mix::random(search.simulator.system()).into_scenarios(0..1).step_by(3);
    let mutable =
        scenarios.filter(|(scenario, _)| is_mutable(scenario) && scenario.duration < Span::seconds(3));
    mutable.map(|(scenario, seed)| search.examine(FuzzInput { scenario, seed })).collect()
}

#[test]
fn a_mutant_has_the_run_of_its_parent_until_the_change_and_mostly_another_one_after_it() {
    let search = search(None, false);
    let (mut mutants, mut different, mut kept) = (0, 0, 0);
    for (number, Parent { input, moments, .. }) in (0..).zip(parents(&search)) {
        let (_, of_parent) = search.run_with_records(&input);
        let mutant = |seed| mutate(&input.scenario, &moments, search.simulator.system(), seed);
        for Mutant { scenario, differs_from } in (number * 10..number * 10 + 10).filter_map(mutant) {
            let (_, of_mutant) =
                search.run_with_records(&FuzzInput { scenario: scenario.clone(), seed: input.seed });
            let until = |records: &[(Time, Record)]| {
                records.partition_point(|(at, _)| at.since_start() < differs_from)
            };
            let (one, other) = (&of_parent[..until(&of_parent)], &of_mutant[..until(&of_mutant)]);
            assert!(one == other, "{} differs before {differs_from} from\n{scenario}", input.scenario);
            (mutants, different, kept) =
                (mutants + 1, different + u32::from(of_parent != of_mutant), kept + one.len());
        }
    }
    assert!(
        150 < mutants && mutants * 3 < different * 4 && 20 * (mutants as usize) < kept,
        "{mutants} {different} {kept}"
    );
}

#[test]
fn most_mutations_suit_a_system_that_supports_little() {
    let search = search(None, false);
    let capabilities = Capabilities {
        assumes_ordered_links: true,
        assumes_no_duplicates: true,
        features: &[],
        ..Capabilities::FULL_RAFT
    };
    let system =
        SystemDescription { declaration: Declaration::new(capabilities), ..SystemDescription::default() };
    let scenario = calm(1, &system);
    let Parent { input, moments, .. } = search.examine(FuzzInput { scenario, seed: 1 });
    let mutants =
        Vec::from_iter((0..300).filter_map(|seed| mutate(&input.scenario, &moments, &system, seed)));
    assert!(200 < mutants.len(), "{}", mutants.len());
    assert!(mutants.iter().any(|mutant| mutant.scenario.rules.iter().any(|rule| rule.nth.is_some())));
}

#[test]
fn mutations_alone_find_a_bug_that_needs_faults() {
    let (_, found) = fuzz(&mut search(Some("read_unconfirmed"), true), 3_000);
    let (FuzzInput { scenario, seed }, report) = found.expect("the bug is found");
    assert!(matches!(report.violated(), Some(Property::Linearizability | Property::LeaseExclusivity)));
    assert_eq!(scenario.name, "fuzzed");
    assert_eq!(Simulator::default().simulate(&scenario, seed), report);
    assert_eq!(Simulator::default().simulate(&scenario.without_bugs(), seed).verdict, Verdict::Ok);
}

#[test]
fn a_bug_that_only_stops_progress_is_found() {
    let (_, found) = fuzz(&mut search(Some("strictly_newer_log"), true), 300);
    assert_eq!(found.expect("the bug is found").1.violated(), Some(Property::Liveness));
}

#[test]
fn correct_code_passes_and_the_same_random_numbers_give_the_same_inputs() {
    let mut mutating = search(None, false);
    (mutating.steps_of_new, mutating.steps_of_mutants) = (STEPS_UNTIL_HALF, STEPS_UNTIL_HALF);
    assert_eq!(fuzz(&mut mutating, 300).1, None);
    assert!(20 < mutating.parents.len(), "{}", mutating.parents.len());
    let (corpus, _) = fuzz(&mut search(None, true), 150);
    assert!(50 < corpus.len(), "{}", corpus.len());
    assert!(corpus.starts_with(&fuzz(&mut search(None, true), 40).0));
}

#[test]
fn each_mark_of_a_run_is_a_facet() {
    let (input, mut reached) = (FuzzInput { scenario: crate::in_tests::generate(3), seed: 3 }, Vec::new());
    let marks = search(None, false).run(&input, &mut |facet| reached.push(facet)).reached.marks;
    assert!(!marks.is_empty());
    assert!(marks.iter().all(|(name, count)| reached.contains(&facets::of_mark(name, *count))));
}

#[test]
fn no_input_is_longer_than_the_fuzzer_allows() {
    let mut search = search(None, false);
    assert_eq!(search.next_input(b"anything", 100, 1), None);
    for seed in 0..20 {
        assert!(search.next_input(b"anything", 1_000, seed).is_some_and(|bytes| bytes.len() <= 1_000));
    }
}

//! The study of what checkers gain from seeing inside a cluster.

use seaworthy_sim::bug_catalogue::find;
use seaworthy_sim::internal::VISIBILITIES;
use seaworthy_sim::internal::injected_bug_search::BugSearch;
use seaworthy_sim::internal::injected_bug_search::{Study, search_by_visibility};
use seaworthy_test_support::test_size::{part_or_whole, short_or_full};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

fn swarm(bug: &str) -> BugSearch {
    BugSearch::at_random(&Default::default(), find(bug).expect("it is in the catalogue"))
}

/// Searches that share their clean runs find what each would find alone.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn each_visibility_finds_in_the_same_run_what_it_finds_alone() {
    let never = AtomicBool::new(false);
    let mut later = [0; VISIBILITIES.len()];
    let bugs = ["votes_twice", "vote_not_persisted", "commit_regresses", "no_noop"];
    let count = short_or_full(2, 12);
    for (bug, seeds) in bugs
        .into_iter()
        .flat_map(|bug| [0..count, 40..40 + count].map(|seeds| (bug, seeds)))
        .step_by(part_or_whole(2, 1))
    {
        let search = swarm(bug);
        let together = search_by_visibility(&search, &seeds, &never, &|| Duration::ZERO);
        for (position, visibility) in VISIBILITIES.into_iter().enumerate() {
            let (result, _) = &together[position];
            let alone = search.run_with_visibility(visibility, 0, seeds.clone(), &never);
            assert_eq!(*result, alone, "{bug}, {seeds:?}, {visibility:?}");
            let widest = &together[0].0;
            later[position] += u64::from(widest.runs < result.runs);
        }
    }
    assert!(0 < later[1] && later[1] < later[2], "a narrower visibility should find bugs later: {later:?}");
}

/// An interrupted search does not show what it would have found.
#[test]
fn a_bug_with_an_interrupted_search_is_left_out() {
    let search = swarm("votes_twice");
    let results = |interrupted| {
        search_by_visibility(&search, &(3..4), &AtomicBool::new(interrupted), &|| Duration::ZERO)
    };
    let mut study = Study::new(&[3..4, 3..4]);
    study.add(search.bug(), &[results(false), results(true)]);
    assert_eq!(study.bugs, []);
    study.add(search.bug(), &[results(false), results(false)]);
    assert_eq!((study.bugs.len(), study.bugs[0].results.len()), (1, VISIBILITIES.len()));
}

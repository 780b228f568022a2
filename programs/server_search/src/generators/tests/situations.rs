//! Tests the generator that makes every move in every situation.

use super::short_runs::system_file;
use seaworthy_engine::scenarios::model::{Action, Distribution};
use seaworthy_search::generators::{Generator, SITUATIONS, WALK, WINDOWS};
use seaworthy_search::scenarios::surveyor::Surveyor;
use std::collections::BTreeSet;
use std::sync::Arc;

#[test]
fn the_seeds_go_through_every_pair_with_valid_scenarios() {
    for sizes in [&[3][..], &[2], &[5]] {
        let system = system_file(sizes);
        let mut pairs = BTreeSet::new();
        for scenario in (0..320).chain([u64::MAX]).map(|seed| SITUATIONS.scenario(seed, &system)) {
            assert_eq!(system.validate(&scenario), Ok(()), "{scenario}");
            let lost_disks = scenario.timeline.iter().filter(|event| matches!(event.action, Action::Wipe(_)));
            assert!(lost_disks.count() <= 1, "{scenario}");
            pairs.extend(scenario.waits().filter_map(|wait| Some((wait.situation, wait.next_move.clone()?))));
        }
        let table = Generator::situation_table(0, &system).unwrap();
        assert_eq!(pairs.len(), table.situations.len() * table.moves.len(), "{sizes:?}");
    }
}

#[test]
fn disks_are_as_fast_as_microseconds_and_as_slow_as_milliseconds() {
    let system = system_file(&[3]);
    let events = (0..40).flat_map(|seed| SITUATIONS.scenario(seed, &system).timeline);
    let syncs = BTreeSet::from_iter(events.filter_map(|event| match event.action {
        Action::SlowDisk { sync: Distribution::Uniform { max, .. }, .. } => Some(max.0 / 1_000),
        _ => None,
    }));
    assert!(syncs.first() < Some(&40) && Some(&5_000) < syncs.last(), "{syncs:?}");
}

#[test]
fn only_a_cluster_with_clients_gives_runs_to_situations() {
    let mut application = system_file(&[3]);
    application.declaration.has_clients = false;
    let shares = [system_file(&[3]), system_file(&[1]), application].map(|mut system| {
        // Only a system file has these shares, and it always comes with a surveyor.
        system.surveyor = Some(Arc::new(Surveyor::new(|_| unreachable!("the shares need no survey"))));
        [WALK, WINDOWS, SITUATIONS].map(|generator| generator.share(&system))
    });
    assert_eq!(shares, [[45, 20, 25], [45, 45, 0], [45, 45, 0]]);
}

use super::*;
use crate::base::fault::FaultKind;
use crate::engine::report::Verdict;
use crate::run::run;
use crate::scenario::SystemDescription;

const NAMES: [&str; 2] = [staged::NAME, storms::NAME];

/// Nothing has to be taken from them, or drawn again.
#[test]
fn each_pattern_is_valid_as_it_is_drawn() {
    let over_tcp =
        Capabilities { assumes_ordered_links: true, assumes_no_duplicates: true, ..Capabilities::FULL_RAFT };
    let fragile =
        &[FaultKind::Crash, FaultKind::Drop, FaultKind::Partition, FaultKind::SlowDisk, FaultKind::Clog];
    let large = Capabilities { min_voters: 6, unsupported_faults: fragile, ..Capabilities::BASIC };
    for capabilities in [Capabilities::FULL_RAFT, Capabilities::BASIC, over_tcp, large] {
        let system = SystemDescription { capabilities, ..SystemDescription::default() };
        for (name, seed) in NAMES.into_iter().flat_map(|name| (0..500).map(move |seed| (name, seed))) {
            let scenario = find(name).unwrap()(seed, &capabilities);
            assert_eq!(system.validate(&scenario), Ok(()), "{name} {seed} for {capabilities:?}");
            assert_eq!(system.adapt(scenario.clone(), seed), Some(scenario));
        }
    }
}

#[test]
fn leaders_change_and_clients_are_answered() {
    for name in NAMES {
        let reports = Vec::from_iter(
            (0..40).map(|seed| run(&find(name).unwrap()(seed, &Capabilities::FULL_RAFT), seed)),
        );
        assert!(
            reports.iter().all(|report| report.verdict == Verdict::Ok && 0 < report.operations.ok),
            "{name}"
        );
        assert!(20 <= reports.iter().filter(|report| 2 <= report.elections).count(), "{name}");
    }
}

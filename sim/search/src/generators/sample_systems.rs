//! Made-up systems of many kinds, on which the tests of all generators try them, including those for servers.

use super::FULL_RAFT;
use super::language::draw::Draw;
use crate::base::capabilities::{Capabilities, Feature, Shows};
use crate::base::design::{DeclaredDesign, Design};
use crate::base::fault::{FAULT_KINDS, FaultKind};
use crate::scenarios::SystemDescription;
use std::time::Duration;

pub(super) fn system_with(capabilities: Capabilities) -> SystemDescription {
    let mut system = FULL_RAFT.clone();
    system.declaration.capabilities = capabilities;
    system
}

/// Five typical systems, and 200 with random capabilities.
pub fn systems() -> impl Iterator<Item = SystemDescription> {
    let over_tcp =
        Capabilities { assumes_ordered_links: true, assumes_no_duplicates: true, ..Capabilities::FULL_RAFT };
    let fragile =
        &[FaultKind::Crash, FaultKind::Drop, FaultKind::Partition, FaultKind::SlowDisk, FaultKind::Clog];
    let large = Capabilities { min_voters: 6, unsupported_faults: fragile, ..Capabilities::BASIC };
    let without_rules = Capabilities { unsupported_faults: &[FaultKind::Rule], ..Capabilities::FULL_RAFT };
    let features = Capabilities::FULL_RAFT.features;
    let random = (0..200).map(Draw::seeded).map(|mut draw| Capabilities {
        shows: draw.any_of(&[Shows::Answers, Shows::AppliedEntries, Shows::RaftState]),
        assumes_ordered_links: draw.one_in(3),
        assumes_no_duplicates: draw.one_in(3),
        min_voters: draw.any_of(&[1, 1, 2, 2, 3, 3, 4, 5, 6, 8, 15]),
        features: Vec::from_iter(features.iter().copied().filter(|_| draw.one_in(2))).leak(),
        unsupported_faults: Vec::from_iter(FAULT_KINDS.iter().copied().filter(|_| draw.one_in(8))).leak(),
        ..Capabilities::BASIC
    });
    [Capabilities::FULL_RAFT, Capabilities::BASIC, over_tcp, large, without_rules]
        .into_iter()
        .chain(random)
        .map(system_with)
}

/// A random design. `quorums` says whether it may have others than majorities.
pub fn any_design(seed: u64, quorums: bool) -> Design {
    let mut draw = Draw::seeded(seed);
    let mut design = DeclaredDesign {
        campaigns_at_boot: draw.one_in(2),
        blocking_sync: draw.one_in(2),
        ..Default::default()
    };
    design.always_on.extend([Feature::PreVote, Feature::CheckQuorum].into_iter().filter(|_| draw.one_in(2)));
    let mut design = design.builder();
    if !draw.one_in(4) {
        let sizes: &[u64] = draw.any_of(&[
            &[2][..],
            &[3],
            &[4],
            &[7],
            &[1, 2],
            &[3, 5],
            &[3, 4],
            &[1, 3, 5, 7],
            &[2, 3, 4, 5],
        ]);
        design = design.cluster_sizes(sizes.iter().copied());
    }
    if draw.one_in(2) {
        let millis = draw.any_of(&[
            [1, 10, 20],
            [100, 1_000, 2_000],
            [50, 300, 450],
            [100, 350, 1_400],
            [5_000, 60_000, 120_000],
        ]);
        let [heartbeat, min, max] = millis.map(Duration::from_millis);
        design = design.timeouts(heartbeat, min, max);
    }
    if draw.one_in(2) {
        design = design.removal_is_final();
    }
    if quorums && draw.one_in(2) { design.quorums(3, 3, 1).quorums(4, 3, 2).quorums(5, 3, 4) } else { design }
}

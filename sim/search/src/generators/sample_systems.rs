//! Made-up systems of many kinds. The tests run every generator on them, including the generators for servers.

use super::FULL_RAFT;
use super::language::draw::Draw;
use super::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::declarations::capabilities::{Capabilities, Feature, Shows};
use seaworthy_engine::base::declarations::design::{DeclaredDesign, Design};
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use std::time::Duration;

// Random capabilities.
const ASSUME_ORDERED_LINKS: Odds = OneIn(3);
const ASSUME_NO_DUPLICATES: Odds = OneIn(3);
const HAVE_EACH_FEATURE: Odds = OneIn(2);
const LACK_EACH_FAULT: Odds = OneIn(8);

// Random designs.
const CAMPAIGN_AT_BOOT: Odds = OneIn(2);
const BLOCKING_SYNC: Odds = OneIn(2);
const FEATURE_IS_ALWAYS_ON: Odds = OneIn(2);
const FIXED_CLUSTER_SIZES: Odds = AllButOneIn(4);
const FIXED_TIMEOUTS: Odds = OneIn(2);
const REMOVAL_IS_FINAL: Odds = OneIn(2);
const FLEXIBLE_QUORUMS: Odds = OneIn(2);

pub(super) fn system_with(capabilities: Capabilities) -> SystemDescription {
    let mut system = FULL_RAFT.clone();
    system.declaration.capabilities = capabilities;
    system
}

/// Five typical systems, and 200 with random capabilities.
pub fn systems() -> impl Iterator<Item = SystemDescription> {
    let over_tcp =
        Capabilities { assumes_ordered_links: true, assumes_no_duplicates: true, ..Capabilities::FULL_RAFT };
    let many_faults =
        &[FaultKind::Crash, FaultKind::Drop, FaultKind::Partition, FaultKind::SlowDisk, FaultKind::Clog];
    let large_and_fragile =
        Capabilities { min_voters: 6, unsupported_faults: many_faults, ..Capabilities::BASIC };
    let without_rules = Capabilities { unsupported_faults: &[FaultKind::Rule], ..Capabilities::FULL_RAFT };
    let features = Capabilities::FULL_RAFT.features;
    let random = (0..200).map(Draw::seeded).map(|mut draw| Capabilities {
        shows: draw.any_of(&[Shows::Answers, Shows::AppliedEntries, Shows::RaftState]),
        assumes_ordered_links: draw.happens(ASSUME_ORDERED_LINKS),
        assumes_no_duplicates: draw.happens(ASSUME_NO_DUPLICATES),
        min_voters: draw.any_of(&[1, 1, 2, 2, 3, 3, 4, 5, 6, 8, 15]),
        features: Vec::from_iter(features.iter().copied().filter(|_| draw.happens(HAVE_EACH_FEATURE))).leak(),
        unsupported_faults: Vec::from_iter(
            FAULT_KINDS.iter().copied().filter(|_| draw.happens(LACK_EACH_FAULT)),
        )
        .leak(),
        ..Capabilities::BASIC
    });
    [Capabilities::FULL_RAFT, Capabilities::BASIC, over_tcp, large_and_fragile, without_rules]
        .into_iter()
        .chain(random)
        .map(system_with)
}

/// A random design. With `any_quorums`, its quorums may differ from majorities.
pub fn any_design(seed: u64, any_quorums: bool) -> Design {
    let mut draw = Draw::seeded(seed);
    let mut design = DeclaredDesign {
        campaigns_at_boot: draw.happens(CAMPAIGN_AT_BOOT),
        blocking_sync: draw.happens(BLOCKING_SYNC),
        ..Default::default()
    };
    design.always_on.extend(
        [Feature::PreVote, Feature::CheckQuorum].into_iter().filter(|_| draw.happens(FEATURE_IS_ALWAYS_ON)),
    );
    let mut design = design.builder();
    if draw.happens(FIXED_CLUSTER_SIZES) {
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
    if draw.happens(FIXED_TIMEOUTS) {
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
    if draw.happens(REMOVAL_IS_FINAL) {
        design = design.removal_is_final();
    }
    if any_quorums && draw.happens(FLEXIBLE_QUORUMS) {
        design.quorums(3, 3, 1).quorums(4, 3, 2).quorums(5, 3, 4)
    } else {
        design
    }
}

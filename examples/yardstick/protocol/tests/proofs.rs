//! Each mistake breaks a property, and the Raft is correct without the mistakes.

use seaworthy_sim::prelude::*;
use yardstick_raft::{Node, system};

/// The property that each mistake violates in its scenario.
const PROOFS: [(&str, Property); 34] = [
    ("mistake_01", Property::LeaderQuorum),
    ("mistake_02", Property::Linearizability),
    ("mistake_03", Property::SnapshotMatchesLog),
    ("mistake_04", Property::MembershipSafety),
    ("mistake_05", Property::Linearizability),
    ("mistake_06", Property::MembershipSafety),
    ("mistake_07", Property::Durability),
    ("mistake_08", Property::Linearizability),
    ("mistake_09", Property::LeaderCompleteness),
    ("mistake_10", Property::SnapshotMatchesLog),
    ("mistake_11", Property::Linearizability),
    ("mistake_12", Property::NoPanic),
    ("mistake_13", Property::Availability),
    ("mistake_14", Property::Liveness),
    ("mistake_15", Property::Monotonicity),
    ("mistake_16", Property::StateMachineSafety),
    ("mistake_17", Property::SnapshotMatchesLog),
    ("mistake_18", Property::ELECTION_PROGRESS),
    ("mistake_19", Property::ELECTION_PROGRESS),
    ("mistake_20", Property::MembershipSafety),
    ("mistake_21", Property::PersistBeforeSend),
    ("mistake_22", Property::LeaderCompleteness),
    ("mistake_23", Property::NoPanic),
    ("mistake_24", Property::PersistBeforeSend),
    ("mistake_25", Property::Liveness),
    ("mistake_26", Property::MatchSoundness),
    ("mistake_27", Property::Linearizability),
    ("mistake_28", Property::Availability),
    ("mistake_29", Property::Linearizability),
    ("mistake_30", Property::NoPanic),
    ("mistake_31", Property::ELECTION_PROGRESS),
    ("mistake_32", Property::MembershipSafety),
    ("mistake_33", Property::Linearizability),
    ("mistake_34", Property::NoPanic),
];

fn scenario(mistake: &str) -> Sweep<Node> {
    Sweep::file(format!("{}/scenarios/{mistake}.json", env!("CARGO_MANIFEST_DIR")))
        .system(system())
        .seeds(0..3)
}

#[test]
fn each_scenario_fails_with_its_mistake() {
    for (mistake, property) in PROOFS {
        scenario(mistake).inject(mistake).assert_violates(property);
    }
}

#[test]
fn each_scenario_passes_without_its_mistake() {
    for (mistake, _) in PROOFS {
        scenario(mistake).assert_holds();
    }
}

#[test]
fn random_scenarios_pass_without_a_mistake() {
    Sweep::random().system(system()).seeds(0..5).assert_holds();
}

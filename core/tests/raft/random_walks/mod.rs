//! Random walks: a cluster under message loss, duplication, reordering, slow disks and crashes. The safety properties must
//! hold after each step (Raft Figure 3).

mod random_walk;

use crate::cluster::Tally;
use random_walk::Walk;
use seaworthy_core::injected_bug::{Bug, Bugs, InjectedBugs, NoBugs};
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The number of walks.
const WALKS: u64 = 3000;

/// Runs one walk. Returns the number of committed entries and the counts of rare events; `None` if a check failed.
fn walk(number: u64, bugs: impl Bugs) -> Option<(usize, Tally)> {
    catch_unwind(AssertUnwindSafe(|| Walk::new(number, bugs, false).finish())).ok()
}

/// `SEAWORTHY_WALK=17` runs only that walk and prints all events.
#[test]
fn random_walks_break_no_property_of_figure_3() {
    if let Some(number) = std::env::var_os("SEAWORTHY_WALK") {
        let number = number.to_string_lossy().parse().expect("`SEAWORTHY_WALK` is the number of a walk");
        Walk::new(number, NoBugs, true).finish();
        return;
    }
    let mut committed = 0;
    let mut tally = Tally::new();
    let walks = short_or_full(WALKS / 10, WALKS);
    for number in 0..walks {
        let (count, rare) = walk(number, NoBugs).unwrap_or_else(|| {
            panic!("to reproduce: SEAWORTHY_WALK={number} cargo test -p seaworthy-core --test raft figure_3")
        });
        committed += count;
        rare.into_iter().for_each(|(rare, count)| *tally.entry(rare).or_default() += count);
    }
    assert!(
        walks as usize * 5 < committed,
        "only {committed} entries committed: the walks have too many faults"
    );
    for rare in [
        "joint configuration",
        "received snapshot",
        "lost state",
        "transfer",
        "ReadIndexReply",
        "not caught up",
    ] {
        let count = tally.get(rare).copied().unwrap_or_default();
        assert!(walks as usize / 10 < count, "{rare}: only {count} times, which is not enough to test it");
    }
}

/// The walks find injected bugs. Bugs that need longer runs are left to the scripts and to the simulator.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn random_walks_find_injected_bugs() {
    let bugs = [
        Bug::VoteNotPersisted,
        Bug::VoteReplyNotGated,
        Bug::CampaignNotGated,
        Bug::VoteForgottenAtStepDown,
        Bug::NoUpToDateCheck,
        Bug::ElectedTwice,
        Bug::VoteForgottenAtRestart,
        Bug::HalfIsQuorum,
        Bug::AckNotGated,
        Bug::TruncatesAlways,
        Bug::NoPrevTermCheck,
        Bug::MatchRegresses,
        Bug::CommitRegresses,
        Bug::NoBacktracking,
        Bug::NoNoop,
        Bug::StrictlyNewerLog,
        Bug::ReadUnconfirmed,
        Bug::ReadBeforeOwnCommit,
        Bug::LeaseOutlastsGrant,
        Bug::OnlyNewMajority,
        Bug::MajorityOfUnion,
        Bug::LearnersCounted,
        Bug::ChangeBeforeOwnCommit,
        Bug::ChangeBeforeLastCommitted,
        Bug::NoJointPhase,
        Bug::LeavesJointEarly,
        Bug::MembershipNotRolledBack,
        Bug::RemovedCannotCampaign,
        Bug::LearnerRefusesToVote,
        Bug::SnapshotWithOldMembership,
        Bug::InstallsStaleSnapshot,
        Bug::ChunkOffsetIgnored,
        Bug::WipedNodeAccepted,
    ];
    for bug in bugs.into_iter().step_by(plain_or_gate(3, 1)) {
        let found = (0..WALKS).find(|number| walk(*number, InjectedBugs::new([bug])).is_none());
        assert!(found.is_some(), "none of {WALKS} walks finds {bug:?}");
    }
}

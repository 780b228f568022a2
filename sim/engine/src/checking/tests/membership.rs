//! Membership changes, and which nodes count for votes and commits during a change.

use super::scripted_cluster::ScriptedCluster;
use crate::base::property::Property::*;
use crate::checking::Observation;
use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::types::NodeId;

pub(super) fn voters<const N: usize>(numbers: [u64; N]) -> Membership {
    Membership::new(numbers.map(NodeId::new))
}

pub(super) fn joint<const N: usize, const M: usize>(incoming: [u64; N], outgoing: [u64; M]) -> Membership {
    let majority = |nodes: &[u64]| Majority::new(nodes.iter().copied().map(NodeId::new));
    let voters = JointMajority { incoming: majority(&incoming), outgoing: majority(&outgoing) };
    Membership { voters, auto_leave: true, ..Membership::default() }
}

/// n1 is leader of n2 and n3 in term 1 and has committed its first entry. `spares` more nodes are running, and belong
/// to no cluster yet.
fn settled(spares: u64) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::with_spares(3, spares);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.commit(1, 1);
    cluster
}

#[test]
fn a_change_goes_through_a_joint_configuration_that_is_committed_before_it_is_left() {
    let mut cluster = settled(2);
    cluster.take_snapshot(1);
    cluster.sync(1);
    cluster.reconfigure(1, &joint([3, 4, 5], [1, 2, 3]));
    cluster.sync(1);
    for node in [4, 5] {
        cluster.install(1, node);
    }
    for node in [2, 3, 4, 5] {
        cluster.catch_up(1, node);
    }
    cluster.node(1).commit = 2;
    cluster.reconfigure(1, &voters([3, 4, 5]));
    cluster.sync(1);
    for node in [3, 4] {
        cluster.catch_up(1, node);
    }
    // n1 has no vote any more, and stays leader until that is committed.
    cluster.node(1).commit = 3;
    cluster.node(1).role = seaworthy_core::role::Role::Follower;
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.elect(3, &[4]);
    cluster.assert_no_violation();
}

#[test]
fn a_joint_configuration_is_not_left_before_it_is_committed() {
    let mut cluster = settled(0);
    cluster.reconfigure(1, &joint([1, 2], [1, 2, 3]));
    cluster.reconfigure(1, &voters([1, 2]));
    cluster.assert_violation(
        MembershipSafety,
        "n1@1 appended a configuration at index 3, but the joint configuration before it, at index 2, was not",
    );
}

#[test]
fn one_change_is_committed_before_the_next() {
    let mut cluster = settled(2);
    cluster.reconfigure(1, &voters([1, 2, 3, 4]));
    cluster.reconfigure(1, &voters([1, 2, 3, 4, 5]));
    cluster
        .assert_violation(MembershipSafety, "but the configuration before it, at index 2, was not committed");
}

#[test]
fn a_leader_changes_the_configuration_only_after_a_commit_in_its_own_term() {
    let mut cluster = settled(1);
    cluster.elect(2, &[3]);
    cluster.commit(2, 1);
    cluster.reconfigure(2, &voters([1, 2, 3, 4]));
    cluster.assert_violation(
        MembershipSafety,
        "n2@2 appended a configuration at index 3, but has not committed an entry of its own term",
    );
}

#[test]
fn quorums_of_adjacent_configurations_overlap() {
    let mut cluster = settled(1);
    cluster.reconfigure(1, &voters([1, 2, 3, 4]));
    cluster.assert_no_violation();
    let mut cluster = settled(2);
    cluster.reconfigure(1, &voters([3, 4, 5]));
    cluster.assert_violation(
        MembershipSafety,
        "n1@1 changed from voters n1, n2, n3 to voters n3, n4, n5 at index 2",
    );
}

#[test]
fn an_invalid_configuration_is_found() {
    let mut cluster = settled(0);
    cluster.reconfigure(1, &Membership { learners: vec![NodeId::new(3)], ..voters([1, 2, 3]) });
    cluster.assert_violation(
        MembershipSafety,
        "n1@1 appended an invalid configuration at index 2: n3 is a learner and has a vote",
    );
}

#[test]
fn a_configuration_is_in_force_as_soon_as_it_is_appended() {
    let mut cluster = settled(1);
    cluster.node(1).wrong_membership = Some(voters([1, 2, 3]));
    cluster.reconfigure(1, &voters([1, 2, 3, 4]));
    cluster.assert_violation(
        MembershipSafety,
        "n1@1 uses voters n1, n2, n3, but the last configuration in its log, at index 2, is voters n1, n2, n3, n4",
    );
}

#[test]
fn a_configuration_is_rolled_back_with_its_entry() {
    for rolled_back in [true, false] {
        let mut cluster = settled(1);
        cluster.reconfigure(1, &voters([1, 2, 3, 4]));
        cluster.elect(2, &[3]);
        if !rolled_back {
            cluster.node(1).wrong_membership = Some(voters([1, 2, 3, 4]));
        }
        cluster.replicate(2, 1, 2);
        if rolled_back {
            cluster.assert_no_violation();
        } else {
            cluster.assert_violation(MembershipSafety, "n1@2 uses voters n1, n2, n3, n4");
        }
    }
}

#[test]
fn after_a_crash_the_last_configuration_on_disk_is_in_force() {
    let mut cluster = settled(1);
    cluster.reconfigure(1, &voters([1, 2, 3, 4]));
    cluster.crash(1, 1);
    cluster.boot(1);
    cluster.assert_no_violation();
    cluster.node(1).wrong_membership = Some(voters([1, 2, 3]));
    cluster.step(1);
    cluster.assert_violation(
        MembershipSafety,
        "n1@1 uses voters n1, n2, n3, but the last configuration in its log",
    );

    let mut cluster = settled(1);
    cluster.reconfigure(1, &voters([1, 2, 3, 4]));
    cluster.crash(1, 0);
    cluster.node(1).wrong_membership = Some(voters([1, 2, 3, 4]));
    cluster.boot(1);
    cluster.assert_violation(
        MembershipSafety,
        "n1@1 uses voters n1, n2, n3, n4, but the last configuration in its log",
    );
}

#[test]
fn a_leader_that_removed_itself_steps_down_when_that_is_committed() {
    let mut cluster = settled(0);
    cluster.reconfigure(1, &voters([2, 3]));
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.assert_no_violation();
    cluster.commit(1, 2);
    cluster.assert_violation(
        MembershipSafety,
        "n1@1 is still leader, but has committed a configuration at index 2 in which it has no vote",
    );
}

#[test]
fn a_leader_that_removed_itself_may_lead_until_it_has_applied_that() {
    let mut cluster = settled(0);
    cluster.reconfigure(1, &voters([2, 3]));
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.node(1).commit = 2;
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.commit(1, 2);
    cluster.assert_violation(MembershipSafety, "n1@1 is still leader");
}

#[test]
fn a_repeated_configuration_hides_no_change_of_the_same_step() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.reconfigure(1, &voters([1, 2, 3]));
    cluster.assert_no_violation();
    cluster.configure_next_entry(&voters([1, 2]));
    cluster.append_new(1);
    cluster.reconfigure(1, &voters([1, 2]));
    cluster.assert_violation(MembershipSafety, "appended a configuration at index 4");
}

#[test]
fn the_old_quorum_may_commit_the_entries_before_a_change_but_not_the_change() {
    let mut cluster = settled(1);
    cluster.propose(1);
    cluster.reconfigure(1, &voters([1, 2, 3, 4]));
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 2);
    cluster.crash(3, 0);
    cluster.boot(3);
    cluster.assert_no_violation();
    cluster.commit(1, 3);
    cluster.assert_violation(CommitJustified, "(n1, n2) are not a quorum of n1, n2, n3, n4");
}

#[test]
fn a_single_voter_may_commit_the_addition_of_a_second_one_but_nothing_after_it() {
    let mut cluster = ScriptedCluster::with_spares(1, 1);
    cluster.elect(1, &[]);
    cluster.sync(1);
    cluster.commit(1, 1);
    cluster.reconfigure(1, &voters([1, 2]));
    cluster.propose(1);
    cluster.sync(1);
    cluster.commit(1, 2);
    cluster.assert_no_violation();
    cluster.commit(1, 3);
    cluster.assert_violation(CommitJustified, "(n1) are not a quorum of n1, n2");
}

#[test]
fn a_follower_may_keep_its_configuration_until_it_has_loaded_a_snapshot() {
    let mut cluster = settled(0);
    cluster.reconfigure(1, &Membership { learners: vec![NodeId::new(3)], ..voters([1, 2]) });
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 2);
    cluster.take_snapshot(1);
    cluster.sync(1);
    let snapshot = cluster.node(1).snapshot.clone().unwrap();
    cluster.node(3).wrong_membership = Some(voters([1, 2, 3]));
    cluster.store_snapshot(1, 3, snapshot);
    cluster.step(3);
    cluster.assert_no_violation();
    cluster.load_snapshot(3);
    cluster.step(3);
    cluster.assert_violation(MembershipSafety, "n3@1 uses voters n1, n2, n3");
}

/// The joint configuration is at index 2. Entry 3 is only on a quorum of the next configuration.
#[test]
fn one_step_may_commit_a_joint_configuration_leave_it_and_commit_by_the_new_quorum() {
    let found = |has_joint_quorum: bool| {
        let mut cluster = ScriptedCluster::new(4);
        cluster.elect(1, &[2, 3]);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.catch_up(1, 3);
        cluster.commit(1, 1);
        cluster.reconfigure(1, &joint([1, 2, 3], [1, 2, 3, 4]));
        if has_joint_quorum {
            cluster.catch_up(1, 3);
        }
        cluster.propose(1);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.node(1).commit = 3;
        cluster.reconfigure(1, &voters([1, 2, 3]));
        cluster.crash(1, 0);
        cluster.boot(1);
        cluster.found().map(|found| found.property)
    };
    assert_eq!([true, false].map(found), [None, Some(CommitJustified)]);
}

#[test]
fn a_configuration_counts_in_the_step_that_appends_it_if_the_change_was_allowed_before() {
    let changes_and_commits = |has_own_commit: bool, is_changing: bool, next: Membership| {
        let mut cluster = ScriptedCluster::new(4);
        cluster.elect(1, &[2, 3]);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.catch_up(1, 3);
        cluster.commit(1, has_own_commit.into());
        if is_changing {
            cluster.reconfigure(1, &joint([1, 2, 3], [1, 2, 3, 4]));
        } else {
            cluster.propose(1);
        }
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.node(1).commit = 2;
        cluster.reconfigure(1, &next);
        cluster.crash(1, 0);
        cluster.boot(1);
        cluster.found().map(|found| found.property)
    };
    assert_eq!(changes_and_commits(true, false, voters([1, 2, 3])), None);
    assert_eq!(changes_and_commits(true, false, voters([1, 3, 4])), Some(CommitJustified));
    assert_eq!(changes_and_commits(false, false, voters([1, 2, 3])), Some(CommitJustified));
    assert_eq!(changes_and_commits(true, true, voters([1, 2, 3])), Some(CommitJustified));
}

#[test]
fn a_new_leader_may_leave_a_joint_configuration_and_commit_by_the_final_one_in_one_step() {
    let mut cluster = ScriptedCluster::new(5).led_by_n1(5);
    cluster.reconfigure(1, &joint([1, 2, 3], [1, 2, 3, 4, 5]));
    cluster.sync(1);
    (2..=5).for_each(|follower| cluster.catch_up(1, follower));
    (1..=2).for_each(|node| cluster.commit(node, 2));
    cluster.elect(2, &[3, 4]);
    cluster.sync(2);
    cluster.catch_up(2, 3);
    cluster.node(2).commit = 3;
    cluster.reconfigure(2, &voters([1, 2, 3]));
    cluster.assert_no_violation();
}

#[test]
fn an_election_at_the_start_is_judged_by_the_configuration_on_disk() {
    for (on_disk, lost, expected) in [(1, voters([1, 2]), None), (2, voters([1]), Some(LeaderQuorum))] {
        let mut cluster = ScriptedCluster::with_spares(on_disk, 1);
        cluster.elect(1, &Vec::from_iter(2..=on_disk));
        cluster.sync(1);
        (2..=on_disk).for_each(|follower| cluster.catch_up(1, follower));
        cluster.commit(1, 1);
        cluster.reconfigure(1, &lost);
        cluster.crash(1, 0);
        cluster.assert_no_violation();
        cluster.boot_as_leader(1);
        assert_eq!(cluster.found().map(|found| found.property), expected, "{:?}", cluster.found());
    }
}

#[test]
fn learners_do_not_count_towards_a_commit() {
    let mut cluster = settled(2);
    cluster.take_snapshot(1);
    cluster.sync(1);
    let learners = [4, 5].map(NodeId::new).to_vec();
    cluster.reconfigure(1, &Membership { learners, ..voters([1, 2, 3]) });
    cluster.sync(1);
    for node in [4, 5] {
        cluster.install(1, node);
        cluster.catch_up(1, node);
    }
    cluster.commit(1, 2);
    cluster.assert_violation(
        CommitJustified,
        "the nodes that have it on disk (n1) are not a quorum of n1, n2, n3",
    );
}

#[test]
fn a_candidate_needs_both_majorities_of_a_joint_configuration() {
    for (supporters, enough) in [(&[4, 3][..], false), (&[4, 2, 3], true)] {
        let mut cluster = settled(2);
        cluster.take_snapshot(1);
        cluster.sync(1);
        cluster.reconfigure(1, &joint([1, 4, 5], [1, 2, 3]));
        cluster.sync(1);
        for node in [4, 5] {
            cluster.install(1, node);
        }
        for node in [2, 3, 4, 5] {
            cluster.catch_up(1, node);
        }
        cluster.elect(5, supporters);
        if enough {
            cluster.assert_no_violation();
        } else {
            cluster.assert_violation(
                LeaderQuorum,
                "n5@2 became leader, but the nodes that voted for it (n3, n4, n5) are not a quorum of",
            );
        }
    }
}

#[test]
fn a_follower_that_was_removed_and_added_again_starts_with_a_new_match_index() {
    let mut cluster = settled(0);
    cluster.propose(1);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    let mut dropped = cluster.view(1);
    dropped.followers.retain(|follower| follower.node != NodeId::new(3));
    cluster.observe(&Observation::Stepped { at: cluster.now, view: &dropped });
    cluster.node(1).matched[2] = 1;
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.receive_ack(1, 2, 1);
    cluster.assert_violation(Monotonicity, "the match index of n1@1 for n2 went back from 2 to 1");
}

#[test]
fn only_running_members_need_to_be_caught_up() {
    let mut cluster = settled(1);
    for node in [2, 3] {
        cluster.commit(node, 1);
    }
    assert!(cluster.checkers.has_converged(), "n4 belongs to no cluster yet");
    cluster.reconfigure(1, &voters([1, 2]));
    cluster.sync(1);
    cluster.catch_up(1, 2);
    for node in [1, 2] {
        cluster.commit(node, 2);
    }
    cluster.adopt(3, 9, None);
    assert_eq!(
        cluster.checkers.missing_for_convergence(),
        None,
        "n3 was removed, so its state does not matter"
    );
    cluster.assert_no_violation();
    let mut cluster = settled(1);
    for node in [2, 3] {
        cluster.commit(node, 1);
    }
    cluster.reconfigure(1, &Membership { learners: vec![NodeId::new(4)], ..voters([1, 2, 3]) });
    cluster.sync(1);
    for node in [2, 3] {
        cluster.catch_up(1, node);
    }
    for node in [1, 2, 3] {
        cluster.commit(node, 2);
    }
    let missing = cluster.checkers.missing_for_convergence().expect("a learner is a member");
    assert!(missing.starts_with("the log of n4@0 ends at 0@0"), "{missing}");
}

//! Nodes that lose their whole disk.

use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::Promise;
use crate::base::property::Property::*;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{LogIndex, NodeId};

fn voters<const N: usize>(numbers: [u64; N]) -> Membership {
    Membership::new(numbers.map(NodeId::new))
}

/// n1 is leader of n2 and n3. It has committed two entries, which n2 has too, and has a snapshot of them.
fn two_committed() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.propose(1);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 2);
    cluster.take_snapshot(1);
    cluster.sync(1);
    cluster
}

#[test]
fn votes_and_acknowledgements_from_before_a_lost_disk_still_count() {
    // An acknowledgement arrives and is counted for a commit after the disk was lost.
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.replicate(1, 2, 1);
    cluster.sync(2);
    cluster.send_ack(2, 1, 1);
    cluster.wipe(2);
    cluster.receive_ack(1, 2, 1);
    cluster.commit(1, 1);
    cluster.assert_no_violation();
    // An acknowledgement arrives whose entry had been replaced before the disk was lost.
    let mut cluster = ScriptedCluster::new(5);
    cluster.elect(1, &[2, 3]);
    cluster.sync(1);
    cluster.replicate(1, 4, 1);
    cluster.sync(4);
    cluster.send_ack(4, 1, 1);
    cluster.elect(2, &[3, 5]);
    cluster.catch_up(2, 4);
    cluster.wipe(4);
    cluster.receive_ack(1, 4, 1);
    cluster.assert_no_violation();
    // A vote arrives after the disk was lost.
    let mut cluster = ScriptedCluster::new(3);
    cluster.campaign(1);
    cluster.sync(1);
    cluster.request_votes(1);
    cluster.adopt(2, 1, Some(1));
    cluster.sync(2);
    cluster.send_vote(2, 1);
    cluster.wipe(2);
    cluster.lead(1);
    cluster.assert_no_violation();
}

#[test]
fn a_lost_disk_does_not_justify_a_match_index_that_it_never_reached() {
    let mut cluster = two_committed();
    cluster.propose(1);
    cluster.sync(1);
    cluster.wipe(2);
    cluster.receive_ack(1, 2, 3);
    cluster.assert_violation(
        MatchSoundness,
        "n1@1 believes that n2 has 3@1, but the log on the disk of n2 ends at 0@0",
    );
}

#[test]
fn a_voter_without_its_disk_neither_acknowledges_nor_votes() {
    let mut cluster = two_committed();
    cluster.wipe(2);
    cluster.install(1, 2);
    cluster.sync(2);
    cluster.assert_no_violation();
    cluster.send_ack(2, 1, 2);
    cluster.assert_violation(
        Durability,
        "n2@1 lost its disk and so its earlier votes and acknowledgements, \
         but still takes part as a voter of the configuration of n1",
    );

    let mut cluster = two_committed();
    cluster.wipe(2);
    cluster.campaign(3);
    cluster.sync(3);
    cluster.adopt(2, 2, Some(3));
    cluster.sync(2);
    cluster.release(2, 3, 2, Promise::Vote);
    cluster.assert_violation(Durability, "but still takes part as a voter of the configuration of n3");

    let mut cluster = two_committed();
    cluster.wipe(2);
    cluster.install(1, 2);
    cluster.campaign(2);
    cluster.sync(2);
    cluster.request_votes(2);
    cluster.assert_violation(Durability, "but still takes part as a voter of the configuration of n2");
}

#[test]
fn a_lost_disk_does_not_count_for_entries_that_it_never_held() {
    let mut cluster = two_committed();
    cluster.propose(1);
    cluster.sync(1);
    cluster.wipe(2);
    cluster.commit(1, 3);
    cluster.assert_violation(
        CommitJustified,
        "n1@1 committed 3@1, but the nodes that have it on disk (n1) are not a quorum of n1, n2, n3",
    );
}

#[test]
fn a_lost_disk_does_not_excuse_lost_entries_on_another_disk() {
    let mut cluster = two_committed();
    cluster.wipe(3);
    cluster.assert_no_violation();
    cluster.append(
        2,
        &[crate::base::observation::EntryFact {
            id: seaworthy_core::types::EntryId::new(1, 2),
            payload: 0,
            bytes: 0,
        }],
    );
    cluster.sync(2);
    cluster.assert_violation(
        Durability,
        "the disk of n2 lost 2@1, which was committed, and the nodes that still have it on disk (n1) are not a quorum",
    );
}

#[test]
fn a_node_that_was_removed_and_joins_again_as_a_learner_may_vote_again() {
    let mut cluster = two_committed();
    cluster.wipe(3);
    for (round, next) in
        [voters([1, 2]), Membership { learners: vec![NodeId::new(3)], ..voters([1, 2]) }, voters([1, 2, 3])]
            .iter()
            .enumerate()
    {
        cluster.reconfigure(1, next);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.commit(1, 3 + round as u64);
        if round == 1 {
            cluster.install(1, 3);
            cluster.catch_up(1, 3);
        }
    }
    cluster.catch_up(1, 3);
    cluster.crash(2, 0);
    cluster.elect(3, &[1]);
    cluster.assert_no_violation();
    assert_eq!(cluster.last(3).index, LogIndex(6));
}

#[test]
fn a_blank_start_after_a_lost_disk_is_no_violation() {
    let mut cluster = two_committed();
    cluster.propose(1);
    cluster.replicate(1, 2, 3);
    cluster.wipe(2);
    cluster.assert_no_violation();
    cluster.crash(2, 0);
    cluster.boot(2);
    cluster.assert_no_violation();
}

#[test]
fn only_a_follower_that_has_lost_its_disk_may_be_given_up() {
    let mut cluster = two_committed();
    cluster.node(1).given_up = Some(2);
    cluster.wipe(2);
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.node(1).given_up = Some(3);
    cluster.step(1);
    cluster.assert_violation(LostDisks, "n1@1 gave up on n3");
}

//! Leader Append-Only, Log Matching, State Machine Safety of commit indices, the commit rule, durability, and match
//! indices.

use super::scripted_cluster::ScriptedCluster;
use crate::base::excuse::Excuse;
use crate::base::observation::EntryFact;
use crate::base::property::Property::*;
use crate::checking::Observation;
use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::types::{EntryId, NodeId, SessionId};

fn entry(term: u64, index: u64, payload: u64) -> EntryFact {
    EntryFact { id: EntryId::new(term, index), payload, bytes: 0 }
}

/// n1 is leader of term 2 with the log 1@2, which n2 has too. n3 has the log 1@1, from before the run.
fn divergent() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::starting_from(&[(1, &[]), (1, &[]), (1, &[1])]);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster
}

#[test]
fn a_leader_never_overwrites_its_log() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.propose(1);
    cluster.append(1, &[entry(1, 1, 77)]);
    cluster.step(1);
    cluster.assert_violation(
        LeaderAppendOnly,
        "n1@1 is leader, but overwrote or deleted entries in its log: it ended at 2@1 before this step",
    );
}

#[test]
fn a_leader_may_rewrite_equal_entries_and_a_former_leader_may_lose_entries() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    let log = cluster.node(1).log.clone();
    cluster.append(1, &log);
    cluster.step(1);
    cluster.elect(2, &[3]);
    cluster.replicate(2, 1, 1);
    cluster.assert_no_violation();
}

#[test]
fn equal_entries_after_different_ones_are_found() {
    let mut cluster = divergent();
    cluster.propose(1);
    let tail = cluster.node(1).log[1];
    cluster.adopt(3, 2, None);
    cluster.append(3, &[tail]);
    cluster.step(3);
    cluster.assert_violation(
        LogMatching,
        "n3 has 2@2 in its log, but n1 had 2@2 with other content, or after other entries",
    );
}

#[test]
fn initial_logs_must_match_each_other_but_need_no_leader() {
    ScriptedCluster::starting_from(&[(4, &[1, 1, 4]), (4, &[1, 1, 2, 2]), (4, &[1])]).assert_no_violation();
    ScriptedCluster::starting_from(&[(2, &[1, 2]), (2, &[2, 2])])
        .assert_violation(LogMatching, "n2 has 2@2 in its log, but n1 had");
}

#[test]
fn a_run_may_start_from_the_logs_of_figure_7() {
    let mut cluster = ScriptedCluster::starting_from(&[
        (7, &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6]),
        (7, &[1, 1, 1, 4, 4, 5, 5, 6, 6]),
        (7, &[1, 1, 1, 4]),
        (7, &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6]),
        (7, &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7]),
        (7, &[1, 1, 1, 4, 4, 4, 4]),
        (7, &[1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3]),
    ]);
    cluster.elect(1, &[2, 3, 6, 7]);
    cluster.sync(1);
    for follower in [2, 3, 6] {
        cluster.catch_up(1, follower);
    }
    cluster.commit(1, 11);
    for follower in [4, 5, 7] {
        cluster.catch_up(1, follower);
        cluster.commit(follower, 11);
    }
    cluster.assert_no_violation();
}

#[test]
fn an_initial_log_without_committed_entries_is_found_when_its_node_is_elected() {
    let mut cluster = ScriptedCluster::starting_from(&[(1, &[1]), (1, &[1]), (9, &[9])]);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 2);
    cluster.assert_no_violation();
    cluster.elect(3, &[2]);
    cluster.assert_violation(LeaderCompleteness, "n3@10 became leader without 1@1, which n1@2 had committed");
}

#[test]
fn only_a_leader_creates_entries() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.adopt(3, 1, None);
    cluster.append(3, &[entry(1, 1, 99)]);
    cluster.step(3);
    cluster.assert_violation(LogMatching, "n3 has 1@1 in its log, but n1 had 1@1 with other content");
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.adopt(3, 1, None);
    cluster.append(3, &[entry(0, 1, 99)]);
    cluster.step(3);
    cluster.assert_violation(
        LogMatching,
        "n3 created 1@0, which was in no other log, but is not leader of term 0",
    );
}

#[test]
fn terms_in_a_log_never_decrease_and_never_exceed_the_term_of_its_node() {
    let mut cluster = divergent();
    cluster.adopt(3, 2, None);
    cluster.append(3, &[entry(0, 2, 0)]);
    cluster.step(3);
    cluster.assert_violation(LogMatching, "n3 has 2@0 in its log, but the entry before it is from term 1");
    let mut cluster = divergent();
    let log = cluster.node(1).log.clone();
    cluster.append(3, &log);
    cluster.step(3);
    cluster.assert_violation(LogMatching, "n3@1 has 1@2 in its log, an entry of a later term than its own");
}

#[test]
fn a_gap_in_a_log_is_found() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.append(1, &[entry(1, 3, 0)]);
    cluster.assert_violation(LogMatching, "n1 appended 3@1 to a log that ends at 0@0");
}

#[test]
fn a_follower_commits_the_same_entries_as_the_leader() {
    let mut cluster = divergent();
    cluster.commit(1, 1);
    cluster.adopt(3, 2, None);
    cluster.node(3).commit = 1;
    cluster.step(3);
    cluster.assert_violation(StateMachineSafety, "n3@2 committed 1@1, but n1@2 committed 1@2");
    let mut cluster = divergent();
    cluster.commit(1, 1);
    cluster.commit(2, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_follower_commits_no_entry_before_the_leader() {
    let mut cluster = divergent();
    cluster.node(2).commit = 1;
    cluster.step(2);
    cluster
        .assert_violation(StateMachineSafety, "n2@2 is not leader, but committed 1@2 before any leader did");
}

#[test]
fn committed_entries_are_not_replaced() {
    let mut cluster = divergent();
    cluster.commit(1, 1);
    cluster.commit(2, 1);
    cluster.append(2, &[entry(1, 1, 0)]);
    cluster.step(2);
    cluster.assert_violation(StateMachineSafety, "n2@2 committed 1@1, but n1@2 committed 1@2");
}

#[test]
fn a_commit_needs_a_quorum_of_disks() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.replicate(1, 2, 1);
    cluster.sync(1);
    cluster.node(1).commit = 1;
    cluster.step(1);
    cluster.assert_violation(
        CommitJustified,
        "n1@1 committed 1@1, but the nodes that have it on disk (n1) are not a quorum of n1, n2, n3",
    );
}

#[test]
fn a_leader_counts_its_own_log_only_when_it_is_durable() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.catch_up(1, 2);
    cluster.node(1).commit = 1;
    cluster.step(1);
    cluster.assert_violation(CommitJustified, "the nodes that have it on disk (n2) are not a quorum");
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.crash(3, 0);
    cluster.commit(1, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_commit_in_a_joint_configuration_needs_both_majorities_even_while_leaving_it() {
    let majority = |nodes: [u64; 3]| Majority::new(nodes.map(NodeId::new));
    let voters = JointMajority { incoming: majority([1, 2, 3]), outgoing: majority([3, 4, 5]) };
    let joint = Membership { voters, ..Membership::default() };
    let left = Membership::new([1, 2, 3].map(NodeId::new));
    for (others, enough) in [(&[2, 4][..], false), (&[3, 4], true), (&[2, 4, 5], true)] {
        let mut cluster = ScriptedCluster::new(5);
        cluster.elect(1, &[2, 3]);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.catch_up(1, 3);
        cluster.commit(1, 1);
        cluster.reconfigure(1, &joint);
        cluster.sync(1);
        for follower in others {
            cluster.catch_up(1, *follower);
        }
        cluster.node(1).commit = 2;
        cluster.reconfigure(1, &left);
        if enough {
            cluster.assert_no_violation();
        } else {
            cluster.assert_violation(
                CommitJustified,
                "the nodes that have it on disk (n1, n2, n4) are not a quorum of n1, n2, n3 & n3, n4, n5",
            );
        }
    }
}

/// Raft Figure 8: an entry of term 2 is on a majority of disks, and n1 is leader again, in term 4.
fn figure_8() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(5);
    cluster.adopt(1, 1, None);
    cluster.elect(1, &[2, 3]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.adopt(5, 2, None);
    cluster.elect(5, &[3, 4]);
    cluster.sync(5);
    cluster.adopt(1, 3, None);
    cluster.elect(1, &[2, 3]);
    cluster.sync(1);
    cluster.replicate(1, 3, 1);
    cluster.sync(3);
    cluster.send_ack(3, 1, 1);
    cluster.receive_ack(1, 3, 1);
    cluster.assert_no_violation();
    cluster
}

#[test]
fn an_entry_of_an_earlier_term_is_not_committed_by_counting_replicas() {
    let mut cluster = figure_8();
    cluster.commit(1, 1);
    cluster.assert_violation(
        CommitJustified,
        "n1@4 committed 1@2, an entry of an earlier term, by counting its replicas",
    );
}

#[test]
fn an_entry_of_an_earlier_term_is_committed_with_a_later_one() {
    let mut cluster = figure_8();
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.commit(1, 2);
    cluster.assert_no_violation();
}

#[test]
fn a_match_index_covers_only_entries_on_the_followers_disk() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.replicate(1, 2, 1);
    cluster.receive_ack(1, 2, 1);
    cluster.assert_violation(
        MatchSoundness,
        "n1@1 believes that n2 has 1@1, but the log on the disk of n2 ends at 0@0",
    );
    let mut cluster = divergent();
    cluster.receive_ack(1, 3, 1);
    cluster.assert_violation(MatchSoundness, "but the log on the disk of n3 has 1@1 there");
}

#[test]
fn an_acknowledgement_may_arrive_after_its_entry_was_replaced() {
    let mut cluster = ScriptedCluster::new(5);
    cluster.elect(1, &[2, 3]);
    cluster.replicate(1, 2, 1);
    cluster.sync(2);
    cluster.send_ack(2, 1, 1);
    cluster.adopt(5, 1, None);
    cluster.elect(5, &[3, 4]);
    cluster.replicate(5, 2, 1);
    cluster.sync(2);
    cluster.receive_ack(1, 2, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_leader_may_forget_a_match_index_unless_the_follower_has_lost_its_disk() {
    let mut cluster = divergent();
    cluster.receive_ack(1, 2, 0);
    cluster.assert_no_violation();
    let mut cluster = divergent();
    cluster.wipe(2);
    cluster.receive_ack(1, 2, 0);
    cluster.assert_violation(Monotonicity, "the match index of n1@2 for n2 went back from 1 to 0");
    let mut cluster = divergent();
    cluster.elect(1, &[2]);
    cluster.assert_no_violation();
}

#[test]
fn a_leader_that_commits_with_peers_and_shows_none_leaves_two_properties_unjudged() {
    let unjudged = |nodes, shows_followers: bool| {
        let mut cluster = ScriptedCluster::new(nodes);
        cluster.elect(1, &Vec::from_iter(2..=nodes));
        cluster.sync(1);
        (2..=nodes).for_each(|follower| cluster.catch_up(1, follower));
        if !shows_followers {
            cluster.node(1).matched.clear();
        }
        cluster.commit(1, 1);
        cluster.assert_no_violation();
        let lacks =
            |property: &_| cluster.checkers.was_judged(*property, cluster.now) == Err(Excuse::NoFollowers);
        Vec::from_iter([MatchSoundness, LostDisks].into_iter().filter(lacks))
    };
    assert_eq!(unjudged(3, false), [MatchSoundness, LostDisks]);
    assert_eq!(unjudged(3, true), []);
    assert_eq!(unjudged(1, false), []);
}

#[test]
fn a_committed_entry_stays_on_a_quorum_of_disks() {
    let mut cluster = divergent();
    cluster.commit(1, 1);
    cluster.append(2, &[entry(1, 1, 0)]);
    cluster.step(2);
    cluster.assert_no_violation();
    cluster.sync(2);
    cluster.assert_violation(
        Durability,
        "the disk of n2 lost 1@2, which was committed, and the nodes that still have it on disk (n1) are not a quorum",
    );
}

#[test]
fn a_conflicting_tail_below_the_commit_index_may_be_replaced() {
    let mut cluster = divergent();
    cluster.commit(1, 1);
    cluster.catch_up(1, 3);
    cluster.assert_no_violation();
}

#[test]
fn a_request_is_acknowledged_only_after_it_was_committed() {
    let mut cluster = divergent();
    let acknowledged = Observation::Acknowledged { session: SessionId(1), sequence: 1 };
    cluster.observe(&acknowledged);
    cluster.assert_violation(
        Durability,
        "request 1 of session 1 was acknowledged to its client, but no node had applied it",
    );
    let mut cluster = divergent();
    cluster.commit(1, 1);
    cluster.observe(&acknowledged);
    cluster.assert_no_violation();
}

#[test]
fn indices_keep_their_order() {
    let mut cluster = divergent();
    cluster.apply(1, true);
    cluster.step(1);
    cluster.assert_violation(Order, "n1@2 has applied up to 1, but committed only up to 0");

    let mut cluster = divergent();
    cluster.node(1).commit = 5;
    cluster.step(1);
    cluster.assert_violation(Order, "n1@2 has committed up to 5, but its log ends at 1@2");

    let mut cluster = divergent();
    cluster.receive_ack(1, 2, 4);
    cluster.assert_violation(Order, "n1@2 has match index 4 for n2, but its own log ends at 1@2");

    let mut cluster = divergent();
    let mut view = cluster.view(1);
    view.followers[0].next = view.followers[0].matched;
    cluster.observe(&Observation::Stepped { at: cluster.now, view: &view });
    cluster.assert_violation(Order, "n1@2 has match index 1 for n2, but next index 1");

    let mut cluster = divergent();
    cluster.node(2).log.clear();
    cluster.step(2);
    cluster.assert_violation(Order, "n2@2 reports a log that ends at 0@0, but its writes end at 1@2");
}

#[test]
fn a_commit_index_goes_back_only_in_a_crash() {
    let mut cluster = divergent();
    cluster.commit(1, 1);
    cluster.crash(1, 0);
    cluster.boot(1);
    cluster.assert_no_violation();
    cluster.commit(1, 1);
    cluster.node(1).commit = 0;
    cluster.step(1);
    cluster.assert_violation(Monotonicity, "the commit index of n1@2 went back from 1 to 0");
}

//! Election Safety, one vote per term, votes of a quorum, Leader Completeness, and monotonicity.

use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::HardStateFact;
use crate::base::observation::Promise;
use crate::base::property::Property::*;
use crate::checking::Observation;
use seaworthy_core::types::{NodeId, Term};

#[test]
fn two_leaders_of_one_term_are_found_at_the_second_election() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.campaign(3);
    cluster.sync(3);
    cluster.request_votes(3);
    cluster.lead(3);
    cluster.assert_violation(
        ElectionSafety,
        "n3@1 became leader, but n1 was elected leader of term 1 at an earlier step",
    );
}

#[test]
fn two_leaders_of_different_terms_are_no_violation() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.adopt(3, 1, None);
    cluster.elect(3, &[2]);
    cluster.propose(1);
    cluster.assert_no_violation();
}

#[test]
fn a_node_never_leads_a_term_again_after_a_restart() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.crash(1, 0);
    cluster.boot(1);
    cluster.lead(1);
    cluster.assert_violation(ElectionSafety, "n1@1 became leader a second time");
}

#[test]
fn a_second_vote_in_a_term_is_found_when_it_is_sent() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(3, 1, Some(1));
    cluster.sync(3);
    cluster.send_vote(3, 1);
    cluster.send_vote(3, 2);
    cluster.assert_violation(VoteOnce, "n3@1 granted its vote to n2, but had granted it to n1");
}

#[test]
fn repeating_a_vote_or_voting_in_the_next_term_is_no_violation() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(3, 1, Some(1));
    cluster.sync(3);
    cluster.send_vote(3, 1);
    cluster.crash(3, 0);
    cluster.boot(3);
    cluster.send_vote(3, 1);
    cluster.adopt(3, 2, Some(2));
    cluster.sync(3);
    cluster.send_vote(3, 2);
    cluster.assert_no_violation();
}

#[test]
fn a_disk_that_replaces_a_vote_within_a_term_is_found() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(3, 1, Some(1));
    cluster.sync(3);
    let hard_state = HardStateFact { term: Term(1), vote: Some(NodeId::new(2)) };
    cluster.observe(&Observation::HardStateWritten { node: NodeId::new(3), hard_state });
    cluster.observe(&Observation::DurableHardState { node: NodeId::new(3), hard_state });
    cluster.assert_violation(VoteOnce, "the disk of n3@1 held a vote for n1, but now holds one for n2");
}

/// n3 votes for n1 in term 1, and then stores these terms and votes. If it `sends`, it grants its vote after the first one.
fn storing_after_a_vote(states: &[(u64, Option<u64>)], sends: bool) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3);
    let node = NodeId::new(3);
    cluster.adopt(3, 1, Some(1));
    cluster.sync(3);
    cluster.send_vote(3, 1);
    for (position, &(term, vote)) in states.iter().enumerate() {
        let hard_state = HardStateFact { term: Term(term), vote: vote.map(NodeId::new) };
        cluster.observe(&Observation::HardStateWritten { node, hard_state });
        cluster.observe(&Observation::DurableHardState { node, hard_state });
        if sends && position == 0 {
            cluster.release(3, 1, term, Promise::Vote);
        }
    }
    cluster
}

#[test]
fn a_disk_may_replace_the_vote_of_an_earlier_term_unless_it_was_granted_again() {
    let stale = (2, Some(1));
    for states in [&[stale, (2, Some(2))][..], &[stale, stale, (2, None), (2, Some(3))]] {
        storing_after_a_vote(states, false).assert_no_violation();
        storing_after_a_vote(states, true).assert_violation(VoteOnce, "the disk of n3@2 held a vote for n1");
    }
    storing_after_a_vote(&[stale, (2, Some(2)), (2, Some(3))], false)
        .assert_violation(VoteOnce, "held a vote for n2, but now holds one for n3");
    // In the opposite order, a crash between the two writes lets the node vote twice in term 1.
    storing_after_a_vote(&[(1, Some(2))], false)
        .assert_violation(VoteOnce, "the disk of n3@1 held a vote for n1");
}

#[test]
fn two_votes_of_four_elect_no_leader() {
    let mut cluster = ScriptedCluster::new(4);
    cluster.elect(1, &[2]);
    cluster.assert_violation(
        LeaderQuorum,
        "n1@1 became leader, but the nodes that voted for it (n1, n2) are not a quorum of n1, n2, n3, n4",
    );
    let mut cluster = ScriptedCluster::new(4);
    cluster.elect(1, &[2, 3]);
    cluster.assert_no_violation();
}

#[test]
fn votes_of_an_earlier_term_do_not_count() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.campaign(1);
    cluster.sync(1);
    cluster.request_votes(1);
    cluster.adopt(2, 1, Some(1));
    cluster.sync(2);
    cluster.send_vote(2, 1);
    cluster.elect(1, &[]);
    cluster.assert_violation(LeaderQuorum, "n1@2 became leader, but the nodes that voted for it (n1) are");
}

#[test]
fn only_a_sole_voter_that_has_written_its_vote_leads_before_it_is_durable() {
    let leads = |count, vote| {
        let mut cluster = ScriptedCluster::new(count);
        cluster.adopt(1, 1, vote);
        cluster.lead(1);
        cluster
    };
    leads(1, Some(1)).assert_no_violation();
    leads(1, None).assert_violation(LeaderQuorum, "the nodes that voted for it (none)");
    leads(2, Some(1)).assert_violation(LeaderQuorum, "the nodes that voted for it (none)");
}

/// n1 is the only voter, and leads term 1 while its vote and its first entry wait for the disk. n2 is no member.
fn provisional_leader() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::with_spares(1, 1);
    cluster.campaign(1);
    cluster.lead(1);
    cluster
}

#[test]
fn a_sole_voter_sends_and_commits_nothing_until_its_vote_is_durable() {
    let sends: fn(&mut ScriptedCluster) = |cluster| cluster.release(1, 2, 1, Promise::Lead);
    let commits: fn(&mut ScriptedCluster) = |cluster| cluster.commit(1, 1);
    for (act, words) in
        [(sends, "n1@1 sent a message as leader before"), (commits, "n1@1 committed an entry")]
    {
        let mut cluster = provisional_leader();
        act(&mut cluster);
        cluster.assert_broken("leader_quorum.votes", words);
        let mut cluster = provisional_leader();
        cluster.sync(1);
        act(&mut cluster);
        cluster.assert_no_violation();
    }
}

#[test]
fn a_sole_voter_may_win_its_term_again_only_if_the_crash_lost_its_vote() {
    let wins_again = |surviving_writes| {
        let mut cluster = provisional_leader();
        cluster.crash(1, surviving_writes);
        cluster.boot(1);
        cluster.adopt(1, 1, Some(1));
        // Its first entry differs from the one that it lost.
        cluster.lead(1);
        cluster
    };
    wins_again(0).assert_no_violation();
    wins_again(1).assert_broken("election_safety.elected_once", "n1@1 became leader a second time");
}

#[test]
fn a_node_sends_no_messages_as_leader_without_an_election() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.release(2, 3, 1, Promise::Lead);
    cluster.assert_violation(LeaderQuorum, "n2@1 sent a message as leader, but was not elected");
}

#[test]
fn a_leader_without_a_committed_entry_is_found_at_its_election() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 1);
    cluster.adopt(3, 1, None);
    cluster.elect(3, &[2]);
    cluster.assert_violation(LeaderCompleteness, "n3@2 became leader without 1@1, which n1@1 had committed");
}

#[test]
fn an_entry_committed_in_an_old_term_that_a_newer_leader_lacks_is_found_at_the_commit() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.replicate(1, 2, 1);
    cluster.sync(2);
    cluster.send_ack(2, 1, 1);
    cluster.adopt(3, 1, None);
    cluster.elect(3, &[2]);
    cluster.receive_ack(1, 2, 1);
    cluster.assert_no_violation();
    cluster.commit(1, 1);
    cluster.assert_violation(
        LeaderCompleteness,
        "n1@1 committed 1@1, but n3@2, which is already elected, does not have it",
    );
}

#[test]
fn a_disk_that_lacks_a_committed_entry_is_found_while_its_node_is_down() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.replicate(1, 2, 1);
    cluster.sync(2);
    cluster.adopt(3, 1, None);
    cluster.elect(3, &[2]);
    cluster.sync(3);
    cluster.crash(3, 0);
    cluster.commit(1, 1);
    cluster.assert_violation(LeaderCompleteness, "the disk of n3, which ends at 1@2, does not have it");
}

#[test]
fn an_old_leader_may_lack_what_a_newer_one_committed() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.propose(1);
    cluster.sync(1);
    cluster.adopt(3, 1, None);
    cluster.elect(3, &[2]);
    cluster.sync(3);
    cluster.catch_up(3, 2);
    cluster.commit(3, 1);
    cluster.propose(1);
    cluster.sync(1);
    cluster.replicate(3, 1, 1);
    cluster.assert_no_violation();
}

#[test]
fn a_term_never_goes_back() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(1, 5, None);
    cluster.adopt(1, 4, None);
    cluster.assert_violation(Monotonicity, "the term of n1 went back from 5 to 4");
}

#[test]
fn a_vote_changes_only_with_the_term() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.campaign(1);
    cluster.adopt(1, 2, None);
    cluster.assert_no_violation();
    cluster.campaign(1);
    cluster.adopt(1, 3, None);
    cluster.assert_violation(Monotonicity, "the vote of n1@3 changed within the term, from n1 to none");
}

#[test]
fn a_node_follows_only_one_leader_per_term() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.replicate(1, 2, 1);
    cluster.node(2).leader = None;
    cluster.step(2);
    cluster.assert_no_violation();
    cluster.node(2).leader = Some(NodeId::new(3));
    cluster.step(2);
    cluster.assert_violation(Monotonicity, "the leader of n2@1 changed within the term, from n1 to n3");
}

#[test]
fn a_term_that_was_not_durable_may_be_lost_in_a_crash() {
    let mut cluster = ScriptedCluster::new(3);
    cluster.adopt(1, 3, None);
    cluster.sync(1);
    cluster.adopt(1, 4, None);
    cluster.crash(1, 0);
    cluster.boot(1);
    cluster.assert_no_violation();
    assert_eq!(cluster.term(1), 3);
}

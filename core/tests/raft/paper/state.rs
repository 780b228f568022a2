//! Raft Figure 2, State.

use crate::cluster::entry;
use crate::cluster::node_with_scripted_peers::{NodeUnderTest, accepted, append, bodies, vote_request};
use seaworthy_core::Node;
use seaworthy_core::role::Role;
use seaworthy_core::types::{Instant, NodeId};

fn restarted(node: &NodeUnderTest) -> Node {
    let config = crate::cluster::Options::paper(3).config(NodeId::new(1), 1);
    Node::new(config, &node.disk, Instant::default()).expect("the configuration is valid")
}

/// "currentTerm: latest term server has seen (initialized to 0 on first boot, increases monotonically)"; "votedFor:
/// candidateId that received vote in current term (or null if none)" (Raft Figure 2, State)
#[test]
fn the_first_boot_starts_in_term_0_with_no_vote_and_an_empty_log() {
    let node = NodeUnderTest::paper(3, 0, &[]);
    assert_eq!((node.term(), node.vote(), node.terms()), (0, None, vec![]));
}

/// "commitIndex: index of highest log entry known to be committed (initialized to 0)" (Raft Figure 2, State)
#[test]
fn the_commit_index_starts_at_0_with_any_log() {
    assert_eq!(NodeUnderTest::paper(3, 2, &[1, 1, 2]).commit(), 0);
}

/// "When servers start up, they begin as followers" (Raft §5.2), also after a crash of a leader.
#[test]
fn every_server_starts_as_a_follower() {
    let mut node = NodeUnderTest::paper(3, 0, &[]);
    assert_eq!(node.node.role(), Role::Follower);
    node.lead();
    assert_eq!(node.node.role(), Role::Leader);
    assert_eq!(restarted(&node).role(), Role::Follower);
}

/// "Persistent state on all servers: currentTerm, votedFor, log[] (Updated on stable storage before responding to
/// RPCs)" (Raft Figure 2, State)
#[test]
fn term_vote_and_log_survive_a_restart() {
    let mut node = NodeUnderTest::paper(3, 0, &[]);
    node.receive(2, 3, vote_request(0, 0));
    node.receive(2, 3, append((0, 0), vec![entry(3, 1)], 0));
    node.persist();
    let again = restarted(&node);
    assert_eq!((again.view().term.0, again.view().vote), (3, Some(NodeId::new(2))));
    assert_eq!(again.log().entries(), node.node.log().entries());
}

/// "(Updated on stable storage before responding to RPCs)" (Raft Figure 2, State): a response leaves after the write
/// that it depends on.
#[test]
fn votes_and_acknowledgements_leave_after_the_writes_that_they_confirm() {
    let mut node = NodeUnderTest::paper(3, 0, &[]);
    let granted = node.receive(2, 1, vote_request(0, 0));
    assert_eq!(granted.sends[0].after, granted.writes.last().expect("a vote is written").seq);
    let taken = node.receive(2, 1, append((0, 0), vec![entry(1, 1), entry(1, 2)], 0));
    assert_eq!(taken.sends[0].after, taken.writes.last().expect("entries are written").seq);
}

/// As above, for the term alone: the acknowledged entries are durable already, but the term is not. The answer to a
/// heartbeat does not wait: it acknowledges what is durable, and that is nothing before the term is.
#[test]
fn an_acknowledgement_waits_for_its_term_to_be_durable() {
    let mut node = NodeUnderTest::paper(3, 1, &[1]);
    let taken = node.receive(2, 2, append((0, 0), vec![entry(1, 1)], 0));
    assert_eq!((taken.sends[0].after, bodies(&taken)), (taken.writes[0].seq, vec![(2, &accepted(1))]));
    let heartbeat = node.receive(2, 2, append((1, 1), vec![], 0));
    assert_eq!((heartbeat.sends[0].after.0, bodies(&heartbeat)), (0, vec![(2, &accepted(0))]));
    node.persist();
    let again = node.receive(2, 2, append((1, 1), vec![], 0));
    assert_eq!((again.sends[0].after.0, bodies(&again)), (0, vec![(2, &accepted(1))]));
}

/// "nextIndex[]: for each server, index of the next log entry to send to that server (initialized to leader last log
/// index + 1)"; "matchIndex[]: … (initialized to 0, increases monotonically)"; "Reinitialized after election" (Raft
/// Figure 2, State). The new leader first appends its no-op entry, right after that index.
#[test]
fn a_new_leader_initializes_next_index_and_match_index() {
    let mut node = NodeUnderTest::paper(3, 2, &[1, 2, 2]);
    for _ in 0..2 {
        let last = node.terms().len() as u64;
        node.lead();
        for follower in node.node.view().followers {
            assert_eq!((follower.next.0, follower.matched.0), (last + 1, 0));
        }
        let term = node.term() + 1;
        node.receive(2, term, vote_request(9, 9));
    }
}

/// "matchIndex[]: … increases monotonically" (Raft Figure 2, State)
#[test]
fn a_match_index_never_decreases() {
    let mut node = NodeUnderTest::paper(3, 1, &[1, 1, 1]);
    node.lead();
    for matched in [2, 4, 3, 0, 1] {
        node.receive(2, 2, accepted(matched));
    }
    assert_eq!(node.node.view().followers[0].matched.0, 4);
}

//! The resource usage that a node reports. The simulator's checker of bounded resources depends on it.

use crate::cluster::Options;
use crate::cluster::node_with_scripted_peers::{NodeUnderTest, accepted, append};
use seaworthy_core::config::Usage;
use seaworthy_core::input::{Input, ReadMode};
use seaworthy_core::types::{NodeId, Token};

/// The size that an entry counts besides its data.
const ENTRY: usize = 24;

/// The leader of term 1 of three nodes, whose no-op entry is on all disks.
fn leader() -> NodeUnderTest {
    let mut leader = NodeUnderTest::new(&Options::paper(3), crate::cluster::disk(3, 0, &[]));
    leader.lead();
    leader.receive(2, 1, accepted(1));
    leader.receive(3, 1, accepted(1));
    leader
}

fn read(node: &mut NodeUnderTest, mode: ReadMode) {
    node.step(Input::Read { token: Token(5), mode });
}

#[test]
fn a_leader_counts_uncommitted_bytes_and_messages_in_flight() {
    let mut leader = leader();
    let idle = Usage { log_entries: 1, ..Usage::default() };
    assert_eq!(leader.node.view().usage, idle);
    leader.propose("x");
    leader.propose("yy");
    let two = Usage { log_entries: 3, uncommitted_bytes: 2 * ENTRY + 3, inflight_messages: 2, ..idle };
    assert_eq!(leader.node.view().usage, two);
    // One follower has one of the entries, and the leader has written none: no quorum yet.
    leader.receive(2, 1, accepted(2));
    assert_eq!(leader.node.view().usage, two);
    leader.receive(3, 1, accepted(3));
    let one = Usage { uncommitted_bytes: ENTRY + 2, inflight_messages: 1, ..two };
    assert_eq!(leader.node.view().usage, one);
}

#[test]
fn a_leader_counts_the_reads_that_wait_for_a_quorum() {
    let mut leader = leader();
    read(&mut leader, ReadMode::Leader);
    read(&mut leader, ReadMode::Leader);
    assert_eq!(leader.node.view().usage.pending_reads, 2);
}

#[test]
fn a_leader_counts_proposals_held_back_during_a_transfer() {
    let mut leader = leader();
    leader.step(Input::TransferLeadership { token: Token(2), to: NodeId::new(2) });
    leader.propose("x");
    leader.propose("yy");
    let usage = leader.node.view().usage;
    assert_eq!((usage.log_entries, usage.uncommitted_bytes), (1, 2 * ENTRY + 3));
}

#[test]
fn a_follower_counts_the_reads_that_it_forwards() {
    let mut follower = NodeUnderTest::paper(3, 1, &[1]);
    follower.receive(2, 1, append((1, 1), vec![], 1));
    read(&mut follower, ReadMode::Follower);
    read(&mut follower, ReadMode::Follower);
    let usage = Usage { log_entries: 1, pending_reads: 2, ..Usage::default() };
    assert_eq!(follower.node.view().usage, usage);
}

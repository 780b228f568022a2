//! raft-rs 0.7 and 0.4.

use raft::eraftpb::{Message, MessageType};
use raft::{Config, RawNode};
use seaworthy_adapters::disk_content::{Disk, Entry, Write};
use seaworthy_adapters::{RaftRs04, RaftRs07};
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{Bytes, EntryId, NodeId};
use seaworthy_sim::Sweep;
use seaworthy_sim::replica::InitialState;
use slog::{Discard, Logger, o};

#[test]
fn random_scenarios_hold() {
    Sweep::<RaftRs07>::swarm().seeds(0..150).assert_holds();
    Sweep::<RaftRs07>::message_orders().seeds(0..500).assert_holds();
}

#[test]
fn bundled_scenarios_hold() {
    Sweep::<RaftRs07>::all_bundled().seeds(0..2).assert_holds();
}

/// These expect a timing or a setting that raft-rs shares with our Raft, and other libraries do not.
#[test]
fn further_bundled_scenarios_hold() {
    for name in [
        "elections/partial-partition-without-pre-vote",
        "flow/dead-follower-does-not-block",
        "membership/majority-replaced-while-the-leader-is-isolated",
        "reads/minority-leader",
        "sessions/expired-between-two-sends",
        "snapshots/restart-of-all",
        "snapshots/follower-behind-the-compacted-log",
        "snapshots/conflicting-log-is-removed",
        "clients/contention-on-one-key",
        "transfers/to-a-lagging-node-under-load",
    ] {
        Sweep::<RaftRs07>::bundled(name).seeds(0..2).assert_holds();
    }
}

/// Not every Raft has these: the adapter for 0.4 does not.
#[test]
fn joint_configurations_and_changes_to_a_sole_voter_work() {
    for name in ["replace-all-at-once", "shrink-and-grow", "removed-leader-with-the-newest-log-wins"] {
        Sweep::<RaftRs07>::bundled(name).assert_holds();
    }
}

/// Each scenario expects its violation. It also runs without its injected bug, and must then hold.
#[test]
fn known_defects_are_found() {
    Sweep::<RaftRs07>::file("scenarios/raft-rs").assert_holds();
    Sweep::<RaftRs04>::file("scenarios/raft-rs-0-4").assert_holds();
}

#[test]
fn random_and_bundled_scenarios_hold_on_version_0_4() {
    Sweep::<RaftRs04>::swarm().seeds(0..60).assert_holds();
    Sweep::<RaftRs04>::message_orders().seeds(0..200).assert_holds();
    Sweep::<RaftRs04>::all_bundled().seeds(0..1).assert_holds();
}

/// The library alone: before and after a restart, a sole voter sends different entries with the same index and term.
#[test]
fn a_sole_voter_leads_one_term_twice() {
    let [voter, learner] = [1, 2].map(NodeId::new);
    let membership = Membership { learners: vec![learner], ..Membership::new([voter]) };
    let disk = Disk::founding(&InitialState { membership, ..InitialState::default() });
    let lead_once = |data: &str| {
        let config = Config::new(voter.get());
        let logger = Logger::root(Discard, o!());
        let mut node = RawNode::new(&config, disk.clone(), &logger).expect("the disk can be read");
        node.campaign().expect("the node is a voter");
        node.propose(Vec::new(), data.into()).expect("the node is the leader");
        let ready = node.ready();
        assert!(ready.must_sync(), "term and vote are not durable yet: the node crashes before they are");
        let entries = ready.entries().iter().map(|entry| Entry {
            id: EntryId::new(entry.term, entry.index),
            data: Bytes::new(&entry.data),
            membership: None,
        });
        node.mut_store().write(Write::Append(entries.collect()));
        node.advance_append_async(ready);
        let mut answer =
            Message { from: learner.get(), to: voter.get(), term: 1, index: 1, ..Message::default() };
        answer.set_msg_type(MessageType::MsgAppendResponse);
        node.step(answer).expect("the learner is known");
        let sent = node.ready().take_messages();
        let entry =
            sent.iter().flat_map(|message| message.entries.iter()).last().expect("it sends entries").clone();
        (entry.term, entry.index, entry.data)
    };
    assert_eq!(lead_once("one"), (1, 2, "one".into()));
    assert_eq!(lead_once("other"), (1, 2, "other".into()));
}

//! Raft §7 and Figure 13: log compaction.

use crate::cluster::node_with_scripted_peers::{NodeUnderTest, accepted, append, bodies};
use crate::cluster::{Cluster, Options, disk, entry, state};
use seaworthy_core::effect::{Effects, Event, Record};
use seaworthy_core::input::{Input, SnapshotCheck};
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::message::{AppendOutcome, Body, Message, SnapshotChunk};
use seaworthy_core::snapshot::{ReceivedSnapshot, Snapshot};
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, Round, Token};
use std::sync::Arc;
use std::time::Duration;

/// The snapshot that ends with the entry `index` of term `term`.
fn snapshot(index: u64, term: u64) -> Snapshot {
    let last = EntryId::new(term, index);
    Snapshot { last, membership: Membership::new((1..=3).map(NodeId::new)), data: state(last.index).into() }
}

/// The message with the bytes from `offset` to `end` of a snapshot, in round 1.
fn install(snapshot: &Snapshot, offset: usize, end: usize) -> Body {
    Body::InstallSnapshot(Box::new(SnapshotChunk {
        snapshot: snapshot.id(),
        membership: snapshot.membership.clone(),
        offset: offset as u64,
        bytes: snapshot.data.part(offset as u64, end - offset),
        newcomer: None,
        round: Round(1),
    }))
}

/// Receives a chunk from node 2, the leader of `term`. The layer above accepts a complete snapshot.
fn receive(node: &mut NodeUnderTest, term: u64, body: Body) -> Effects {
    let effects = node.receive(2, term, body);
    match &effects.events[..] {
        [Event::SnapshotReceived { snapshot }] => accept(node, snapshot.clone()),
        _ => effects,
    }
}

/// The layer above can continue from a received snapshot.
fn accept(node: &mut NodeUnderTest, received: ReceivedSnapshot) -> Effects {
    let id = received.id;
    let snapshot = received.join().expect("the chunks are those of the snapshot");
    node.step(Input::SnapshotChecked { id, check: SnapshotCheck::Usable(Box::new(snapshot)) })
}

/// The message with a whole snapshot.
fn whole(snapshot: &Snapshot) -> Body {
    install(snapshot, 0, snapshot.data.size() as usize)
}

fn received(snapshot: &Snapshot, bytes: u64) -> Body {
    Body::SnapshotReply { round: Round(1), snapshot: snapshot.id(), received: bytes, refusal: None }
}

/// A follower with a log of the terms 1 1 2, all committed.
fn follower() -> NodeUnderTest {
    let mut node = NodeUnderTest::paper(3, 2, &[1, 1, 2]);
    node.receive(2, 2, append((3, 2), vec![], 3));
    node
}

fn take(node: &mut NodeUnderTest, index: u64) -> Effects {
    let index = LogIndex(index);
    node.step(Input::SnapshotTaken { index, data: state(index).into() })
}

/// "Each server takes snapshots independently, covering just the committed entries in its log" (Raft §7)
#[test]
fn a_snapshot_covers_committed_entries_alone() {
    let mut node = NodeUnderTest::paper(3, 2, &[1, 1, 2]);
    node.receive(2, 2, append((2, 1), vec![], 2));
    assert!(take(&mut node, 3).writes.is_empty(), "entry 3 is not committed");
    assert_eq!(take(&mut node, 2).writes.len(), 1);
}

/// "the last included index is the index of the last entry in the log that the snapshot replaces …, and the last
/// included term is the term of this entry"; "the snapshot also includes the latest configuration in the log as of last
/// included index" (Raft §7)
#[test]
fn a_snapshot_names_its_last_entry_and_the_configuration_there() {
    let mut node = follower();
    let writes = take(&mut node, 2).writes;
    assert_eq!(
        writes[0].record,
        Record::Snapshot { snapshot: Box::new(snapshot(2, 1)), compacted: LogIndex(2) }
    );
}

/// "These are preserved to support the AppendEntries consistency check for the first log entry following the snapshot,
/// since that entry needs a previous log index and term" (Raft §7)
#[test]
fn the_entry_before_the_first_is_still_known() {
    let mut node = follower();
    take(&mut node, 3);
    node.persist();
    assert!(node.node.log().entries().is_empty());
    let effects = node.receive(2, 2, append((3, 2), vec![entry(2, 4)], 3));
    assert_eq!(bodies(&effects), [(2, &accepted(4))]);
    let effects = node.receive(2, 3, append((4, 3), vec![], 3));
    assert!(matches!(
        bodies(&effects)[..],
        [(2, Body::AppendReply { outcome: AppendOutcome::Rejected { .. }, .. })]
    ));
}

/// "Once a server completes writing a snapshot, it may delete all log entries up through the last included index, as
/// well as any prior snapshot" (Raft §7), and not before.
#[test]
fn the_log_is_deleted_once_the_snapshot_is_written() {
    let mut node = follower();
    take(&mut node, 2);
    assert_eq!(node.terms(), [1, 1, 2]);
    node.persist();
    assert_eq!((node.terms(), node.node.log().base()), (vec![2], EntryId::new(1, 2)));
    assert_eq!(node.disk.snapshot, Some(snapshot(2, 1)));
}

/// "the leader must occasionally send snapshots to followers that lag behind. This happens when the leader has already
/// discarded the next log entry that it needs to send to a follower" (Raft §7)
#[test]
fn a_follower_that_needs_compacted_entries_gets_a_snapshot() {
    let mut cluster = Cluster::new(&Options::default());
    let leader = NodeId::new(1);
    let away = NodeId::new(3);
    cluster.elect(leader);
    cluster.crash(away, 0);
    for number in 1..=5 {
        cluster.step(leader, Input::Propose { token: Token(number), data: "x".into() });
    }
    cluster.run(Duration::from_millis(60));
    cluster.take_snapshot(leader);
    cluster.restart(away);
    cluster.run(Duration::from_millis(200));
    assert_eq!(cluster.view(away).snapshot, Some(EntryId::new(1, 6)));
    assert_eq!(cluster.view(away).commit, LogIndex(6));
}

const LEADER: NodeId = NodeId::new(1);
const SLOW: NodeId = NodeId::new(3);

/// A cluster whose leader has begun to send its snapshot up to index 2 to the `SLOW` follower.
fn cluster_in_transfer(options: &Options) -> Cluster {
    let mut cluster = Cluster::new(options);
    cluster.elect(LEADER);
    cluster.partition(&[vec![LEADER, NodeId::new(2)]]);
    cluster.step(LEADER, Input::Propose { token: Token(1), data: "x".into() });
    cluster.run(Duration::from_millis(50));
    cluster.take_snapshot(LEADER);
    cluster.heal();
    cluster.timeout(LEADER);
    let to_slow = cluster.network.iter().position(|packet| packet.message.to == SLOW);
    cluster.deliver(to_slow.expect("the leader has sent a heartbeat"));
    let from_slow = cluster.network.iter().position(|packet| packet.message.from == SLOW);
    cluster.deliver(from_slow.expect("the follower answers"));
    cluster
}

/// Commits entries of one byte, which count 25 bytes each, while the messages of the `SLOW` follower wait.
fn commit_without_slow_follower(cluster: &mut Cluster, entries: u64) {
    let is_other = |message: &Message| message.to != SLOW && message.from != SLOW;
    for _ in 0..entries {
        let token = Token(cluster.node(LEADER).log().last().index.0);
        cluster.step(LEADER, Input::Propose { token, data: "x".into() });
        while let Some(position) = cluster.network.iter().position(|packet| is_other(&packet.message)) {
            cluster.deliver(position);
        }
    }
}

/// While a follower receives a snapshot, the log behind it stays, but a slow follower must not make it grow without end.
#[test]
fn the_log_behind_a_transfer_stays_within_its_limit() {
    let options = Options::default().with(|config| {
        config.max_chunk_bytes = 4;
        config.max_transfer_log_bytes = 60;
    });
    let mut cluster = cluster_in_transfer(&options);
    let bases = (0..4).map(|_| {
        commit_without_slow_follower(&mut cluster, 1);
        cluster.take_snapshot(LEADER);
        cluster.node(LEADER).log().base().index.0
    });
    assert_eq!(bases.collect::<Vec<_>>(), [2, 2, 3, 4], "at most two entries stay");
}

/// The last entry that the leader would remove from its log, if its state had this many bytes.
fn compacted_by_snapshot_of(cluster: &Cluster, bytes: usize) -> u64 {
    let mut leader = cluster.node(LEADER).clone();
    let mut effects = Effects::default();
    let taken = Input::SnapshotTaken { index: leader.commit(), data: Bytes::from(vec![0; bytes]).into() };
    leader.step(cluster.now, taken, &mut effects);
    match effects.writes[0].record {
        Record::Snapshot { compacted, .. } => compacted.0,
        ref other => panic!("{other:?} is no snapshot"),
    }
}

/// A follower that has been stuck for long gets a new snapshot, unless the state is about as large as its backlog.
#[test]
fn a_long_backlog_gives_way_to_a_much_smaller_snapshot() {
    let mut cluster = cluster_in_transfer(&Options::default());
    commit_without_slow_follower(&mut cluster, 4_096);
    assert_eq!(compacted_by_snapshot_of(&cluster, 10), 2, "a short backlog always stays");
    commit_without_slow_follower(&mut cluster, 4);
    // The backlog has 102,500 bytes.
    assert_eq!([51_000, 52_000].map(|bytes| compacted_by_snapshot_of(&cluster, bytes)), [4_102, 2]);

    cluster.take_snapshot(LEADER);
    commit_without_slow_follower(&mut cluster, 1);
    cluster.take_snapshot(LEADER);
    assert_eq!(cluster.node(LEADER).log().entries(), [], "the rest of a backlog is of no use");
    cluster.run(Duration::from_millis(200));
    assert_eq!(cluster.view(SLOW).snapshot, Some(EntryId::new(1, 4_103)));
}

/// Otherwise the follower would be even further behind after each transfer.
#[test]
fn a_long_backlog_stays_if_the_snapshot_needs_about_as_many_messages() {
    let mut cluster = cluster_in_transfer(&Options::default().with(|config| config.max_chunk_bytes = 100));
    commit_without_slow_follower(&mut cluster, 4_100);
    // The backlog needs 65 messages.
    assert_eq!([3_200, 3_300].map(|bytes| compacted_by_snapshot_of(&cluster, bytes)), [4_102, 2]);
}

/// "Reply immediately if term < currentTerm" (Raft Figure 13, 1)
#[test]
fn figure_13_1_a_snapshot_of_an_older_term_is_refused() {
    let mut node = NodeUnderTest::paper(3, 5, &[1]);
    let effects = receive(&mut node, 4, whole(&snapshot(9, 4)));
    assert_eq!((bodies(&effects), node.terms()), (vec![(2, &Body::Stale)], vec![1]));
}

/// "Create new snapshot file if first chunk (offset is 0)"; "Write data into snapshot file at given offset"; "Reply and
/// wait for more data chunks if done is false" (Raft Figure 13, 2–4). Our reply contains the number of bytes received.
#[test]
fn figure_13_2_to_4_chunks_are_joined_and_the_received_length_is_reported() {
    let mut node = NodeUnderTest::paper(3, 2, &[1]);
    let snapshot = snapshot(9, 2);
    for (offset, end) in [(0, 4), (4, 9)] {
        let effects = receive(&mut node, 2, install(&snapshot, offset, end));
        assert_eq!(bodies(&effects), [(2, &received(&snapshot, end as u64))]);
    }
    let effects = receive(&mut node, 2, install(&snapshot, 9, snapshot.data.size() as usize));
    assert_eq!(bodies(&effects), [(2, &accepted(9))]);
}

/// As above: a chunk that leaves a gap or was received before adds nothing (Raft Figure 13, 3)
#[test]
fn figure_13_3_a_chunk_counts_only_at_its_offset() {
    let mut node = NodeUnderTest::paper(3, 2, &[1]);
    let snapshot = snapshot(9, 2);
    for (offset, end, there) in [(4, 9, 0), (0, 4, 4), (0, 4, 4), (9, 10, 4), (4, 6, 6)] {
        let effects = receive(&mut node, 2, install(&snapshot, offset, end));
        assert_eq!(bodies(&effects), [(2, &received(&snapshot, there))], "{offset}..{end}");
    }
}

/// "Save snapshot file, discard any existing or partial snapshot with a smaller index" (Raft Figure 13, 5)
#[test]
fn figure_13_5_another_snapshot_replaces_a_partial_one() {
    let mut node = NodeUnderTest::paper(3, 2, &[1]);
    receive(&mut node, 2, install(&snapshot(8, 2), 0, 4));
    let effects = receive(&mut node, 2, install(&snapshot(9, 2), 0, 2));
    assert_eq!(bodies(&effects), [(2, &received(&snapshot(9, 2), 2))]);
    receive(&mut node, 2, install(&snapshot(9, 2), 2, snapshot(9, 2).data.size() as usize));
    node.persist();
    assert_eq!(node.disk.snapshot, Some(snapshot(9, 2)));
}

/// The paper does not say when a partial snapshot is discarded if no other one follows. Here it is released as soon as
/// its entries are committed: a new leader may still have them in its log, and then never sends the rest.
#[test]
fn a_partial_snapshot_is_released_when_its_entries_are_committed() {
    let mut node = NodeUnderTest::paper(3, 2, &[1]);
    let mut snapshot = snapshot(3, 2);
    let bytes = Arc::new(snapshot.data.clone());
    snapshot.data = snapshot.data.read_from(bytes.clone());
    receive(&mut node, 2, install(&snapshot, 0, 4));
    drop(snapshot);
    node.receive(3, 3, append((1, 1), vec![entry(2, 2)], 2));
    assert_eq!(Arc::strong_count(&bytes), 2, "the node keeps the chunk while it may need the snapshot");
    node.receive(3, 3, append((2, 2), vec![entry(2, 3)], 3));
    assert_eq!(Arc::strong_count(&bytes), 1, "only this test holds the bytes");
}

/// "If existing log entry has same index and term as snapshot's last included entry, retain log entries following it
/// and reply" (Raft Figure 13, 6)
#[test]
fn figure_13_6_entries_that_follow_the_snapshot_stay() {
    let mut node = NodeUnderTest::paper(3, 2, &[1, 1, 2, 2]);
    let effects = receive(&mut node, 2, whole(&snapshot(3, 2)));
    assert_eq!(bodies(&effects), [(2, &accepted(3))]);
    assert_eq!((node.terms(), node.commit()), (vec![1, 1, 2, 2], 3));
}

/// "Discard the entire log" (Raft Figure 13, 7), whether it is too short or belongs to another history.
#[test]
fn figure_13_7_otherwise_the_entire_log_is_discarded() {
    for terms in [&[1, 1][..], &[1, 1, 1, 1, 1]] {
        let mut node = NodeUnderTest::paper(3, 2, terms);
        let effects = receive(&mut node, 2, whole(&snapshot(3, 2)));
        assert_eq!(effects.sends[0].after, effects.writes[0].seq, "the acknowledgement waits for the write");
        node.persist();
        assert_eq!((node.terms(), node.node.log().base()), (vec![], EntryId::new(2, 3)));
        assert_eq!(node.disk.log, *node.node.log());
    }
}

/// "Reset state machine using snapshot contents (and load snapshot's cluster configuration)" (Raft Figure 13, 8)
#[test]
fn figure_13_8_the_snapshots_configuration_is_in_force() {
    let mut node = NodeUnderTest::paper(3, 2, &[1]);
    let membership = Membership::new((1..=5).map(NodeId::new));
    let snapshot = Snapshot { membership: membership.clone(), ..snapshot(3, 2) };
    let effects = node.receive(2, 2, whole(&snapshot));
    let chunks = vec![snapshot.data.part(0, usize::MAX)];
    let received = ReceivedSnapshot { id: snapshot.id(), membership: membership.clone(), chunks };
    assert_eq!(effects.events, [Event::SnapshotReceived { snapshot: received.clone() }]);
    let effects = accept(&mut node, received);
    let installed = Event::SnapshotInstalled { last: snapshot.last };
    assert_eq!(effects.events, [installed, Event::Committed { index: LogIndex(3) }]);
    assert_eq!(node.node.membership(), &membership);
}

/// "If instead the follower receives a snapshot that describes a prefix of its log (due to retransmission or by
/// mistake), then log entries covered by the snapshot are deleted but entries following the snapshot are still valid
/// and must be retained" (Raft §7). Ours keeps the covered entries until it takes a snapshot itself.
#[test]
fn a_snapshot_of_a_prefix_removes_no_entry() {
    let mut node = follower();
    let effects = receive(&mut node, 2, whole(&snapshot(2, 1)));
    assert_eq!(bodies(&effects), [(2, &accepted(2))]);
    assert_eq!((node.terms(), node.commit(), effects.writes.len()), (vec![1, 1, 2], 3, 0));
}

/// "Snapshots are split into chunks for transmission; this gives the follower a sign of life with each chunk, so it
/// can reset its election timer" (Raft Figure 13)
#[test]
fn each_chunk_is_a_sign_of_life() {
    let mut node = NodeUnderTest::paper(3, 2, &[1]);
    node.now = node.node.deadline() - Duration::from_millis(1);
    receive(&mut node, 2, install(&snapshot(9, 2), 0, 1));
    assert!(node.now + Duration::from_millis(150) <= node.node.deadline());
    assert_eq!(node.leader(), Some(2));
}

/// The entries that a snapshot covers are committed (Raft §7), so that a restarted server knows this without a message.
#[test]
fn a_restart_continues_from_the_snapshot() {
    let mut node = follower();
    take(&mut node, 2);
    node.persist();
    let again = NodeUnderTest::new(&Options::paper(3), node.disk.clone());
    assert_eq!((again.commit(), again.terms()), (2, vec![2]));
}

/// The paper does not treat servers with an empty disk. A new server starts from a snapshot that its leader sends to
/// its current incarnation. Other blank servers refuse snapshots, because they may have lost votes and
/// acknowledgements.
#[test]
fn a_blank_server_accepts_only_a_snapshot_for_its_incarnation() {
    let mut node =
        NodeUnderTest::new(&Options::paper(3), seaworthy_core::durable_state::DurableState::default());
    let effects = receive(&mut node, 2, whole(&snapshot(3, 2)));
    let [(2, Body::Blank { incarnation, .. })] = bodies(&effects)[..] else {
        panic!("the answer is not `Blank`")
    };
    let incarnation = *incarnation;
    let mut body = whole(&snapshot(3, 2));
    if let Body::InstallSnapshot(chunk) = &mut body {
        chunk.newcomer = Some(incarnation);
    }
    receive(&mut node, 2, body);
    assert_eq!((node.node.is_blank(), node.commit()), (false, 3));
}

/// As above: a blank server neither votes nor campaigns.
#[test]
fn a_blank_server_neither_votes_nor_campaigns() {
    let mut node = NodeUnderTest::new(&Options::paper(3), disk(3, 0, &[]));
    assert!(!node.time_out().sends.is_empty(), "a founding member campaigns");
    let mut node =
        NodeUnderTest::new(&Options::paper(3), seaworthy_core::durable_state::DurableState::default());
    assert!(node.time_out().sends.is_empty());
    let effects = node.receive(2, 1, crate::cluster::node_with_scripted_peers::vote_request(9, 1));
    assert_eq!(crate::cluster::node_with_scripted_peers::votes(&effects), [(2, false)]);
}

/// "the snapshot also includes the latest configuration in the log as of last included index" (Raft §7): the entry
/// itself was compacted away.
#[test]
fn a_restarted_server_has_the_configuration_of_its_snapshot() {
    let mut node = NodeUnderTest::paper(3, 0, &[]);
    node.lead();
    node.receive(2, 1, accepted(1));
    let changes = vec![Change::Remove(NodeId::new(3))];
    node.step(Input::ChangeMembership { token: Token(1), changes });
    node.persist();
    node.receive(2, 1, accepted(2));
    take(&mut node, 2);
    node.persist();
    let again = NodeUnderTest::new(&Options::paper(3), node.disk.clone());
    assert_eq!(again.node.membership(), &Membership::new([1, 2].map(NodeId::new)));
    assert!(again.node.log().entries().is_empty());
}

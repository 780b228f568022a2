//! A single node under arbitrary messages: it never panics, keeps its invariants, and ignores impossible terms and
//! snapshots.

use crate::cluster::node_with_scripted_peers::{NodeUnderTest, append};
use crate::cluster::{Options, disk, entry};
use proptest::prelude::*;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{self, HardState, Record};
use seaworthy_core::input::{Input, ReadMode, SnapshotCheck};
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::message::{AppendOutcome, Body, Entry, Message, Payload, SnapshotChunk, SnapshotId};
use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::snapshot::Snapshot;
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, Round, Term, Token};
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};

fn number() -> impl Strategy<Value = u64> {
    prop_oneof![8 => 0..6u64, 1 => Just(u64::MAX), 1 => Just(u64::MAX - 1), 1 => Just(u64::MAX / 2), 1 => any::<u64>()]
}

fn id() -> impl Strategy<Value = EntryId> {
    (number(), number()).prop_map(|(term, index)| EntryId::new(term, index))
}

fn entries() -> impl Strategy<Value = Vec<Entry>> {
    let contiguous = (number(), number(), 0..4u64).prop_map(|(term, first, count)| {
        (0..count).map(|offset| EntryId::new(term, first.wrapping_add(offset))).collect()
    });
    let ids = prop_oneof![3 => contiguous, 1 => prop::collection::vec(id(), 0..3)];
    let payload = prop_oneof![3 => Just(Payload::Noop), 1 => membership().prop_map(|membership| Payload::Membership(Box::new(membership)))];
    (ids, payload)
        .prop_map(|(ids, payload)| ids.into_iter().map(|id| Entry { id, payload: payload.clone() }).collect())
}

/// Configurations of the nodes 1 to 4, valid or not.
fn membership() -> impl Strategy<Value = Membership> {
    let some = || prop::collection::vec((1..5u64).prop_map(NodeId::new), 0..4);
    (some(), some(), some(), some(), any::<bool>()).prop_map(
        |(incoming, outgoing, learners, learners_next, auto_leave)| {
            let voters =
                JointMajority { incoming: Majority::new(incoming), outgoing: Majority::new(outgoing) };
            Membership { voters, learners, learners_next, auto_leave }
        },
    )
}

/// The bytes of all snapshots. They are equal, so that chunks of different messages can complete a snapshot.
const BYTES: &[u8] = b"snap";

fn snapshot() -> impl Strategy<Value = SnapshotId> {
    let truthful = id().prop_map(|last| {
        Snapshot { last, membership: Membership::default(), data: Bytes::new(BYTES).into() }.id()
    });
    let any =
        (id(), number(), number()).prop_map(|(last, size, checksum)| SnapshotId { last, size, checksum });
    prop_oneof![3 => truthful, 1 => any]
}

fn chunk() -> impl Strategy<Value = Bytes> {
    (0..=BYTES.len(), 0..=BYTES.len())
        .prop_map(|(one, other)| Bytes::new(&BYTES[one.min(other)..one.max(other)]))
}

fn body() -> impl Strategy<Value = Body> {
    let append = (id(), entries(), any::<bool>(), number(), number()).prop_map(
        |(prev, mut entries, follow, commit, round)| {
            if follow {
                // Consecutive indexes, as from a leader, so that the entries are not refused at once.
                for (entry, offset) in entries.iter_mut().zip(1..) {
                    entry.id.index = LogIndex(prev.index.0.saturating_add(offset));
                }
            }
            Body::AppendEntries { prev, entries, commit: LogIndex(commit), round: Round(round) }
        },
    );
    let accepted = number().prop_map(|matched| AppendOutcome::Accepted { matched: LogIndex(matched) });
    let rejected = (number(), id())
        .prop_map(|(refused, hint)| AppendOutcome::Rejected { refused: LogIndex(refused), hint });
    let reply = (number(), prop_oneof![accepted, rejected])
        .prop_map(|(round, outcome)| Body::AppendReply { round: Round(round), outcome });
    let install = (snapshot(), membership(), number(), chunk(), prop::option::of(number()), number())
        .prop_map(|(snapshot, membership, offset, bytes, newcomer, round)| {
            let round = Round(round);
            Body::InstallSnapshot(Box::new(SnapshotChunk {
                snapshot,
                membership,
                offset,
                bytes: bytes.to_vec().into(),
                newcomer,
                round,
            }))
        });
    let received = (snapshot(), number(), number()).prop_map(|(snapshot, received, round)| {
        Body::SnapshotReply { round: Round(round), snapshot, received, refusal: None }
    });
    prop_oneof![
        4 => append,
        3 => reply,
        3 => install,
        2 => received,
        1 => id().prop_map(|last| Body::PreVote { last }),
        1 => (id(), any::<bool>()).prop_map(|(last, transfer)| Body::RequestVote { last, transfer }),
        1 => Just(Body::TimeoutNow),
        1 => number().prop_map(|id| Body::ReadIndex { id }),
        1 => (number(), number()).prop_map(|(id, index)| Body::ReadIndexReply { id, index: LogIndex(index) }),
        1 => (number(), number()).prop_map(|(incarnation, round)| Body::Blank { incarnation, round: Round(round) }),
        2 => any::<bool>().prop_map(|granted| Body::PreVoteReply { granted }),
        2 => any::<bool>().prop_map(|granted| Body::VoteReply { granted }),
        1 => Just(Body::Stale),
    ]
}

/// The next input of the node.
#[derive(Clone, Debug)]
enum Event {
    Message {
        from: u64,
        term: Option<u64>,
        body: Body,
    },
    TimeOut,
    Persist,
    Propose,
    Read(ReadMode),
    Change(Vec<Change>),
    Transfer(u64),
    StepDown,
    TakeSnapshot,
    Campaign,
    /// A leader sends a snapshot for the incarnation of the node, if the node is blank.
    Welcome,
}

fn event() -> impl Strategy<Value = Event> {
    let term = prop_oneof![4 => Just(None), 2 => number().prop_map(Some)];
    let message = (1..5u64, term, body()).prop_map(|(from, term, body)| Event::Message { from, term, body });
    let change = (1..5u64, 0..3u8).prop_map(|(node, kind)| match (NodeId::new(node), kind) {
        (node, 0) => Change::AddVoter(node),
        (node, 1) => Change::AddLearner(node),
        (node, _) => Change::Remove(node),
    });
    prop_oneof![
        24 => message,
        2 => Just(Event::TimeOut),
        2 => Just(Event::Persist),
        1 => Just(Event::Propose),
        1 => prop_oneof![Just(ReadMode::Leader), Just(ReadMode::Lease), Just(ReadMode::Follower)]
            .prop_map(Event::Read),
        1 => prop::collection::vec(change, 0..3).prop_map(Event::Change),
        1 => (1..5u64).prop_map(Event::Transfer),
        1 => Just(Event::StepDown),
        2 => Just(Event::TakeSnapshot),
        1 => Just(Event::Campaign),
        1 => Just(Event::Welcome),
    ]
}

fn take(node: &mut NodeUnderTest, event: Event) {
    let token = Token(1);
    let input = match event {
        Event::Message { from, term, body } => {
            let term = Term(term.unwrap_or(node.term()));
            Input::Message(Message { from: NodeId::new(from), to: NodeId::new(1), term, body })
        }
        Event::TimeOut => {
            node.now = node.now.max(node.node.deadline());
            Input::Timeout
        }
        Event::Persist => return drop(node.persist()),
        Event::Propose => Input::Propose { token, data: "x".into() },
        Event::Read(mode) => Input::Read { token, mode },
        Event::Change(changes) => Input::ChangeMembership { token, changes },
        Event::Transfer(to) => Input::TransferLeadership { token, to: NodeId::new(to) },
        Event::StepDown => Input::StepDown { token },
        Event::TakeSnapshot => {
            Input::SnapshotTaken { index: node.node.commit(), data: Bytes::new(BYTES).into() }
        }
        Event::Campaign => Input::Campaign,
        Event::Welcome => return welcome(node),
    };
    let effects = node.step(input);
    for event in effects.events {
        if let effect::Event::SnapshotReceived { snapshot } = event {
            let id = snapshot.id;
            let usable = |snapshot| SnapshotCheck::Usable(Box::new(snapshot));
            node.step(Input::SnapshotChecked {
                id,
                check: snapshot.join().map_or(SnapshotCheck::Damaged, usable),
            });
        }
    }
}

/// Plays a leader of the node's term that sends the first snapshot to a blank node.
fn welcome(node: &mut NodeUnderTest) {
    let term = node.term();
    let effects = node.receive(2, term, append((0, 0), vec![], 0));
    let incarnation = effects.sends.iter().find_map(|send| match send.message.body {
        Body::Blank { incarnation, .. } => Some(incarnation),
        _ => None,
    });
    let snapshot = Snapshot {
        last: EntryId::ZERO,
        membership: Membership::new([1, 2, 3].map(NodeId::new)),
        data: Bytes::new(BYTES).into(),
    };
    let body = Body::InstallSnapshot(Box::new(SnapshotChunk {
        snapshot: snapshot.id(),
        membership: snapshot.membership,
        offset: 0,
        bytes: snapshot.data.part(0, usize::MAX),
        newcomer: incarnation,
        round: Round(1),
    }));
    take(node, Event::Message { from: 2, term: Some(term), body });
}

/// A node of a cluster of three: a leader, a founding member with a log, one with a compacted log, or a blank node.
fn some_node(kind: u8, options: &Options) -> NodeUnderTest {
    let mut founder = disk(3, 2, &[1, 1, 2]);
    match kind {
        0 => {
            let mut node = NodeUnderTest::paper(3, 2, &[1, 1, 2]);
            node.lead();
            return node;
        }
        1 => {}
        2 => {
            let last = EntryId::new(2, 3);
            let snapshot =
                Snapshot { last, ..founder.snapshot.clone().expect("a founding member has a snapshot") };
            founder.persist(Record::Snapshot { snapshot: Box::new(snapshot), compacted: LogIndex(3) });
        }
        _ => founder = DurableState::default(),
    }
    NodeUnderTest::new(options, founder)
}

#[test]
fn a_term_that_no_election_reaches_is_not_adopted() {
    let mut node = NodeUnderTest::paper(3, 2, &[1, 2]);
    let increase = 1 << 40;
    for term in [u64::MAX, u64::MAX / 2, 2 + increase + 1] {
        let effects = node.receive(2, term, Body::Stale);
        assert_eq!((node.term(), effects.writes.len()), (2, 0));
    }
    node.receive(2, 2 + increase, Body::Stale);
    assert_eq!(node.term(), 2 + increase);
    // The largest accepted term leaves room for later elections.
    let hard_state = HardState { term: Term(u64::MAX / 2 - 1), vote: None };
    let mut node = NodeUnderTest::new(&Options::paper(3), DurableState { hard_state, ..disk(3, 2, &[1, 2]) });
    node.receive(2, u64::MAX / 2 + 1, Body::Stale);
    node.receive(2, u64::MAX / 2, Body::Stale);
    node.persist();
    node.time_out();
    assert_eq!(node.term(), u64::MAX / 2 + 1);
}

/// Such a snapshot would leave no index for the entries after it.
#[test]
fn a_snapshot_of_an_impossible_index_is_ignored() {
    let mut node = NodeUnderTest::paper(3, 2, &[1, 2]);
    let last = EntryId { term: Term(2), index: LogIndex(u64::MAX) };
    let membership = Membership::new([1, 2, 3].map(NodeId::new));
    let snapshot = Snapshot { last, membership, data: Bytes::new(BYTES).into() };
    let body = Body::InstallSnapshot(Box::new(SnapshotChunk {
        snapshot: snapshot.id(),
        membership: snapshot.membership,
        offset: 0,
        bytes: snapshot.data.part(0, usize::MAX),
        newcomer: None,
        round: Round(1),
    }));
    take(&mut node, Event::Message { from: 2, term: None, body });
    node.lead();
    assert_eq!(node.terms(), [1, 2, 3]);
}

/// Compacted entries are committed, so that a message that contradicts them is ignored.
#[test]
fn entries_that_contradict_compacted_entries_are_ignored() {
    let mut node = some_node(2, &Options::paper(3));
    let entries = |terms: [u64; 2]| (3..).zip(terms).map(|(index, term)| entry(term, index)).collect();
    assert!(node.receive(2, 2, append((2, 1), entries([1, 1]), 0)).sends.is_empty());
    assert_eq!(node.node.log().last(), EntryId::new(2, 3));
    node.receive(2, 2, append((2, 1), entries([2, 2]), 0));
    assert_eq!(node.node.log().last(), EntryId::new(2, 4));
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(short_or_full(plain_or_gate(200, 1000), 8000)) })]

    #[test]
    fn no_message_makes_a_node_panic(
        kind in 0..4u8,
        pre_vote in any::<bool>(),
        check_quorum in any::<bool>(),
        events in prop::collection::vec(event(), 1..40),
    ) {
        let options = Options::default().with(|config| {
            config.pre_vote = pre_vote;
            config.check_quorum = check_quorum;
            config.lease_drift_ppm = check_quorum.then_some(100);
            config.max_batch_entries = 2;
            config.max_chunk_bytes = 1;
        });
        let mut node = some_node(kind, &options);
        for event in events {
            take(&mut node, event);
        }
    }
}

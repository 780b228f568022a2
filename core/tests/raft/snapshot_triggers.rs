//! A node takes a snapshot when the log has become as large as the last one, or earlier: after a number of applied
//! entries, or of bytes of them.

use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::kv::state_machine::{Operation, Request};
use seaworthy_core::kv::{Command, Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Body, Entry, Message, Payload, SnapshotChunk};
use seaworthy_core::raft::{Effects, Input, Instruction, Raft, founding_disk};
use seaworthy_core::snapshot::Snapshot;
use seaworthy_core::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Round, SessionId, Term, Token};
use std::num::NonZeroU64;

const ME: NodeId = NodeId::new(1);
/// The leader, which is about to leave the cluster.
const LEADER: NodeId = NodeId::new(4);

/// The size of a no-op entry, and of any other entry without its data.
const ENTRY: u64 = 24;

/// Sets a key to a value of 100 bytes.
fn set(key: &str) -> Operation {
    Operation::Command(Command::Set { key: key.into(), value: Bytes::new(&[b'x'; 100]) })
}

/// A follower whose writes become durable when the test calls `sync`. The test plays its leader.
struct Follower {
    config: Config,
    raft: Raft,
    disk: DurableState,
    effects: Effects,
}

impl Follower {
    /// A follower that applies `bytes` between one snapshot and the next.
    fn of(bytes: u64) -> Self {
        Self::with(Config {
            snapshot_interval: None,
            snapshot_bytes: NonZeroU64::new(bytes),
            trailing_entries: 0,
            ..Config::new(ME, 1)
        })
    }

    fn with(config: Config) -> Self {
        let disk = founding_disk::<Store>(Membership::new([1, 2, 3].map(NodeId::new)), Limits::default());
        let raft = Raft::new(config.clone(), &disk, Instant(0)).expect("the configuration is valid");
        Self { config, raft, disk, effects: Effects::default() }
    }

    fn step(&mut self, input: Input) {
        self.raft.step(Instant(0), input, &mut self.effects);
    }

    fn hear(&mut self, term: u64, body: Body) {
        self.step(Input::Message(Message { from: LEADER, to: self.config.id, term: Term(term), body }));
    }

    /// Does all work and makes all writes durable, including those that follow from it.
    fn sync(&mut self) {
        self.work();
        while let Some(last) = self.effects.writes.last() {
            let seq = last.seq;
            self.effects.writes.drain(..).for_each(|write| self.disk.persist(write.record));
            self.step(Input::Persisted { seq });
            self.work();
        }
    }

    /// Does all work that the node has handed out.
    fn work(&mut self) {
        while let Some(work) = self.effects.background_work.pop() {
            work.run(|| true).into_iter().for_each(|finished| self.step(Input::WorkFinished(finished)));
        }
    }

    /// Receives the request of a client as an entry, which is committed at once, and makes it durable. Returns the size
    /// of the entry.
    fn take_request(&mut self, sequence: u64, operation: Operation) -> u64 {
        let session = SessionId(u64::from(sequence > 0));
        let prev = self.raft.view().last;
        let id = EntryId::new(1, prev.index.0 + 1);
        let entry = Entry { id, payload: Payload::Data(Request { session, sequence, operation }.encode()) };
        let size = entry.size() as u64;
        let commit = id.index;
        self.hear(1, Body::AppendEntries { prev, entries: vec![entry], commit, round: Round(1) });
        self.sync();
        size
    }

    /// Receives entries of these lengths after `prev` from the leader of `term`, which has committed up to `commit`.
    fn append(&mut self, term: u64, prev: EntryId, lengths: &[u64], commit: u64) {
        let entry = |(index, length): (u64, &u64)| Entry {
            id: EntryId::new(term, index),
            payload: Payload::Data(vec![b'x'; usize::try_from(*length).expect("the length is small")].into()),
        };
        let entries = (prev.index.0 + 1..).zip(lengths).map(entry).collect();
        self.hear(term, Body::AppendEntries { prev, entries, commit: LogIndex(commit), round: Round(1) });
    }

    /// Receives one entry of this length, which is committed at once, and makes it durable.
    fn take(&mut self, length: u64) {
        let prev = self.raft.view().last;
        self.append(prev.term.0.max(1), prev, &[length], prev.index.0 + 1);
        self.sync();
    }

    fn restart(&mut self) {
        self.effects.clear();
        self.raft =
            Raft::new(self.config.clone(), &self.disk, Instant(0)).expect("the configuration is valid");
    }

    fn snapshot_size(&self) -> u64 {
        self.raft.node().snapshot().expect("a founding member has a snapshot").data.size()
    }

    /// The index of the last entry that the snapshot covers.
    fn covered(&self) -> u64 {
        self.raft.view().snapshot.expect("a founding member has a snapshot").index.0
    }
}

/// If snapshots came after a fixed number of entries, a large state would cost more to write than its log (thesis §5.1).
#[test]
fn without_limits_a_snapshot_is_taken_when_the_log_is_as_large_as_the_last_one() {
    let mut follower = Follower::with(Config { snapshot_bytes_min: 500, ..Config::new(ME, 1) });
    let mut since = follower.take_request(0, Operation::Register);
    let mut sizes = vec![];
    for sequence in 1..=200 {
        let last = follower.covered();
        let due = follower.snapshot_size().max(500);
        since += follower.take_request(sequence, set(&format!("key {sequence}")));
        if last < follower.covered() {
            assert!((due..2 * due + 200).contains(&since), "{since} bytes, but the last snapshot has {due}");
            since = 0;
            sizes.push(follower.snapshot_size());
        }
    }
    let count = sizes.len();
    assert!((3..=7).contains(&count), "each snapshot is about two or three times as large: {sizes:?}");
}

#[test]
fn a_percentage_of_the_last_snapshot_limits_the_log() {
    let config = Config { snapshot_log_percent: 30, snapshot_bytes_min: 500, ..Config::new(ME, 1) };
    let mut follower = Follower::with(config);
    let mut since = follower.take_request(0, Operation::Register);
    for sequence in 1..=200 {
        let last = follower.covered();
        let due = (follower.snapshot_size() * 3 / 10).max(500);
        since += follower.take_request(sequence, set(&format!("key {sequence}")));
        if last < follower.covered() {
            assert!(due <= since, "{since} of {due} bytes");
            since = 0;
        }
        assert!(since < 2 * due, "{since} of {due} bytes");
    }
}

/// A disk that writes a large snapshot has no time for the log. If a majority did so at the same time, no entry would be
/// committed meanwhile (thesis §5.1.2).
#[test]
fn voters_take_large_snapshots_one_after_the_other() {
    const KEYS: u64 = 100;
    let snapshots = [1, 2, 3].map(|id| {
        let config = Config { snapshot_bytes_min: 500, ..Config::new(NodeId::new(id), id) };
        let mut follower = Follower::with(config);
        follower.take_request(0, Operation::Register);
        let mut taken = vec![];
        for sequence in 1..2_000 {
            let last = follower.covered();
            follower.take_request(sequence, set(&format!("key {}", sequence % KEYS)));
            // The first ones are small.
            if last < follower.covered() && 5 * KEYS < sequence {
                taken.push(follower.covered());
            }
        }
        assert!(8 < taken.len(), "n{id} takes snapshots of {taken:?}");
        taken
    });
    let [one, two, three] = &snapshots;
    for (some, others) in [(one, two), (two, three), (three, one)] {
        let distance = some.iter().flat_map(|one| others.iter().map(|other| one.abs_diff(*other))).min();
        assert!(Some(KEYS / 12) < distance, "two of {snapshots:?} are close to each other");
    }
}

#[test]
fn a_snapshot_is_taken_when_either_limit_is_reached() {
    let entry_limit = NonZeroU64::new(3);
    let byte_limit = NonZeroU64::new(2 * ENTRY + 100);
    let mut follower = Follower::with(Config {
        snapshot_interval: entry_limit,
        snapshot_bytes: byte_limit,
        ..Config::new(ME, 1)
    });
    let covered = [99, 0, 0, 1, 99].map(|length| {
        follower.take(length);
        follower.covered()
    });
    assert_eq!(covered, [0, 0, 3, 3, 5], "three entries, then the maximum number of bytes");
    follower.take(ENTRY + 99);
    assert_eq!(follower.covered(), 5, "one byte less than the maximum");
    follower.take(0);
    assert_eq!(follower.covered(), 7);
}

#[test]
fn one_large_entry_is_enough() {
    let mut follower = Follower::of(ENTRY + 10);
    follower.take(9);
    assert_eq!(follower.covered(), 0);
    follower.take(500);
    follower.take(10);
    assert_eq!(follower.covered(), 3);
}

#[test]
fn after_a_restart_bytes_count_from_the_snapshot_on() {
    let mut follower = Follower::of(4 * ENTRY);
    (0..5).for_each(|_| follower.take(0));
    assert_eq!(follower.covered(), 4);
    follower.take(0);
    follower.restart();
    // After a restart the node applies its entries again, once it learns that they are committed.
    let last = follower.raft.view().last;
    assert_eq!(last.index, LogIndex(6));
    follower.append(1, last, &[], 6);
    follower.take(0);
    assert_eq!(follower.covered(), 4);
    follower.take(0);
    assert_eq!(follower.covered(), 8);
}

/// A state of any size is encoded beside the steps, and then written.
#[test]
fn entries_applied_while_a_snapshot_is_taken_count_for_the_next() {
    let mut follower = Follower::of(2 * ENTRY);
    follower.append(1, EntryId::ZERO, &[0, 0], 2);
    assert_eq!(follower.effects.background_work.len(), 1, "the state is due to be encoded");
    follower.append(1, EntryId::new(1, 2), &[0], 3);
    follower.work();
    assert!(follower.raft.node().is_taking_snapshot(), "it is being written");
    follower.append(1, EntryId::new(1, 3), &[0, 0], 5);
    assert_eq!(follower.effects.background_work.len(), 0, "there is one snapshot at a time");
    let first = follower.effects.writes.last().expect("the snapshot is among them").seq;
    follower.step(Input::Persisted { seq: first });
    assert_eq!(follower.covered(), 2);
    assert_eq!(follower.effects.background_work.len(), 1, "the next is due at once");
    follower.sync();
    assert_eq!(follower.covered(), 5);
}

#[test]
fn bytes_count_from_a_snapshot_that_an_operator_requested() {
    let mut follower = Follower::of(2 * ENTRY);
    follower.take(0);
    follower.step(Input::Instruct { token: Token(1), instruction: Instruction::TakeSnapshot });
    follower.sync();
    assert_eq!(follower.covered(), 1);
    follower.take(0);
    assert_eq!(follower.covered(), 1);
    follower.take(0);
    assert_eq!(follower.covered(), 3);
}

#[test]
fn entries_replaced_before_they_are_committed_do_not_count() {
    let mut follower = Follower::of(2 * ENTRY);
    follower.append(1, EntryId::ZERO, &[500, 500], 0);
    follower.append(2, EntryId::ZERO, &[0], 1);
    follower.sync();
    assert_eq!((follower.raft.applied(), follower.covered()), (LogIndex(1), 0));
    follower.take(0);
    assert_eq!(follower.covered(), 2);
}

#[test]
fn bytes_count_from_a_snapshot_that_the_leader_sends() {
    let mut other = Follower::of(3 * ENTRY);
    (0..3).for_each(|_| other.take(0));
    let snapshot: &Snapshot = other.disk.snapshot.as_ref().expect("a snapshot was just taken");
    let chunk = SnapshotChunk {
        snapshot: snapshot.id(),
        membership: snapshot.membership.clone(),
        offset: 0,
        bytes: snapshot.data.part(0, usize::MAX),
        newcomer: None,
        round: Round(1),
    };
    let mut follower = Follower::of(2 * ENTRY);
    follower.take(0);
    follower.hear(1, Body::InstallSnapshot(Box::new(chunk)));
    follower.sync();
    assert_eq!(follower.covered(), 3);
    follower.take(0);
    assert_eq!(follower.covered(), 3, "the snapshot covers the entry applied before");
    follower.take(0);
    assert_eq!(follower.covered(), 5);
}

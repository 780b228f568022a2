use super::*;
use crate::base::time::Span;
use crate::scenarios::model::CRASH_POINTS;
use crate::systems::builtin::raft_replica::RaftReplica;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{HardState, Record};
use seaworthy_core::injected_bug::NoBugs;
use seaworthy_core::journal::{File, RecoveryError, write_snapshot_file};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::snapshot::Snapshot;
use seaworthy_core::types::{Bytes, EntryId, Term};
use std::sync::Arc;

const NODE: NodeId = NodeId::new(1);
const STREAM: Stream = Stream::Disk(NODE);

/// A disk, and the states after each of its writes, from the last reported one on.
struct TestNode {
    disk: Disk<RaftReplica>,
    states: Vec<DurableState>,
    seq: WriteSeq,
    /// The number of snapshot files so far.
    files: u64,
}

impl TestNode {
    fn new(segment_size: u64) -> Self {
        let disks = Disks { segment_size, ..Disks::default() };
        let founding = DurableState::founding(Membership::new([NODE]), Bytes::default());
        let sync = Sampler::Constant(Span::ZERO);
        let disk = Disk::new(Settings::new(&disks, NODE, InjectedBugs::default()), founding.clone(), sync);
        Self { disk, states: vec![founding], seq: WriteSeq::ZERO, files: 0 }
    }

    /// Writes the data of a snapshot to a new file of its own.
    fn store(&mut self, snapshot: &mut Snapshot) -> Result<(), DiskFailure> {
        self.files += 1;
        snapshot.data = snapshot.data.moved_to(self.files, Arc::new(snapshot.data.clone()));
        let file = File::of_snapshot(snapshot).expect("it was just named");
        let operations = write_snapshot_file(file, &snapshot.data, NoBugs).collect();
        self.disk.begin_work(self.files, operations);
        self.disk.finish_work(self.files)
    }

    /// Writes a vote, an entry, or a snapshot of the whole log.
    fn write(&mut self, random: &mut Randomness) -> Result<(), DiskFailure> {
        let mut state = self.states.last().expect("there is always a state").clone();
        let HardState { term, .. } = state.hard_state;
        let last = state.log.last();
        let record = match random.below(STREAM, 4) {
            0 => Record::HardState(HardState { term: term.next(), vote: Some(NODE) }),
            1 => {
                let mut snapshot =
                    Snapshot { last, ..state.snapshot.clone().expect("the disk is not blank") };
                self.store(&mut snapshot)?;
                Record::Snapshot { snapshot: Box::new(snapshot), compacted: last.index }
            }
            _ => {
                let payload = Payload::Data(vec![7; random.below(STREAM, 900) as usize].into());
                let id = EntryId { term: last.term.max(Term(1)), index: last.index.next() };
                Record::Append(vec![Entry { id, payload }])
            }
        };
        self.seq = self.seq.next();
        state.persist(record.clone());
        self.disk.write(self.seq, record);
        self.states.push(state);
        Ok(())
    }

    fn sync(&mut self) -> Result<(), DiskFailure> {
        self.disk.begin_sync();
        self.finish()
    }

    fn finish(&mut self) -> Result<(), DiskFailure> {
        for _ in 0..self.disk.end_sync()? {
            self.disk.persist_next(|_| ());
            self.states.remove(0);
        }
        assert_eq!(self.disk.durable(), &self.states[0]);
        Ok(())
    }

    /// The node restarts with all reported writes, and perhaps more.
    fn recover(&mut self) -> Result<(), StartFailure> {
        self.disk.recover()?;
        let found = self.states.iter().position(|state| state == self.disk.durable());
        let found = found.expect("a prefix of the queue with all reported writes");
        self.states = vec![self.states.swap_remove(found)];
        self.seq = WriteSeq::ZERO;
        Ok(())
    }
}

#[test]
fn a_crash_leaves_a_prefix_with_all_reported_writes() {
    let mut losses = 0;
    let mut torn = 0;
    for seed in 0..300 {
        let mut random = Randomness::seeded(seed);
        let mut node = TestNode::new(if seed % 2 == 0 { 1 } else { 64 << 20 });
        for _ in 0..10 {
            for _ in 0..random.below(STREAM, 6) {
                node.write(&mut random).expect("the disk has no faults");
                if random.below(STREAM, 2) == 0 {
                    node.sync().expect("the disk has no faults");
                }
            }
            node.disk.begin_sync();
            let lost = node.disk.crash(&mut random, STREAM);
            losses += u32::from(lost.writes);
            torn += u32::from(lost.torn);
            node.recover().expect("a node starts after crashes");
        }
    }
    assert!(200 < losses && 50 < torn, "{losses} crashes lost something, {torn} tore something");
}

#[test]
fn every_crash_point_is_reached_while_a_node_runs_and_while_it_starts() {
    for point in CRASH_POINTS {
        let mut random = Randomness::seeded(1);
        let mut node = TestNode::new(2_000);
        assert!(node.disk.crash_at(point));
        let failure = (0..1_000).find_map(|_| node.write(&mut random).and_then(|()| node.sync()).err());
        assert_eq!(failure, Some(DiskFailure::Crash(point)));
        node.disk.crash(&mut random, STREAM);
        node.recover().expect("a node starts after crashes");

        let appends = [CrashPoint::BeforeAppend, CrashPoint::MidAppend, CrashPoint::AfterAppend];
        node.write(&mut random).expect("the disk has no faults");
        node.sync().expect("the fault is over");
        assert!(node.disk.crash_at(point));
        let started = node.recover();
        if !appends.contains(&point) {
            assert_eq!(started, Err(StartFailure::Failed(DiskFailure::Crash(point))));
            node.disk.crash(&mut random, STREAM);
            node.recover().expect("a node starts after crashes");
        }
    }
}

#[test]
fn a_kill_at_any_point_reports_nothing_and_a_crash_in_the_next_start_loses_no_reported_write() {
    let mut lost_names = 0;
    for (seed, point) in (0..20).flat_map(|seed| CRASH_POINTS.map(|point| (seed, point))) {
        let mut random = Randomness::seeded(seed);
        let mut node = TestNode::new(2_000);
        assert!(node.disk.kill_at(point) && !node.disk.kill_at(point));
        let failure = (0..1_000).find_map(|_| node.write(&mut random).and_then(|()| node.sync()).err());
        assert_eq!(failure, Some(DiskFailure::Kill(point)));
        node.disk.stop();
        let first = CrashPoint::BeforeDirectorySync;
        node.disk.crash_at(first);
        assert_eq!(node.recover(), Err(StartFailure::Failed(DiskFailure::Crash(first))));
        lost_names += u32::from(node.disk.crash(&mut random, STREAM).names);
        node.recover().expect("a node starts after a kill and a crash");
    }
    assert!(50 < lost_names, "{lost_names} crashes undid a change of the directory from before the kill");
}

#[test]
fn a_failed_sync_reports_nothing() {
    let mut random = Randomness::seeded(1);
    for host_crashes_later in [false, true] {
        let mut node = TestNode::new(64 << 20);
        (0..5).for_each(|_| node.write(&mut random).expect("the disk has no faults"));
        assert!(node.disk.fail_sync() && !node.disk.fail_sync());
        assert_eq!(node.sync(), Err(DiskFailure::Sync));
        node.disk.stop();
        if host_crashes_later {
            node.disk.crash(&mut random, STREAM);
        }
        node.recover().expect("a node starts after a failed sync");
        node.write(&mut random).expect("the disk has no faults");
        node.sync().expect("only one sync fails");
    }
}

#[test]
fn a_full_disk_stops_a_node_until_there_is_space() {
    let mut random = Randomness::seeded(1);
    let mut node = TestNode::new(64 << 20);
    (0..5).for_each(|_| node.write(&mut random).expect("the disk has no faults"));
    assert!(node.disk.fill(true) && !node.disk.fill(true));
    assert_eq!(node.sync(), Err(DiskFailure::Full));
    node.disk.stop();
    assert_eq!(node.recover(), Err(StartFailure::Failed(DiskFailure::Full)));
    assert!(node.disk.fill(false));
    node.recover().expect("there is space");
}

#[test]
fn a_corrupted_disk_is_refused_or_loses_nothing() {
    let mut refused = 0;
    for seed in 0..500 {
        let mut random = Randomness::seeded(seed);
        let mut node = TestNode::new(2_000);
        for _ in 0..random.below(STREAM, 8) {
            node.write(&mut random).expect("the disk has no faults");
            node.sync().expect("the disk has no faults");
        }
        node.write(&mut random).expect("the disk has no faults");
        node.disk.begin_sync();
        node.disk.crash(&mut random, STREAM);
        assert!(node.disk.corrupt(&mut random, STREAM).is_some());
        match node.recover() {
            Ok(()) => {}
            Err(StartFailure::Refused { why: RecoveryError::Unformatted, .. }) => {
                panic!("there is a journal")
            }
            Err(StartFailure::Refused { corrupted, .. }) => {
                assert!(corrupted);
                refused += 1;
            }
            Err(StartFailure::Failed(failure)) => panic!("{failure}"),
        }
    }
    assert!(300 < refused, "{refused} were refused");
}

#[test]
fn a_wiped_disk_is_blank() {
    let mut random = Randomness::seeded(1);
    let mut node = TestNode::new(64 << 20);
    node.write(&mut random).expect("the disk has no faults");
    node.sync().expect("the disk has no faults");
    node.disk.crash(&mut random, STREAM);
    node.disk.wipe();
    node.disk.recover().expect("it is formatted");
    assert_eq!(node.disk.durable(), &DurableState::default());
}

#[test]
fn a_disk_of_whole_records_keeps_any_prefix_of_the_pending_writes() {
    let mut random = Randomness::seeded(1);
    let mut node = TestNode::new(64 << 20);
    node.disk.settings.files = false;
    node.disk.wipe();
    let vote = |term| Record::HardState(HardState { term: Term(term), vote: None });
    (1..4).for_each(|term| node.disk.write(WriteSeq(term), vote(term)));
    let kept: std::collections::BTreeSet<_> =
        (0..100).map(|_| node.disk.draw_surviving_writes(&mut random, STREAM)).collect();
    assert_eq!(kept, (0..4).collect());
    assert!(
        node.disk.corrupt(&mut random, STREAM).is_none() && !node.disk.fail_sync() && !node.disk.fill(true)
    );
    assert!(!node.disk.crash_at(CrashPoint::BeforeSync) && !node.disk.kill_at(CrashPoint::BeforeSync));
}

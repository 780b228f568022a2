//! The writer: takes the records of the write queue, and returns the operations that write them to the disk.

use super::disk_operation::{DiskOperation, FORMAT_VERSION, File, PaddedBytes};
use super::log_outline::{LogOutline, OlderSegments};
use super::record_body::{RecordKind, encode_entries};
use super::segment::{Header, RECORD_HEADER_SIZE, Tail};
use super::segment_first_record::{SegmentStart, encode_snapshot};
use super::state_encoding::encode_hard_state;
use super::{Identity, JournalConfig};
use crate::durable_state::DurableState;
use crate::effect::{HardState, Record};
use crate::injected_bug::{Bug, Bugs, NoBugs};
use crate::message::Entry;
use crate::snapshot::Snapshot;
use crate::types::{EntryId, LogIndex, WriteSeq};
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::mem;

/// Stores one node's write queue on its disk.
///
/// A driver appends records, ends the batch with [`sync`](Self::sync), and then performs the resulting operations one
/// by one until none are left. [`durable`](Self::durable) tells it which writes it may report as persisted.
///
/// - `reached <= underway <= issued`, in both of their fields.
/// - Every entry in a segment comes after that segment's `continues`. So either the replaced entries are all in one
///   segment, or their replacements start a new one.
#[derive(Debug)]
pub struct Journal<F = NoBugs> {
    identity: Identity,
    journal_config: JournalConfig,
    bugs: F,
    /// The records of the current batch.
    batch: Vec<Record>,
    /// The last record that was encoded.
    encoded: WriteSeq,
    /// Term and vote after the encoded records.
    hard_state: HardState,
    /// The encoded snapshot, as the next segment names it.
    snapshot: Vec<u8>,
    /// The log after the encoded records.
    log: LogOutline,
    older: OlderSegments,
    /// Files to be deleted once the next segment is durable.
    obsolete: Vec<File>,
    /// The number of the segment that is being written.
    segment: u64,
    /// The entry before those of the segment.
    continues: EntryId,
    tail: Tail,
    /// The length of the first batch of the segment in bytes.
    first_batch: u64,
    /// The length of the file of the segment in bytes, including the zeros ahead of the log.
    length: u64,
    queue: VecDeque<(DiskOperation, DurabilityProgress)>,
    issued: DurabilityProgress,
    underway: DurabilityProgress,
    reached: DurabilityProgress,
}

/// The start of a journal.
pub(super) struct JournalStart {
    /// The number of the segment before the first that the journal writes.
    pub segment: u64,
    /// The position of the first record.
    pub position: u64,
    /// The segments that stay.
    pub older: OlderSegments,
    /// The last entry that they hold durably. Later ones are written again.
    pub continues: LogIndex,
    /// The files that the first segment replaces.
    pub obsolete: Vec<File>,
}

/// How far the write queue is durable and sealed; see [`Journal::durable`] and [`Journal::sealed`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct DurabilityProgress {
    durable: WriteSeq,
    sealed: WriteSeq,
}

impl<F: Bugs> Journal<F> {
    /// Creates a journal in an empty directory, for a node that starts from `state`.
    ///
    /// Only use this for a new node. A node that lost its disk may have acknowledged entries and granted votes, and an
    /// empty journal would break those promises. If the host crashes before all the operations complete, the disk may
    /// be left without a journal, and you should format it again.
    ///
    /// # Panics
    /// Panics if the sector size is 0.
    pub fn format(identity: Identity, journal_config: JournalConfig, bugs: F, state: &DurableState) -> Self {
        let start = JournalStart {
            segment: 0,
            position: 1,
            older: OlderSegments::default(),
            continues: state.log.base().index,
            obsolete: Vec::new(),
        };
        let snapshot = state.snapshot.as_ref().map(Snapshot::without_file);
        Self::begin(identity, journal_config, bugs, state, snapshot.as_ref(), start)
    }

    /// A journal that continues with `state`, whose snapshot is `snapshot`.
    pub(super) fn begin(
        identity: Identity,
        journal_config: JournalConfig,
        bugs: F,
        state: &DurableState,
        snapshot: Option<&Snapshot>,
        start: JournalStart,
    ) -> Self {
        assert!(0 < journal_config.sector_size, "a sector has bytes");
        let mut journal = Self {
            identity,
            journal_config,
            bugs,
            batch: Vec::new(),
            encoded: WriteSeq::ZERO,
            hard_state: state.hard_state,
            snapshot: encode_snapshot(snapshot),
            log: LogOutline::of(&state.log),
            older: start.older,
            obsolete: start.obsolete,
            segment: start.segment,
            continues: EntryId::ZERO,
            tail: Tail::before(start.position),
            first_batch: 0,
            length: 0,
            queue: VecDeque::new(),
            issued: DurabilityProgress::default(),
            underway: DurabilityProgress::default(),
            reached: DurabilityProgress::default(),
        };
        if bugs.has(Bug::ReplacedFilesKept) {
            journal.obsolete.retain(|file| matches!(file, File::Latest(_)));
        }
        // A process that was killed may have left its last segment under a name that is not durable yet. A crash could
        // then lose that name and keep the name of the next segment, which needs it.
        if 0 < journal.segment && !bugs.has(Bug::DirectoryNotSyncedAtStart) {
            journal.sync_directory();
        }
        journal.begin_segment(state.log.slice(start.continues.next(), usize::MAX));
        journal
    }

    /// Adds the next record of the write queue to the batch.
    pub fn append(&mut self, record: Record) {
        self.batch.push(record);
    }

    /// Ends the batch: its records are durable once the operations that this call adds have been carried out.
    ///
    /// # Panics
    /// If an append would leave a gap in the log, which only a reordered queue can cause.
    pub fn sync(&mut self) {
        let mut batch = mem::take(&mut self.batch);
        batch.drain(..).for_each(|record| self.encode(record));
        self.batch = batch;
        self.write_batch();
        // A first batch can be larger than a segment should be. The second condition keeps the sum of all first batches
        // below that of the others.
        if self.journal_config.segment_size.max(2 * self.first_batch) <= self.tail.offset() {
            self.begin_segment(&[]);
        }
    }

    /// Encodes the next record. Most records go to the end of the segment. A new segment begins with a snapshot, so that
    /// older ones can be deleted, and if entries of older segments are replaced.
    fn encode(&mut self, record: Record) {
        match record {
            Record::HardState(hard_state) => {
                self.tail.push(RecordKind::HardState, |out| encode_hard_state(hard_state, out));
                self.hard_state = hard_state;
                self.encoded = self.encoded.next();
            }
            Record::Append(entries) => {
                let first = entries.first().expect("an append is never empty").id.index;
                let replaces_older = first <= self.continues.index;
                if replaces_older {
                    self.write_batch();
                } else {
                    self.tail.push(RecordKind::Append, |out| encode_entries(&entries, out));
                }
                self.log.append(&entries);
                self.encoded = self.encoded.next();
                if replaces_older {
                    self.begin_segment(&entries);
                }
            }
            Record::Snapshot { snapshot, compacted } => {
                self.write_batch();
                self.log.continue_from_snapshot(snapshot.last, compacted);
                self.snapshot = encode_snapshot(Some(&snapshot));
                self.encoded = self.encoded.next();
                self.begin_segment(&[]);
                let first = File::Snapshot { index: snapshot.last.index.0, number: 0 };
                self.push(DiskOperation::DeleteSnapshotsBefore(
                    File::of_snapshot(&snapshot).unwrap_or(first),
                ));
            }
        }
    }

    /// Seals all durable records at the cost of one more sync, so that recovery never mistakes them for a torn tail.
    /// Every batch seals the ones before it, so a driver only needs this when it has nothing else to write.
    pub fn seal(&mut self) {
        self.sync();
        if self.issued.sealed < self.issued.durable {
            self.write_filled_batch();
        }
    }

    /// Returns the next disk operation. Calling this also confirms that all earlier operations have succeeded.
    pub fn next_operation(&mut self) -> Option<DiskOperation> {
        self.reached = self.underway;
        let (operation, progress) = self.queue.pop_front()?;
        self.underway = progress;
        Some(operation)
    }

    /// The last durable write, counted from the start of this journal. All writes up to it survive a crash.
    pub fn durable(&self) -> WriteSeq {
        self.reached.durable
    }

    /// Returns the last sealed write. If any write up to this one is corrupted, recovery refuses the disk instead of
    /// treating the damage as a torn tail.
    pub fn sealed(&self) -> WriteSeq {
        self.reached.sealed
    }

    /// Writes the encoded records, if there are any.
    fn write_batch(&mut self) {
        if !self.tail.is_empty() {
            self.write_filled_batch();
        }
    }

    /// Writes the encoded records and a filler to the end of the segment, in place of zeros that are already durable.
    fn write_filled_batch(&mut self) {
        let file = File::Segment(self.segment);
        let (offset, bytes) = self.tail.end_batch(self.journal_config.sector_size);
        let end = self.tail.offset();
        if self.length < end + RECORD_HEADER_SIZE as u64 {
            self.write_zeros(file);
            self.push(DiskOperation::Sync(file));
        } else if self.length - end < self.journal_config.preallocated / 2 {
            // For later batches. They become durable with this one, at no additional cost.
            self.write_zeros(file);
        }
        self.push(DiskOperation::Write { file, offset, bytes });
        // The header of this batch seals the batches before it, once it is durable itself.
        self.issued = DurabilityProgress { durable: self.encoded, sealed: self.issued.durable };
        self.push(DiskOperation::Sync(file));
    }

    /// Lengthens the file, so that there are enough zeros after the end of the log.
    fn write_zeros(&mut self, file: File) {
        let JournalConfig { sector_size, preallocated, .. } = self.journal_config;
        let ahead = preallocated.max(RECORD_HEADER_SIZE as u64).next_multiple_of(sector_size);
        let offset = self.length;
        let length = self.tail.offset() + ahead;
        self.push(DiskOperation::Write { file, offset, bytes: PaddedBytes::zeros(length - offset) });
        self.length = length;
    }

    /// Begins a new segment, whose first batch has the end of the log, `entries`. The file gets its name once it is
    /// complete and durable, so that all of this batch takes effect at once. All earlier records are durable by then.
    /// Nothing depends on the new segment before a file says that it exists, and only then older files are deleted.
    fn begin_segment(&mut self, entries: &[Entry]) {
        let before = entries.first().map_or(self.log.last().index, |first| first.id.index.previous());
        self.continues = self.log.get(before).expect("the entries are the end of the log");
        self.older.cut(before);
        if 0 < self.length {
            self.older.push(self.segment, before);
        }
        self.segment += 1;
        let base = self.log.base();
        while let Some(unneeded) = self.older.pop_unneeded(base.index) {
            self.obsolete.push(File::Segment(unneeded));
        }
        if self.bugs.has(Bug::LogDeletedBeforeSnapshot) {
            let is_segment = |file: &mut File| matches!(file, File::Segment(_));
            let segments: Vec<File> = self.obsolete.extract_if(.., is_segment).collect();
            self.delete(segments);
        }
        self.write_first_batch(base, entries);
        let obsolete = mem::take(&mut self.obsolete);
        self.delete(obsolete);
        self.obsolete.push(File::Latest(self.segment));
    }

    fn write_first_batch(&mut self, base: EntryId, entries: &[Entry]) {
        let temporary = File::Temporary(self.segment);
        let segment = File::Segment(self.segment);
        let first = self.tail.position();
        // The start, the entries and the filler.
        let durable_before = first + 2 + u64::from(!entries.is_empty());
        let header = Header {
            version: FORMAT_VERSION,
            starts_with_checkpoint: false,
            identity: self.identity,
            segment: self.segment,
            first,
            durable_before,
        };
        let start = SegmentStart {
            hard_state: self.hard_state,
            snapshot: &self.snapshot[..],
            base,
            continues: self.continues,
            oldest: self.older.oldest().unwrap_or(self.segment),
        };
        self.tail = Tail::new(&header);
        self.tail.push(RecordKind::Start, |out| start.encode(out));
        if !entries.is_empty() {
            self.tail.push(RecordKind::Append, |out| encode_entries(entries, out));
        }
        let (offset, bytes) = self.tail.end_batch(self.journal_config.sector_size);
        self.first_batch = bytes.len() as u64;
        self.length = self.first_batch;
        self.push(DiskOperation::Create(temporary));
        self.push(DiskOperation::Write { file: temporary, offset, bytes });
        self.write_zeros(temporary);
        self.push(DiskOperation::Sync(temporary));
        self.push(DiskOperation::Rename { from: temporary, to: segment });
        self.sync_directory();
        self.push(DiskOperation::Create(File::Latest(self.segment)));
        self.issued = DurabilityProgress { durable: self.encoded, sealed: self.encoded };
        self.sync_directory();
    }

    fn sync_directory(&mut self) {
        if !self.bugs.has(Bug::DirectoryNotSynced) {
            self.push(DiskOperation::SyncDirectory);
        }
    }

    fn delete(&mut self, files: Vec<File>) {
        files.into_iter().for_each(|file| self.push(DiskOperation::Delete(file)));
    }

    fn push(&mut self, operation: DiskOperation) {
        self.queue.push_back((operation, self.issued));
    }
}

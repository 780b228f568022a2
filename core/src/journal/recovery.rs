//! Recovery: reads the durable state from the files of a directory, or refuses them.

use super::disk_operation::{FORMAT_VERSION, File};
use super::journal_writer::{Journal, JournalStart};
use super::leftovers::NeededFiles;
use super::log_outline::OlderSegments;
use super::record_body::{RecordKind, first_appended, replay};
use super::segment::{HEADER_SIZE, Header, Segment, start};
use super::{Identity, JournalConfig, ReadableFile, RecoveryError};
use crate::durable_state::DurableState;
use crate::injected_bug::{Bug, Bugs, NoBugs};
use crate::log::Log;
use crate::snapshot::Snapshot;
use crate::types::{EntryId, LogIndex};
use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;

/// The result of a successful recovery.
#[derive(Debug)]
pub struct Recovery<F = NoBugs> {
    /// The durable state. Don't start a node from it until all of `journal`'s operations have completed, because until
    /// then parts of it may exist only in a cache.
    pub durable: DurableState,
    /// The journal that continues after this state.
    pub journal: Journal<F>,
    /// Further findings, for logs and tests.
    pub report: RecoveryReport,
}

/// The findings of a recovery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveryReport {
    /// The number of segments that were read.
    pub segments: u64,
    /// The number of records that were read.
    pub records: u64,
    /// The torn end of the log; `None` if there is none.
    pub torn: Option<TornTail>,
    /// Obsolete files, which the journal deletes.
    pub leftovers: Vec<File>,
    /// Names that do not belong to a journal. These files are left alone.
    pub unknown_files: Vec<String>,
}

/// The bytes of records that were being written when the host crashed. None of them was ever reported as durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TornTail {
    /// The last segment.
    pub file: File,
    /// The offset of the first torn record.
    pub offset: u64,
    /// The number of bytes from that offset to the last non-zero byte.
    pub bytes: u64,
}

impl<F: Bugs> Journal<F> {
    /// Recovers the journal from a directory's files, given as names and contents.
    ///
    /// This accepts arbitrary files, and takes time proportional to their size.
    ///
    /// # Panics
    /// Panics if the sector size is 0.
    ///
    /// # Errors
    /// Returns an error if no sequence of crashes could have left a journal for `identity` in this state.
    pub fn recover<'a>(
        identity: Identity,
        journal_config: JournalConfig,
        bugs: F,
        files: impl IntoIterator<Item = (&'a str, impl ReadableFile)>,
    ) -> Result<Recovery<F>, RecoveryError> {
        let mut unknown_files = Vec::new();
        let mut contents = BTreeMap::new();
        for (name, bytes) in files {
            match File::parse(name) {
                Some(file) => drop(contents.insert(file, bytes)),
                None => unknown_files.push(name.to_string()),
            }
        }
        let segments = Segments::find(&contents, identity)?;
        let mut replayed = segments.replay(bugs)?;
        let snapshot = replayed.durable.snapshot.as_mut();
        let named = snapshot.as_deref().and_then(File::of_snapshot);
        snapshot.map_or(Ok(()), |snapshot| find_data(snapshot, &contents, bugs))?;
        let first = segments.first();
        let last = segments.last().segment;
        let report = RecoveryReport {
            segments: last - first.segment + 1,
            records: replayed.end - first.first,
            torn: replayed.torn,
            leftovers: NeededFiles { first: first.segment, last, snapshot: named }.others(contents.keys()),
            unknown_files,
        };
        let rewrites = segments.are_to_be_rewritten(&journal_config);
        let replaced = |file: &File| match file {
            File::Segment(number) => rewrites || *number < first.segment,
            // The next segment is created under the name of an unfinished one, and so replaces it.
            File::Temporary(number) => *number != last + 1,
            File::Latest(_) => true,
            File::Snapshot { .. } => Some(*file) != named,
        };
        let base = replayed.durable.log.base().index;
        let start = JournalStart {
            segment: last,
            position: replayed.durable_before,
            older: if rewrites { OlderSegments::default() } else { replayed.older },
            continues: if rewrites { base } else { replayed.durable_entries.max(base) },
            obsolete: contents.keys().copied().filter(replaced).collect(),
        };
        let durable = replayed.durable;
        let journal = Self::begin(identity, journal_config, bugs, &durable, durable.snapshot.as_ref(), start);
        Ok(Recovery { durable, journal, report })
    }
}

/// Finds the data of a snapshot that is in a file of its own, and checks it.
fn find_data(
    snapshot: &mut Snapshot,
    files: &BTreeMap<File, impl ReadableFile>,
    bugs: impl Bugs,
) -> Result<(), RecoveryError> {
    let Some(file) = File::of_snapshot(snapshot) else { return Ok(()) };
    let content = files.get(&file).ok_or(RecoveryError::MissingSnapshot { file })?;
    let length = content.size();
    if length < snapshot.data.size() {
        return Err(RecoveryError::Shortened { file, length });
    }
    snapshot.data = snapshot.data.read_from(content.open_state().ok_or(RecoveryError::NotRead { file })?);
    if bugs.has(Bug::SnapshotWithoutChecksum) {
        return Ok(());
    }
    if length != snapshot.data.size() || !snapshot.data.is_intact().ok_or(RecoveryError::NotRead { file })? {
        return Err(RecoveryError::WrongSnapshot { file });
    }
    Ok(())
}

/// A segment of which only the header was read.
struct SegmentFile<'a> {
    header: Header,
    content: &'a dyn ReadableFile,
}

impl<'a> SegmentFile<'a> {
    fn open(content: &'a dyn ReadableFile, number: u64, identity: Identity) -> Result<Self, RecoveryError> {
        let mut buffer = Vec::new();
        let bytes = content.read_start(content.size().min(HEADER_SIZE as u64) as usize, &mut buffer);
        let bytes = bytes.ok_or(RecoveryError::NotRead { file: File::Segment(number) })?;
        Ok(Self { header: Header::decode(bytes, number, identity)?, content })
    }

    fn file(&self) -> File {
        File::Segment(self.header.segment)
    }

    fn read<'b>(&'b self, buffer: &'b mut Vec<u8>) -> Result<Segment<'b>, RecoveryError> {
        let length = usize::try_from(self.content.size()).ok();
        let bytes = length.and_then(|length| self.content.read_start(length, buffer));
        let bytes = bytes.ok_or(RecoveryError::NotRead { file: self.file() })?;
        Segment::open(bytes, self.header.segment, self.header.identity)
    }
}

/// The segments from which the state is read, ascending; never empty.
///
/// - Their numbers are consecutive.
/// - No segment begins before the end of the records that the previous one was created with.
struct Segments<'a>(Vec<SegmentFile<'a>>);

/// The result of reading all records.
struct Replayed {
    durable: DurableState,
    /// The torn end of the last segment.
    torn: Option<TornTail>,
    /// The position after the last record.
    end: u64,
    /// All records before this position were durable. Later ones may be in a cache alone: a sync may have failed.
    durable_before: u64,
    /// The last entry of the log that the durable records hold.
    durable_entries: LogIndex,
    older: OlderSegments,
}

impl<'a> Segments<'a> {
    /// Finds the newest segment, and those before it that it needs.
    fn find(files: &'a BTreeMap<File, impl ReadableFile>, identity: Identity) -> Result<Self, RecoveryError> {
        let markers = files.keys().filter_map(|file| match file {
            File::Latest(number) => Some(*number),
            _ => None,
        });
        let existing = files.keys().filter_map(|file| match file {
            File::Segment(number) => Some(*number),
            _ => None,
        });
        let newest_created = markers.max();
        let newest = existing.max();
        if let Some(segment) = newest_created.filter(|created| newest < Some(*created)) {
            return Err(RecoveryError::MissingSegment { segment });
        }
        let mut number = newest.ok_or(RecoveryError::Unformatted)?;
        let open = |segment| match files.get(&File::Segment(segment)) {
            Some(content) => SegmentFile::open(content, segment, identity),
            None => Err(RecoveryError::MissingSegment { segment }),
        };
        let newest = open(number)?;
        let oldest = oldest_needed(&newest.read(&mut Vec::new())?)?;
        let mut segments = vec![newest];
        while let Some(after) = segments.last()
            && !oldest.map_or(after.header.starts_with_checkpoint, |oldest| number <= oldest)
        {
            number = number.saturating_sub(1);
            let segment = open(number)?;
            if after.header.first < segment.header.durable_before {
                return Err(RecoveryError::Discontinuous { file: after.file() });
            }
            segments.push(segment);
        }
        segments.reverse();
        Ok(Self(segments))
    }

    fn first(&self) -> &Header {
        &self.0.first().expect("there is at least one segment").header
    }

    fn last(&self) -> &Header {
        &self.0.last().expect("there is at least one segment").header
    }

    /// Whether all entries are to be written to a new segment. Otherwise each start of a server would add a small
    /// segment, and a server that fails at each start would fill the disk.
    fn are_to_be_rewritten(&self, journal_config: &JournalConfig) -> bool {
        /// More segments than this after the full ones are too many.
        const SMALL_SEGMENTS_MAX: u64 = 8;
        let is_full = |segment: &&SegmentFile<'_>| journal_config.segment_size <= segment.content.size();
        let full = self.0.iter().filter(is_full).count() as u64;
        self.last().version < FORMAT_VERSION || SMALL_SEGMENTS_MAX + 2 * full < self.0.len() as u64
    }

    /// Reads all records.
    fn replay<F: Bugs>(&self, bugs: F) -> Result<Replayed, RecoveryError> {
        let first = &self.0[0];
        let mut replayed = Replayed {
            durable: DurableState::default(),
            torn: None,
            end: first.header.first,
            durable_before: first.header.first,
            durable_entries: LogIndex::ZERO,
            older: OlderSegments::default(),
        };
        let mut buffer = Vec::new();
        let mut base = None;
        for (place, segment) in self.0.iter().enumerate() {
            let segment = segment.read(&mut buffer)?;
            let next = self.0.get(place + 1);
            if place == 0 {
                replayed.durable.log = Log::after(log_before(&segment));
            }
            if next.is_none() {
                base = start(&segment).map(|start| start.base);
            }
            replayed.read_segment(&segment, next, bugs)?;
        }
        let file = File::Segment(self.last().segment);
        let record = self.last().first;
        if base.is_some_and(|base| base != replayed.durable.log.base()) {
            return Err(RecoveryError::Malformed { file, offset: HEADER_SIZE as u64, record });
        }
        Ok(replayed)
    }
}

/// The entry before those of a segment.
fn log_before(segment: &Segment<'_>) -> EntryId {
    start(segment).map_or(EntryId::ZERO, |start| start.continues)
}

/// The oldest segment that is needed besides the newest one. `None` if the format has no such number.
fn oldest_needed(newest: &Segment<'_>) -> Result<Option<u64>, RecoveryError> {
    if newest.first_kind() != Some(RecordKind::Start) {
        return Ok(None);
    }
    let file = newest.file();
    let record = newest.header.first;
    match start(newest) {
        Some(start) => Ok(Some(start.oldest)),
        None if newest.record(HEADER_SIZE, record).is_some() => {
            Err(RecoveryError::Malformed { file, offset: HEADER_SIZE as u64, record })
        }
        None => check_end(newest, None, HEADER_SIZE, record).map(|_| None),
    }
}

impl Replayed {
    fn read_segment<F: Bugs>(
        &mut self,
        segment: &Segment<'_>,
        next: Option<&SegmentFile<'_>>,
        bugs: F,
    ) -> Result<(), RecoveryError> {
        let file = segment.file();
        let first = segment.header.first;
        let end = next.map_or(u64::MAX, |next| next.header.first);
        let mut offset = HEADER_SIZE;
        let mut batch = 0;
        let mut replaced_by_batch = LogIndex(u64::MAX);
        while self.end < end
            && let Some(record) = segment.record(offset, self.end)
        {
            let expected = segment.first_kind().filter(|_| self.end == first);
            let is_expected = |kind: &RecordKind| match expected {
                Some(expected) => *kind == expected,
                None => !matches!(kind, RecordKind::Start | RecordKind::Checkpoint),
            };
            let kind = RecordKind::of(record.kind).filter(is_expected);
            let applied = kind.and_then(|kind| replay(kind, record.body, &mut self.durable));
            if applied.is_none() {
                return Err(RecoveryError::Malformed { file, offset: offset as u64, record: self.end });
            }
            if kind == Some(RecordKind::Start) {
                self.older.cut(self.durable.log.last().index);
            }
            if batch != record.batch {
                batch = record.batch;
                replaced_by_batch = LogIndex(u64::MAX);
            }
            if kind == Some(RecordKind::Append) {
                let first = first_appended(record.body).expect("the record was read");
                replaced_by_batch = replaced_by_batch.min(first);
            }
            offset = record.end;
            self.end += 1;
        }
        let checked = match check_end(segment, next, offset, self.end) {
            Err(_) if bugs.has(Bug::CutsAtFirstDamage) => (None, self.end),
            checked => checked?,
        };
        let last = self.durable.log.last().index;
        self.older.push(segment.header.segment, last);
        self.torn = checked.0;
        self.durable_before = checked.1.max(batch).min(self.end);
        let is_durable = self.durable_before == self.end;
        self.durable_entries = if is_durable { last } else { last.min(replaced_by_batch.previous()) };
        Ok(())
    }
}

/// Checks that no durable record of a segment is missing from the record `position` at `offset` on, which is not there
/// or belongs to the segment `next`. Returns the torn end, and the position before which all records were durable.
fn check_end(
    segment: &Segment<'_>,
    next: Option<&SegmentFile<'_>>,
    offset: usize,
    position: u64,
) -> Result<(Option<TornTail>, u64), RecoveryError> {
    let file = segment.file();
    let next_first = next.map(|next| next.header.first);
    if next_first != Some(position) && segment.is_shortened(offset, position) {
        return Err(RecoveryError::Shortened { file, length: segment.length() as u64 });
    }
    // A segment is created only after all records before it are durable.
    let durable_before = next_first.unwrap_or_else(|| segment.find_durable_before(offset, position));
    if position < durable_before {
        let offset = offset as u64;
        return Err(RecoveryError::Damaged { file, offset, record: position, durable_before });
    }
    // The last batch of a segment may be repeated in the next one. No other batch follows it.
    if let Some(next) = next
        && next.header.first < segment.find_durable_before(offset, position)
    {
        return Err(RecoveryError::Discontinuous { file: next.file() });
    }
    let bytes = segment.remains(offset) as u64;
    Ok(((bytes != 0).then_some(TornTail { file, offset: offset as u64, bytes }), durable_before))
}

#[cfg(test)]
mod tests {
    use super::super::disk_operation::FORMAT_VERSION;
    use super::super::segment::Tail;
    use super::*;
    use crate::injected_bug::NoBugs;
    use crate::log::Log;
    use crate::types::NodeId;
    use alloc::vec;
    use proptest::prelude::*;

    const IDENTITY: Identity = Identity { cluster: 7, node: NodeId::new(1) };
    const JOURNAL_CONFIG: JournalConfig =
        JournalConfig { sector_size: 16, segment_size: 64, preallocated: 0 };

    /// A segment of undamaged records with these bodies. A filler ends a batch.
    fn segment(
        number: u64,
        (first, durable_before): (u64, u64),
        bodies: &[(RecordKind, Vec<u8>)],
    ) -> (String, Vec<u8>) {
        let header = Header {
            version: FORMAT_VERSION,
            starts_with_checkpoint: false,
            identity: IDENTITY,
            segment: number,
            first,
            durable_before,
        };
        let mut tail = Tail::new(&header);
        let mut bytes = vec![];
        for (kind, body) in bodies {
            match kind {
                RecordKind::Filler => bytes.extend(tail.end_batch(16).1.into_vec()),
                _ => tail.push(*kind, |out| out.extend(body)),
            }
        }
        bytes.extend(tail.end_batch(16).1.into_vec());
        bytes.extend([0; 48]);
        (File::Segment(number).to_string(), bytes)
    }

    fn recover(files: &[(String, Vec<u8>)]) -> Result<Recovery, RecoveryError> {
        let files = files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice()));
        Journal::recover(IDENTITY, JOURNAL_CONFIG, NoBugs, files)
    }

    /// The start of a segment on a blank disk that needs no earlier segment than this one.
    fn start(oldest: u8) -> (RecordKind, Vec<u8>) {
        (RecordKind::Start, vec![0, 0, 0, 0, 0, 0, 0, oldest])
    }

    #[test]
    fn a_record_that_no_journal_writes_is_refused() {
        let malformed = |files: &[(String, Vec<u8>)]| match recover(files) {
            Err(RecoveryError::Malformed { record, .. }) => Some(record),
            _ => None,
        };
        let vote = || (RecordKind::HardState, vec![1, 1]);
        let filler = || (RecordKind::Filler, vec![]);
        assert_eq!(
            recover(&[segment(1, (1, 3), &[start(1)])]).map(|it| it.durable),
            Ok(DurableState::default())
        );
        assert_eq!(malformed(&[segment(1, (1, 3), &[vote()])]), Some(1), "no start at the beginning");
        assert_eq!(malformed(&[segment(1, (1, 4), &[start(1), start(1)])]), Some(2), "a second start");
        let gap = (RecordKind::Append, vec![1, 1, 2, 1]);
        assert_eq!(malformed(&[segment(1, (1, 4), &[start(1), gap])]), Some(2), "an entry after a gap");
        let first = || segment(1, (1, 3), &[start(1)]);
        let second = |position| segment(2, (position, position + 2), &[start(1)]);
        let discontinuous = |segments: &[(String, Vec<u8>)]| {
            recover(segments).err() == Some(RecoveryError::Discontinuous { file: File::Segment(2) })
        };
        assert!(discontinuous(&[first(), second(2)]), "a second record at the position of the first filler");
        let longer = |more: &[(RecordKind, Vec<u8>)]| {
            segment(1, (1, 3), &[&[start(1), filler(), vote()], more].concat())
        };
        let repeated = recover(&[longer(&[]), second(3)]).map(|it| it.durable);
        assert_eq!(repeated, Ok(DurableState::default()), "the second segment replaces the last batch");
        assert!(discontinuous(&[longer(&[filler(), vote()]), second(3)]), "another batch after that");
        assert_eq!(recover(&[first(), second(3)]).map(|it| it.report.records), Ok(4));
        let late = recover(&[first(), second(4)]).map(|it| it.durable);
        let file = File::Segment(1);
        assert_eq!(late, Err(RecoveryError::Damaged { file, offset: 144, record: 3, durable_before: 4 }));
    }

    fn kinds() -> impl Strategy<Value = RecordKind> {
        prop::sample::select(vec![
            RecordKind::Checkpoint,
            RecordKind::HardState,
            RecordKind::Append,
            RecordKind::Filler,
            RecordKind::Start,
        ])
    }

    proptest! {
        #[test]
        fn undamaged_records_of_any_content_are_recovered_or_refused(
            bodies in prop::collection::vec((kinds(), prop::collection::vec(0..4u8, 0..12)), 0..6),
            header in (0..4u64, 0..9u64),
        ) {
            let bodies = [&[start(1)][..], &bodies].concat();
            if let Ok(recovery) = recover(&[segment(1, header, &bodies)]) {
                // A log that can be built again entry by entry has no gaps and no descending terms.
                let mut log = Log::after(recovery.durable.log.base());
                recovery.durable.log.entries().iter().for_each(|entry| log.push(entry.clone()));
                prop_assert_eq!(log, recovery.durable.log);
            }
        }
    }
}

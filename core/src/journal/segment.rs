//! The bytes of a segment: a header, then records. The tables are in the documentation of [`journal`](super).

use super::Identity;
use super::disk_operation::{FORMAT_VERSION, File, PaddedBytes};
use super::entry_encoding::NUMBER_END;
use super::record_body::RecordKind;
use super::recovery_error::RecoveryError;
use super::segment_first_record::SegmentStart;
use crate::snapshot::Snapshot;
use crate::types::NodeId;
use alloc::vec::Vec;
use core::cell::OnceCell;
use core::ops::Range;
use crc::{CRC_32_ISCSI, Crc, Table};

/// Takes 16 bytes at once, and the rest one by one.
static CRC: Crc<u32, Table<16>> = Crc::<u32, Table<16>>::new(&CRC_32_ISCSI);

const MAGIC: [u8; 8] = *b"seaworth";

/// The length of a segment's header in bytes.
pub(super) const HEADER_SIZE: usize = 60;

/// The length of a record's header in bytes.
pub(super) const RECORD_HEADER_SIZE: usize = 33;

/// Initial capacity in bytes: a batch of one small command and its filler fits.
const SMALL_BATCH: usize = 256;

/// The header of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Header {
    /// The version of the format.
    pub version: u32,
    /// Whether the first record is a checkpoint, so that no earlier segment is needed. From version 3 on the first record
    /// says which segments are needed.
    pub starts_with_checkpoint: bool,
    /// The cluster and node that the log belongs to.
    pub identity: Identity,
    /// The number of the segment.
    pub segment: u64,
    /// The position of the first record.
    pub first: u64,
    /// The records before this position were durable before the file got its name.
    pub durable_before: u64,
}

impl Header {
    fn encode(&self) -> [u8; HEADER_SIZE] {
        let fields = [
            &MAGIC[..],
            &self.version.to_le_bytes(),
            &u32::from(self.starts_with_checkpoint).to_le_bytes(),
            &self.identity.cluster.to_le_bytes(),
            &self.identity.node.get().to_le_bytes(),
            &self.segment.to_le_bytes(),
            &self.first.to_le_bytes(),
            &self.durable_before.to_le_bytes(),
        ];
        with_checksum(&fields, |fields| CRC.checksum(fields))
    }

    /// Decodes the header of segment `number`, which must belong to `identity`.
    pub(super) fn decode(bytes: &[u8], number: u64, identity: Identity) -> Result<Self, RecoveryError> {
        let file = File::Segment(number);
        let damaged = RecoveryError::DamagedHeader { file };
        let shortened = RecoveryError::Shortened { file, length: bytes.len() as u64 };
        let header = bytes.get(..HEADER_SIZE).ok_or(shortened)?;
        let (mut fields, rest) = header.split_at(HEADER_SIZE - 4);
        let checksum = rest.first_chunk().map(|bytes| u32::from_le_bytes(*bytes));
        if checksum != Some(CRC.checksum(fields)) || fields.split_off(..8) != Some(&MAGIC) {
            return Err(damaged);
        }
        let mut u32 =
            || fields.split_off(..4).and_then(|bytes| bytes.try_into().ok()).map(u32::from_le_bytes);
        let [version, kind] = [u32(), u32()].map(|field| field.expect("the header is longer"));
        if !(1..=FORMAT_VERSION).contains(&version) {
            return Err(RecoveryError::Version { file, version });
        }
        let [cluster, node, segment, first, durable_before] =
            [(); 5].map(|()| u64_from(&mut fields).expect("the header is longer"));
        let sensible =
            kind <= 1 && first <= durable_before && durable_before < NUMBER_END && segment < NUMBER_END;
        let node = NodeId::try_new(node).filter(|_| sensible);
        let node = node.ok_or(RecoveryError::Malformed { file, offset: 0, record: first })?;
        if cluster != identity.cluster {
            return Err(RecoveryError::WrongCluster { file, found: cluster, expected: identity.cluster });
        }
        if node != identity.node {
            return Err(RecoveryError::WrongNode { file, found: node, expected: identity.node });
        }
        if segment != number {
            return Err(RecoveryError::Misnamed { file, segment });
        }
        Ok(Self { version, starts_with_checkpoint: kind == 1, identity, segment, first, durable_before })
    }
}

/// The seed of the record checksums: the checksum of the segment's header. It binds records to this segment, so that a
/// record of another one is invalid here.
fn seed(segment: &[u8]) -> [u8; 4] {
    *segment[..HEADER_SIZE].last_chunk().expect("the header ends with its checksum")
}

/// The bytes of a header: the fields, then their checksum.
///
/// # Panics
/// If the length of fields and checksum is not `SIZE`.
fn with_checksum<const SIZE: usize>(fields: &[&[u8]], checksum: impl FnOnce(&[u8]) -> u32) -> [u8; SIZE] {
    let mut bytes = [0; SIZE];
    let (start, end) = bytes.split_at_mut(SIZE - 4);
    let mut rest = &mut *start;
    for field in fields {
        let place = rest.split_off_mut(..field.len()).expect("the header is as long as its fields");
        place.copy_from_slice(field);
    }
    assert!(rest.is_empty(), "the fields are as long as the header");
    end.copy_from_slice(&checksum(start).to_le_bytes());
    bytes
}

fn u64_from(bytes: &mut &[u8]) -> Option<u64> {
    let number = bytes.split_off(..8)?;
    Some(u64::from_le_bytes(number.try_into().expect("eight bytes")))
}

/// The header of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RecordHeader {
    length: u64,
    position: u64,
    batch: u64,
    kind: u8,
    body_checksum: u32,
}

impl RecordHeader {
    fn encode(&self, seed: [u8; 4]) -> [u8; RECORD_HEADER_SIZE] {
        let fields = [
            &self.length.to_le_bytes()[..],
            &self.position.to_le_bytes(),
            &self.batch.to_le_bytes(),
            &[self.kind],
            &self.body_checksum.to_le_bytes(),
        ];
        with_checksum(&fields, |fields| seeded(seed, fields))
    }

    /// Decodes the header at the start of `bytes`; `None` if its position is not in `positions`, which is checked
    /// before the slower checksum.
    fn decode(bytes: &[u8], seed: [u8; 4], positions: &Range<u64>) -> Option<Self> {
        let (fields, rest) = bytes.split_at_checked(RECORD_HEADER_SIZE - 4)?;
        let mut reader = fields;
        let length = u64_from(&mut reader)?;
        let position = u64_from(&mut reader)?;
        if !positions.contains(&position) || u32::from_le_bytes(*rest.first_chunk()?) != seeded(seed, fields)
        {
            return None;
        }
        let batch = u64_from(&mut reader)?;
        let kind = *reader.split_off_first()?;
        let body_checksum = u32::from_le_bytes(*reader.first_chunk()?);
        Some(Self { length, position, batch, kind, body_checksum })
    }
}

/// Whether `body` is undamaged.
fn is_whole(header: &RecordHeader, body: &[u8]) -> bool {
    match RecordKind::of(header.kind) {
        Some(RecordKind::Filler) => header.body_checksum == 0 && is_zero(body),
        _ => header.body_checksum == CRC.checksum(body),
    }
}

/// A comparison of slices is several times as fast as a loop over their bytes.
fn is_zero(bytes: &[u8]) -> bool {
    static ZEROS: [u8; 1024] = [0; 1024];
    bytes.chunks(ZEROS.len()).all(|chunk| *chunk == ZEROS[..chunk.len()])
}

fn seeded(seed: [u8; 4], fields: &[u8]) -> u32 {
    // In one piece, so that only one byte is left after the blocks of 16.
    let mut bytes = [0; RECORD_HEADER_SIZE];
    bytes[..4].copy_from_slice(&seed);
    bytes[4..].copy_from_slice(fields);
    CRC.checksum(&bytes)
}

/// A segment as read from the disk.
pub(super) struct Segment<'a> {
    pub header: Header,
    seed: [u8; 4],
    bytes: &'a [u8],
    /// Where the zeros at the end of the file begin, once that was needed.
    zeros_start: OnceCell<usize>,
}

/// A record as read from the disk.
pub(super) struct DecodedRecord<'a> {
    /// The number of the kind, which may be unknown.
    pub kind: u8,
    pub body: &'a [u8],
    /// The position of the first record of its batch.
    pub batch: u64,
    /// The offset of the next record.
    pub end: usize,
}

impl<'a> Segment<'a> {
    /// Reads the segment `number` of `identity`.
    pub(super) fn open(bytes: &'a [u8], number: u64, identity: Identity) -> Result<Self, RecoveryError> {
        let header = Header::decode(bytes, number, identity)?;
        Ok(Self { header, seed: seed(bytes), bytes, zeros_start: OnceCell::new() })
    }

    pub(super) fn file(&self) -> File {
        File::Segment(self.header.segment)
    }

    /// The kind of the first record; `None` if it is as for any other record.
    pub(super) fn first_kind(&self) -> Option<RecordKind> {
        match self.header {
            Header { version: 3.., .. } => Some(RecordKind::Start),
            Header { starts_with_checkpoint: true, .. } => Some(RecordKind::Checkpoint),
            _ => None,
        }
    }

    /// The record `position` if it is undamaged at `offset`.
    pub(super) fn record(&self, offset: usize, position: u64) -> Option<DecodedRecord<'a>> {
        let bytes = self.bytes.get(offset..)?;
        let header = RecordHeader::decode(bytes, self.seed, &(position..position + 1))?;
        let length = usize::try_from(header.length).ok()?;
        let body = bytes[RECORD_HEADER_SIZE..].get(..length)?;
        let end = offset + RECORD_HEADER_SIZE + length;
        is_whole(&header, body).then_some(DecodedRecord { kind: header.kind, body, batch: header.batch, end })
    }

    /// Whether the end of the file is missing, so that it holds no more than a part of the record `position` at
    /// `offset`, or of the zeros that follow the last record.
    pub(super) fn is_shortened(&self, offset: usize, position: u64) -> bool {
        let bytes = &self.bytes[offset..];
        let header = RecordHeader::decode(bytes, self.seed, &(position..position + 1));
        let end = header.map_or(0, |header| header.length).saturating_add(RECORD_HEADER_SIZE as u64);
        2 <= self.header.version && (bytes.len() as u64) < end
    }

    /// The highest position before which all records were durable, according to the segment header and to all record
    /// headers from `offset` on. Called when the record `position` at `offset` is damaged: its length cannot be
    /// trusted, so that another record may begin at any byte.
    pub(super) fn find_durable_before(&self, offset: usize, position: u64) -> u64 {
        let remains = self.remains(offset);
        let positions = position..position.saturating_add(remains as u64);
        let starts = (offset..offset + remains).map(|start| &self.bytes[start..]);
        let headers = starts.filter_map(|bytes| RecordHeader::decode(bytes, self.seed, &positions));
        headers.map(|header| header.batch).max().unwrap_or(0).max(self.header.durable_before)
    }

    /// The length of the file in bytes.
    pub(super) fn length(&self) -> usize {
        self.bytes.len()
    }

    /// The number of bytes from `offset` to the last byte that is not zero.
    pub(super) fn remains(&self, offset: usize) -> usize {
        let zeros_start = self.zeros_start.get_or_init(|| {
            // Most of a file may be zeros, which are skipped faster in blocks.
            let mut bytes = self.bytes;
            for size in [1024, 64, 1] {
                while let Some((rest, block)) = bytes.len().checked_sub(size).map(|at| bytes.split_at(at))
                    && is_zero(block)
                {
                    bytes = rest;
                }
            }
            bytes.len()
        });
        zeros_start.saturating_sub(offset)
    }
}

/// The end of the segment that is being written, and the next batch.
#[derive(Debug, Default)]
pub(super) struct Tail {
    seed: [u8; 4],
    /// The position of the next record.
    position: u64,
    /// The position of the first record of the batch.
    batch: u64,
    /// The offset of the batch in the file.
    offset: u64,
    bytes: Vec<u8>,
}

impl Tail {
    /// The tail before the first segment, whose first record will be `position`.
    pub(super) fn before(position: u64) -> Self {
        Self { position, ..Self::default() }
    }

    /// The tail of a new segment. The segment's header belongs to the first batch.
    pub(super) fn new(header: &Header) -> Self {
        let mut bytes = Vec::with_capacity(SMALL_BATCH);
        bytes.extend(header.encode());
        Self { seed: seed(&bytes), position: header.first, batch: header.first, offset: 0, bytes }
    }

    /// The position of the next record.
    pub(super) fn position(&self) -> u64 {
        self.position
    }

    /// The length of the segment in bytes, without the batch.
    pub(super) fn offset(&self) -> u64 {
        self.offset
    }

    /// Whether the batch is empty.
    pub(super) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Adds a record to the batch.
    pub(super) fn push(&mut self, kind: RecordKind, encode: impl FnOnce(&mut Vec<u8>)) {
        let start = self.bytes.len();
        self.bytes.extend([0; RECORD_HEADER_SIZE]);
        encode(&mut self.bytes);
        let body = &self.bytes[start + RECORD_HEADER_SIZE..];
        let header = self.next_header(kind, body.len() as u64, CRC.checksum(body));
        self.bytes[start..start + RECORD_HEADER_SIZE].copy_from_slice(&header);
    }

    /// Ends the batch with a filler up to the end of a sector. Returns its offset in the file and its bytes.
    pub(super) fn end_batch(&mut self, sector_size: u64) -> (u64, PaddedBytes) {
        let length = (self.bytes.len() + RECORD_HEADER_SIZE) as u64;
        let zeros = (self.offset + length).next_multiple_of(sector_size) - self.offset - length;
        // Readers check the zeros of a filler directly, which is faster than a checksum.
        let filler = self.next_header(RecordKind::Filler, zeros, 0);
        self.bytes.extend(filler);
        let next = Vec::with_capacity(SMALL_BATCH);
        let zeros = usize::try_from(zeros).expect("a sector fits into memory");
        let batch = PaddedBytes { bytes: core::mem::replace(&mut self.bytes, next), zeros };
        let offset = self.offset;
        self.batch = self.position;
        self.offset += batch.len() as u64;
        (offset, batch)
    }

    /// The header of the next record.
    fn next_header(&mut self, kind: RecordKind, length: u64, body_checksum: u32) -> [u8; RECORD_HEADER_SIZE] {
        let header = RecordHeader {
            length,
            position: self.position,
            batch: self.batch,
            kind: kind as u8,
            body_checksum,
        };
        self.position += 1;
        header.encode(self.seed)
    }
}

/// The first record of a segment that has one of this kind.
pub(super) fn start(segment: &Segment<'_>) -> Option<SegmentStart<Option<Snapshot>>> {
    segment.first_kind().filter(|kind| *kind == RecordKind::Start)?;
    let record = segment.record(HEADER_SIZE, segment.header.first)?;
    SegmentStart::decode(record.body).filter(|_| record.kind == RecordKind::Start as u8)
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec;
    use proptest::prelude::*;

    const IDENTITY: Identity = Identity { cluster: 7, node: NodeId::new(1) };

    fn header() -> Header {
        Header {
            version: FORMAT_VERSION,
            starts_with_checkpoint: true,
            identity: IDENTITY,
            segment: 3,
            first: 10,
            durable_before: 12,
        }
    }

    /// The header with some bytes changed and a correct checksum.
    fn forged(at: usize, bytes: &[u8]) -> Vec<u8> {
        let mut forged = header().encode();
        forged[at..at + bytes.len()].copy_from_slice(bytes);
        let (fields, checksum) = forged.split_at_mut(HEADER_SIZE - 4);
        checksum.copy_from_slice(&CRC.checksum(fields).to_le_bytes());
        forged.to_vec()
    }

    #[test]
    fn each_invalid_header_has_its_own_error() {
        let file = File::Segment(3);
        let decode = |bytes: &[u8]| Header::decode(bytes, 3, IDENTITY);
        let malformed = |record| Err(RecoveryError::Malformed { file, offset: 0, record });
        assert_eq!(decode(&header().encode()), Ok(header()));
        assert_eq!(decode(&forged(8, &[4])), Err(RecoveryError::Version { file, version: 4 }));
        assert_eq!(decode(&forged(0, b"s")), Ok(header()));
        assert_eq!(decode(&forged(0, b"S")), Err(RecoveryError::DamagedHeader { file }));
        assert_eq!(
            decode(&forged(16, &[8])),
            Err(RecoveryError::WrongCluster { file, found: 8, expected: 7 })
        );
        let found = NodeId::new(2);
        let expected = NodeId::new(1);
        assert_eq!(decode(&forged(24, &[2])), Err(RecoveryError::WrongNode { file, found, expected }));
        assert_eq!(decode(&forged(32, &[4])), Err(RecoveryError::Misnamed { file, segment: 4 }));
        assert_eq!(decode(&forged(12, &[2])), malformed(10), "an unknown kind");
        assert_eq!(decode(&forged(24, &[0])), malformed(10), "node 0");
        assert_eq!(decode(&forged(40, &[13])), malformed(13), "durable_before below first");
        assert_eq!(decode(&forged(48, &[0xff; 8])), malformed(10), "a position out of range");
        for length in 0..HEADER_SIZE {
            let short = &header().encode()[..length];
            assert_eq!(decode(short), Err(RecoveryError::Shortened { file, length: length as u64 }));
        }
    }

    #[test]
    fn a_record_longer_than_its_segment_is_invalid() {
        for length in [1, 1 << 32, u64::MAX] {
            let record = RecordHeader { length, position: 10, batch: 10, kind: 4, body_checksum: 0 };
            let bytes = [&header().encode()[..], &record.encode(seed(&header().encode()))].concat();
            let segment = Segment::open(&bytes, 3, IDENTITY).expect("the header is undamaged");
            assert!(segment.record(HEADER_SIZE, 10).is_none());
        }
    }

    #[test]
    fn a_filler_with_a_byte_other_than_zero_is_invalid() {
        let mut tail = Tail::new(&header());
        let bytes = tail.end_batch(200).1.into_vec();
        let filler = |bytes: &[u8]| {
            Segment::open(bytes, 3, IDENTITY)
                .expect("the header is undamaged")
                .record(HEADER_SIZE, 10)
                .is_some()
        };
        assert!(filler(&bytes));
        for at in HEADER_SIZE..bytes.len() {
            let mut other = bytes.clone();
            other[at] ^= 0x10;
            assert!(!filler(&other), "byte {at}");
        }
    }

    #[test]
    fn a_record_of_another_segment_is_invalid() {
        let mut other = Tail::new(&Header { segment: 2, ..header() });
        other.push(RecordKind::HardState, |out| out.extend([1, 1]));
        let other = other.end_batch(1).1.into_vec();
        let bytes = [&header().encode()[..], &other[HEADER_SIZE..]].concat();
        let segment = Segment::open(&bytes, 3, IDENTITY).expect("the header is undamaged");
        assert!(segment.record(HEADER_SIZE, 10).is_none());
        assert_eq!(segment.find_durable_before(HEADER_SIZE, 10), 12);
    }

    /// A checksum may end with zeros, which look like unwritten bytes.
    #[test]
    fn a_later_batch_is_found_also_if_it_ends_with_zeros() {
        let zeros = (1..2000).filter(|first| {
            let mut tail = Tail::new(&Header { first: *first, durable_before: *first, ..header() });
            tail.push(RecordKind::HardState, |out| out.extend([1, 1]));
            let mut bytes = tail.end_batch(1).1.into_vec();
            bytes[HEADER_SIZE] ^= 1;
            bytes.extend(tail.end_batch(512).1.into_vec());
            let segment = Segment::open(&bytes, 3, IDENTITY).expect("the header is undamaged");
            assert_eq!(segment.find_durable_before(HEADER_SIZE, *first), first + 2);
            segment.remains(0) < HEADER_SIZE + 3 * RECORD_HEADER_SIZE + 2
        });
        assert!(0 < zeros.count(), "some end with a zero");
    }

    proptest! {
        #[test]
        fn batches_end_at_sector_boundaries_and_records_are_consecutive(
            batches in prop::collection::vec(prop::collection::vec(0..200usize, 0..4), 1..6),
            sector_size in 1..300u64,
        ) {
            let mut tail = Tail::new(&header());
            let mut bytes = vec![];
            let mut lengths = vec![];
            for batch in batches {
                for length in batch {
                    tail.push(RecordKind::HardState, |out| out.resize(out.len() + length, 1));
                    lengths.push(Some(length));
                }
                let (offset, batch) = tail.end_batch(sector_size);
                lengths.push(None);
                prop_assert_eq!(offset, bytes.len() as u64);
                prop_assert_eq!(offset % sector_size, 0);
                bytes.extend(batch.into_vec());
            }
            let segment = Segment::open(&bytes, 3, IDENTITY).expect("the header is undamaged");
            let mut offset = HEADER_SIZE;
            for (position, length) in (10..).zip(lengths) {
                let record = segment.record(offset, position).expect("the record was written");
                prop_assert_eq!(record.kind == RecordKind::Filler as u8, length.is_none());
                prop_assert!(length.is_none_or(|length| record.body.len() == length));
                offset = record.end;
            }
            prop_assert_eq!((offset, tail.offset()), (bytes.len(), bytes.len() as u64));
        }
    }
}

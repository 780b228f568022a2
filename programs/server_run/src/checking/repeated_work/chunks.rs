//! Cuts what a node sends or writes into chunks, so that the same data is recognized when it comes again.
//!
//! The content decides where a chunk ends. A header that changes with each attempt, or a write that the kernel splits elsewhere, therefore
//! changes only the chunks around it.

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// A shorter chunk is ignored, because it is probably a heartbeat, a probe or an acknowledgement.
const CHUNK_MIN: usize = 200;
const CHUNK_MAX: usize = 1_024;

/// A chunk ends where this many top bits of the rolling hash are zero, which happens about every 512 bytes.
const BOUNDARY_BITS: u32 = 9;
/// The multiplier of the rolling hash.
const GEAR: u64 = 0x9E37_79B9_7F4A_7C15;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Chunk {
    pub(super) hash: u64,
    pub(super) bytes: u64,
}

/// Cuts up the data of one stream or file.
#[derive(Default)]
pub(super) struct Chunker {
    /// The hash of the last data that was not filler, and the bytes of filler since then.
    anchor: u64,
    filler: u64,
}

impl Chunker {
    pub(super) fn cut(&mut self, mut data: &[u8]) -> Vec<Chunk> {
        let mut chunks = Vec::new();
        while !data.is_empty() {
            let (chunk, rest) = data.split_at(end_of_chunk(data));
            let hash = self.hash(chunk);
            if CHUNK_MIN <= chunk.len() {
                chunks.push(Chunk { hash, bytes: chunk.len() as u64 });
            }
            data = rest;
        }
        chunks
    }

    /// Hashes a chunk. Filler, such as the zeros in a database's pages, is identified by its position instead, because
    /// otherwise one large transfer would seem to repeat itself.
    fn hash(&mut self, chunk: &[u8]) -> u64 {
        if chunk.iter().any(|byte| *byte != chunk[0]) {
            *self = Self { anchor: xxh3_64(chunk), filler: 0 };
            return self.anchor;
        }
        let place = self.filler / CHUNK_MAX as u64;
        self.filler += chunk.len() as u64;
        xxh3_64_with_seed(&(place << 8 | u64::from(chunk[0])).to_le_bytes(), self.anchor)
    }
}

fn end_of_chunk(data: &[u8]) -> usize {
    let data = &data[..data.len().min(CHUNK_MAX)];
    let mut hash = 0_u64;
    for (place, byte) in data.iter().enumerate() {
        hash = (hash << 1).wrapping_add(GEAR.wrapping_mul(u64::from(*byte) + 1));
        if CHUNK_MIN <= place && *byte != data[place - 1] && BOUNDARY_BITS <= hash.leading_zeros() {
            return place + 1;
        }
    }
    data.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn hashes(writes: &mut dyn Iterator<Item = &[u8]>) -> Vec<u64> {
        let mut chunker = Chunker::default();
        writes.flat_map(|data| chunker.cut(data)).map(|chunk| chunk.hash).collect()
    }

    #[test]
    fn most_chunks_survive_another_header_and_other_splits() {
        let body = Vec::from_iter((0..8_192_u64).flat_map(|word| xxh3_64(&word.to_le_bytes()).to_le_bytes()));
        let first = hashes(&mut [&b"attempt 9"[..], &body].concat().chunks(32_768));
        let second = hashes(&mut [&b"attempt 10"[..], &body].concat().chunks(20_000));
        let shared = second.iter().filter(|hash| first.contains(hash)).count();
        assert!(first.len() * 3 / 4 < shared, "{shared} of {}", first.len());
    }

    #[test]
    fn zeros_do_not_repeat_within_one_transfer() {
        let all = hashes(&mut vec![0; 1 << 20].chunks(65_536));
        assert_eq!(BTreeSet::from_iter(&all).len(), all.len());
    }
}

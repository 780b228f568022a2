//! Counts how often the same data has gone over one link, or into the files of one node.

use super::chunks::{Chunk, Chunker};
use seaworthy_engine::base::time::{Span, Time};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Work is substantial if at least this much different data is repeated.
const SUBSTANTIAL_BYTES: u64 = 4 << 10;

/// The most chunks that a tally remembers, which is about 40 MiB of data. Anything larger reaches the data limit before it counts as
/// repeated.
const CHUNKS_MAX: usize = 1 << 16;

/// Work that was done this recently is still going on, however frequent it used to be.
const LAST_MOMENTS: Span = Span::millis(500);

/// Repeated data is dominant if there is at least this many times as much of it as of new data.
const DOMINANCE_FACTOR: u64 = 4;

/// How often and when one thing has happened.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rhythm {
    pub(super) count: u64,
    pub(super) first: Time,
    pub(super) last: Time,
    longest_gap: Span,
}

/// One write or send.
pub(super) struct Output<'a> {
    pub(super) at: Time,
    /// The number of the stream or file.
    pub(super) flow: u64,
    /// Whether the data goes to the beginning of a file.
    pub(super) starts_over: bool,
    pub(super) path: Option<Rc<str>>,
    pub(super) data: &'a [u8],
}

/// Data that keeps being sent or written.
#[derive(Clone, Debug)]
pub(super) struct Repetition {
    pub(super) rhythm: Rhythm,
    /// How many of the repetitions no client had asked for.
    pub(super) unprompted: u64,
    /// Roughly how much data is repeated each time.
    pub(super) bytes: u64,
    /// One of the files that the data last went to.
    pub(super) path: Option<Rc<str>>,
    /// Whether little other data went the same way. A transfer that resends some data but makes progress has a good
    /// share of new data.
    pub(super) is_dominant: bool,
}

#[derive(Default)]
pub(super) struct Tally {
    chunkers: BTreeMap<u64, Chunker>,
    chunks: BTreeMap<u64, KnownChunk>,
    new_bytes: u64,
    repeated_bytes: u64,
}

struct KnownChunk {
    rhythm: Rhythm,
    unprompted: u64,
    /// The run's count of prompts when the chunk was last seen.
    prompts: u64,
    bytes: u64,
    path: Option<Rc<str>>,
}

impl Rhythm {
    pub(super) fn new(at: Time) -> Self {
        Self { count: 1, first: at, last: at, longest_gap: Span::ZERO }
    }

    /// Adds an occurrence, and returns whether it counted. Several at one instant count as one.
    pub(super) fn add(&mut self, at: Time) -> bool {
        if at == self.last {
            return false;
        }
        self.count += 1;
        self.longest_gap = self.longest_gap.max(at - self.last);
        self.last = at;
        true
    }

    /// The mean time between two occurrences.
    pub(super) fn period(self) -> Span {
        (self.last - self.first) / (self.count - 1).max(1)
    }

    /// Whether it repeats, and the current gap is not yet much longer than twice the longest so far.
    pub(super) fn goes_on_at(self, now: Time) -> bool {
        1 < self.count && now <= self.last + self.longest_gap * 2 + LAST_MOMENTS
    }
}

impl Tally {
    /// Counts the chunks of one output. `prompts` is the number of events so far that gave a node a reason to work.
    pub(super) fn add(&mut self, output: &Output<'_>, prompts: u64) {
        let chunker = self.chunkers.entry(output.flow).or_default();
        if output.starts_over {
            *chunker = Chunker::default();
        }
        for Chunk { hash, bytes } in chunker.cut(output.data) {
            let Some(known) = self.chunks.get_mut(&hash) else {
                self.make_room();
                self.new_bytes += bytes;
                let rhythm = Rhythm::new(output.at);
                self.chunks.insert(hash, KnownChunk { rhythm, unprompted: 0, prompts, bytes, path: None });
                continue;
            };
            if known.rhythm.add(output.at) {
                self.repeated_bytes += bytes;
                let was_prompted = known.prompts != prompts;
                known.unprompted += u64::from(!was_prompted);
                known.prompts = prompts;
                known.path.clone_from(&output.path);
            }
        }
    }

    /// If the tally is full, forgets the chunks that were seen only once, or all chunks if that frees less than half of it.
    fn make_room(&mut self) {
        if self.chunks.len() < CHUNKS_MAX {
            return;
        }
        self.chunks.retain(|_, chunk| 1 < chunk.rhythm.count);
        if CHUNKS_MAX / 2 < self.chunks.len() {
            self.chunks.clear();
        }
    }

    /// The most frequently repeated data of substantial size that is still being repeated at the time `now`.
    pub(super) fn repetition(&self, now: Time) -> Option<Repetition> {
        let mut current = Vec::from_iter(self.chunks.values().filter(|chunk| chunk.rhythm.goes_on_at(now)));
        current.sort_by_key(|chunk| Reverse(chunk.rhythm.count));
        // Skip the most frequent chunks until they add up to a substantial size. A few, such as a header or an empty page, may come far
        // more often than the work as a whole.
        let mut sum = 0;
        let typical = current.iter().find(|chunk| {
            sum += chunk.bytes;
            SUBSTANTIAL_BYTES <= sum
        })?;
        let at_least_half_as_frequent =
            current.iter().filter(|chunk| typical.rhythm.count <= 2 * chunk.rhythm.count);
        Some(Repetition {
            rhythm: typical.rhythm,
            unprompted: typical.unprompted,
            bytes: at_least_half_as_frequent.map(|chunk| chunk.bytes).sum(),
            path: typical.path.clone(),
            is_dominant: DOMINANCE_FACTOR * self.new_bytes <= self.repeated_bytes,
        })
    }
}

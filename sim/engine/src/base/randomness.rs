//! The only source of random decisions: [`Randomness`] draws a choice, a yes or no, or an amount. A draw of 0 always
//! gives the least disruptive result: the first choice, no, or the smallest amount.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use seaworthy_core::types::NodeId;

/// An independent sequence of random numbers. Removing a fault or a client from a scenario doesn't change what the
/// other streams draw.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// The choice of a swarm's scenario.
    Swarm,
    /// The faults of one nemesis, by its position in the scenario.
    Nemesis(usize),
    /// The targets of the timeline's actions.
    Timeline,
    /// The seeds of a node's election timers.
    Timers(NodeId),
    /// A node's disk: how long syncs take, and which writes survive a crash.
    Disk(NodeId),
    /// The messages from one node to another.
    Link(NodeId, NodeId),
    /// A client's decisions, by number.
    Client(u32),
    /// The messages between one client and the nodes, both ways.
    ClientLink(u32),
}

impl Stream {
    /// The number of the generator's stream. It must not change, or every seed means another run.
    fn slot(self) -> usize {
        fn node(id: NodeId) -> usize {
            usize::try_from(id.get()).expect("a cluster is small") % NODE_SLOTS
        }
        match self {
            Self::Swarm => 0,
            Self::Timeline => 1,
            Self::Nemesis(position) => FIRST_NEMESIS + position % NEMESIS_SLOTS,
            Self::Timers(id) => FIRST_TIMERS + node(id),
            Self::Disk(id) => FIRST_DISK + node(id),
            Self::Link(from, to) => FIRST_LINK + node(from) * NODE_SLOTS + node(to),
            Self::Client(client) => FIRST_CLIENT + client as usize % CLIENT_SLOTS,
            Self::ClientLink(client) => FIRST_CLIENT_LINK + client as usize % CLIENT_SLOTS,
        }
    }
}

// How many nemeses, nodes and clients have streams of their own.
const NEMESIS_SLOTS: usize = 48;
const NODE_SLOTS: usize = 16;
const CLIENT_SLOTS: usize = 256;

// Each kind of stream has a block of slots, which begins where the previous block ends.
const FIRST_NEMESIS: usize = 16;
const FIRST_TIMERS: usize = FIRST_NEMESIS + NEMESIS_SLOTS;
const FIRST_DISK: usize = FIRST_TIMERS + NODE_SLOTS;
const FIRST_LINK: usize = FIRST_DISK + NODE_SLOTS;
const FIRST_CLIENT: usize = FIRST_LINK + NODE_SLOTS * NODE_SLOTS;
const FIRST_CLIENT_LINK: usize = FIRST_CLIENT + CLIENT_SLOTS;

/// The number of streams.
const STREAMS: usize = FIRST_CLIENT_LINK + CLIENT_SLOTS;

/// The random numbers of one run.
#[derive(Clone, Debug)]
pub struct Randomness {
    source: Source,
}

#[derive(Clone, Debug)]
enum Source {
    /// One ChaCha8 key, with a separate generator for each [`Stream`] that is created on its first draw.
    Seeded { seed: u64, streams: Vec<Option<Box<ChaCha8Rng>>> },
    /// A fuzzer's input. When it runs out, every draw is 0.
    Bytes { bytes: Vec<u8>, position: usize },
}

/// Draws a number from `0..bound` by multiplying and shifting (Lemire 2019). Without rejection the bias is below bound / 2^64.
#[inline]
fn scaled(generator: &mut ChaCha8Rng, bound: u64) -> u64 {
    ((u128::from(generator.next_u64()) * u128::from(bound)) >> 64) as u64
}

impl Randomness {
    /// Creates a source of random numbers from a seed.
    pub fn seeded(seed: u64) -> Self {
        Self { source: Source::Seeded { seed, streams: vec![None; STREAMS] } }
    }

    /// Creates a source that draws from a fuzzer's input. Once the input runs out, every draw is 0.
    pub fn from_bytes(bytes: &[u8]) -> Self {
        Self { source: Source::Bytes { bytes: bytes.to_vec(), position: 0 } }
    }

    /// Draws a number uniformly from `0..bound`.
    ///
    /// # Panics
    /// Panics if `bound` is 0.
    pub fn below(&mut self, stream: Stream, bound: u64) -> u64 {
        assert!(bound > 0, "a draw from an empty range");
        if bound == 1 {
            return 0;
        }
        if let Source::Seeded { streams, .. } = &mut self.source
            && let Some(generator) = &mut streams[stream.slot()]
        {
            return scaled(generator, bound);
        }
        self.below_from_any_source(stream, bound)
    }

    /// The slow path of `below`. It is a separate function so that the usual case needs only a few instructions.
    #[inline(never)]
    fn below_from_any_source(&mut self, stream: Stream, bound: u64) -> u64 {
        match &mut self.source {
            Source::Seeded { seed, streams } => {
                let slot = stream.slot();
                let generator = streams[slot].get_or_insert_with(|| {
                    let mut generator = ChaCha8Rng::seed_from_u64(*seed);
                    generator.set_stream(slot as u64);
                    Box::new(generator)
                });
                scaled(generator, bound)
            }
            Source::Bytes { bytes, position } => {
                // Consume only as many bytes as the largest result needs.
                let width = (u64::BITS - (bound - 1).leading_zeros()).div_ceil(8) as usize;
                let end = (*position + width).min(bytes.len());
                let word = bytes[*position..end].iter().fold(0, |word, byte| word << 8 | u64::from(*byte));
                *position = end;
                word % bound
            }
        }
    }

    /// Returns true with a probability of `ppm` parts per million. If the result is certain, no random number is
    /// consumed.
    #[inline]
    pub fn chance(&mut self, stream: Stream, ppm: u32) -> bool {
        const WHOLE: u64 = 1_000_000;
        match u64::from(ppm) {
            0 => false,
            WHOLE.. => true,
            // The highest draws mean yes, so that a draw of 0 means no.
            parts => self.below(stream, WHOLE) >= WHOLE - parts,
        }
    }

    /// Draws a number uniformly from `min..=max`. Returns `min` if the range is empty.
    pub fn between(&mut self, stream: Stream, min: u64, max: u64) -> u64 {
        match max.checked_sub(min) {
            None => min,
            Some(u64::MAX) => self.word(stream),
            Some(range) => min + self.below(stream, range + 1),
        }
    }

    /// Draws an index into `weights`, with a probability proportional to its weight. Returns 0 if all the weights are
    /// 0.
    pub fn weighted(&mut self, stream: Stream, weights: &[u32]) -> usize {
        let total: u64 = weights.iter().map(|weight| u64::from(*weight)).sum();
        if total == 0 {
            return 0;
        }
        let mut point = self.below(stream, total);
        for (position, weight) in weights.iter().enumerate() {
            match point.checked_sub(u64::from(*weight)) {
                None => return position,
                Some(rest) => point = rest,
            }
        }
        unreachable!("the point lies below the total")
    }

    /// Draws a seed for a replica's own random number generator.
    pub fn word(&mut self, stream: Stream) -> u64 {
        self.below(stream, u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_always_gives_the_same_draws() {
        let mut random = Randomness::seeded(42);
        let draws: Vec<u64> = (0..4).map(|_| random.below(Stream::Swarm, 1000)).collect();
        let other: Vec<u64> = (0..4).map(|_| random.below(Stream::Timeline, 1000)).collect();
        insta::assert_snapshot!(format!("{draws:?} {other:?}"));
    }

    #[test]
    fn a_draw_from_one_stream_does_not_change_the_others() {
        let mut idle = Randomness::seeded(7);
        let mut busy = Randomness::seeded(7);
        for _ in 0..100 {
            busy.below(Stream::Client(3), 10);
        }
        assert_eq!(idle.word(Stream::Swarm), busy.word(Stream::Swarm));
    }

    #[test]
    fn bytes_draw_0_when_they_run_out() {
        let mut random = Randomness::from_bytes(&[]);
        assert_eq!(random.below(Stream::Swarm, 1 << 40), 0);
        assert!(!random.chance(Stream::Swarm, 999_999));
        assert_eq!(random.between(Stream::Swarm, 5, 9), 5);
    }

    #[test]
    fn all_answers_are_about_equally_likely() {
        let mut random = Randomness::seeded(1);
        let mut seen = [0; 6];
        for _ in 0..6000 {
            seen[random.below(Stream::Swarm, 6) as usize] += 1;
        }
        assert!(seen.iter().all(|count| (800..1200).contains(count)), "{seen:?}");
    }
}

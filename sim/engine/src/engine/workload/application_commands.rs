//! Generates the clients' commands for a user's application, by passing random bytes to its generator.

use super::command_source::{CommandSource, NextFinalRead, Wanted};
use crate::base::history::{ClientId, Completion};
use crate::base::randomness::{Randomness, Stream};
use crate::base::time::Time;
use arbitrary::{Arbitrary, Unstructured};
use seaworthy_core::Application;
use seaworthy_core::encoding::Encoding;
use seaworthy_core::types::NodeId;
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Makes a command from random bytes and from the latest answers, the newest last.
pub(crate) type Generate<A> = dyn Fn(&mut Unstructured<'_>, &[<A as Application>::Answer]) -> arbitrary::Result<<A as Application>::Command>
    + Send
    + Sync;

/// The number of random bytes for one command.
const BYTES_PER_COMMAND: usize = 128;

/// The number of answers that a generator sees.
const ANSWERS_KEPT: usize = 16;

/// How many distinct reads the final reads repeat.
const READS_KEPT: usize = 8;

/// How often a command is drawn to get a read or a write. An application may have only one of the two.
const ATTEMPTS_MAX: u64 = 32;

/// Calls a generator for each command.
pub(crate) struct ApplicationCommands<A: Application> {
    generate: Arc<Generate<A>>,
    answers: Vec<A::Answer>,
    /// The first distinct reads that were answered, each with its encoding. They are the only known way to read the data back.
    reads: Vec<(A::Command, Vec<u8>)>,
    final_reads: Vec<(A::Command, NodeId)>,
}

impl<A: Application> ApplicationCommands<A> {
    pub(crate) fn new(generate: Arc<Generate<A>>) -> Self {
        Self { generate, answers: Vec::new(), reads: Vec::new(), final_reads: Vec::new() }
    }
}

impl<A: Application> CommandSource<A> for ApplicationCommands<A> {
    fn next(&mut self, client: ClientId, number: u64, wanted: Wanted, random: &mut Randomness) -> A::Command {
        // The number keeps commands apart when the input of a fuzzer has run out.
        let seed = random.word(Stream::Client(client.0)) ^ number;
        let mut last = None;
        for attempt in 0..ATTEMPTS_MAX {
            let bytes = random_bytes(seed, attempt);
            let Ok(command) = (self.generate)(&mut Unstructured::new(&bytes), &self.answers) else {
                continue;
            };
            let is_wanted = match wanted {
                Wanted::Any => true,
                Wanted::Read | Wanted::LastRead => A::is_read(&command),
                Wanted::LastWrite => !A::is_read(&command),
            };
            if is_wanted {
                return command;
            }
            last = Some(command);
        }
        last.expect("the generator of commands must not fail each time, not even before the first answer")
    }

    fn ended(&mut self, _: ClientId, command: &A::Command, completion: &mut Completion<A::Answer>) {
        let Completion::Ok(answer) = completion else { return };
        if self.answers.len() == ANSWERS_KEPT {
            self.answers.remove(0);
        }
        self.answers.push(answer.clone());
        if self.reads.len() < READS_KEPT && A::is_read(command) {
            let bytes = command.to_bytes();
            let is_new = self.reads.iter().all(|(_, other)| *other != bytes);
            if is_new {
                self.reads.push((command.clone(), bytes));
            }
        }
    }

    fn begin_final_reads(&mut self, _: Time, nodes: &[NodeId]) {
        let reads_at =
            |node: &NodeId| Vec::from_iter(self.reads.iter().map(|(read, _)| (read.clone(), *node)));
        self.final_reads = nodes.iter().rev().flat_map(reads_at).collect();
    }

    fn next_final_read(&mut self, _: Time, _: ClientId) -> NextFinalRead<A::Command> {
        self.final_reads.pop().map_or(NextFinalRead::Done, |(read, node)| NextFinalRead::Ask(read, node))
    }
}

fn random_bytes(seed: u64, attempt: u64) -> [u8; BYTES_PER_COMMAND] {
    let mut bytes = [0; BYTES_PER_COMMAND];
    for (number, word) in (attempt << 32..).zip(bytes.as_chunks_mut().0) {
        *word = xxh3_64_with_seed(&number.to_le_bytes(), seed).to_le_bytes();
    }
    bytes
}

/// How the random bytes of one value are skewed.
#[derive(Clone, Copy)]
enum ByteStyle {
    Uniform,
    Extreme,
    Small,
    /// Mostly zeros, because a wide number is only small if its higher bytes are zero.
    Sparse,
}

/// Generates a value whose numbers are mostly small. With uniform bytes, two commands would hardly ever name the same
/// account or key, and so could not conflict.
pub(crate) fn mostly_small<T: for<'a> Arbitrary<'a>>(random: &mut Unstructured<'_>) -> arbitrary::Result<T> {
    /// `derive(Arbitrary)` chooses a variant by the first four bytes, which stay uniform.
    const VARIANT: usize = 4;
    /// The odds out of 256 that the sparse style draws a small byte instead of 0.
    const SPARSE_ODDS: u8 = 48;
    /// The odds out of 256 that an extreme byte is 0 instead of 255.
    const EXTREME_ZERO_ODDS: u8 = 32;
    /// Small bytes are below this.
    const SMALL: u8 = 4;
    let style = match random.int_in_range(0..=15_u8)? {
        0 | 1 => ByteStyle::Uniform,
        2 => ByteStyle::Extreme,
        3..10 => ByteStyle::Small,
        _ => ByteStyle::Sparse,
    };
    let mut bytes = random.bytes(random.len())?.to_vec();
    for (place, byte) in bytes.iter_mut().skip(VARIANT).enumerate() {
        *byte = match style {
            ByteStyle::Uniform => *byte,
            ByteStyle::Extreme if *byte < EXTREME_ZERO_ODDS => 0,
            ByteStyle::Extreme => u8::MAX,
            ByteStyle::Small => *byte % SMALL,
            ByteStyle::Sparse if place == 0 || *byte < SPARSE_ODDS => *byte % SMALL,
            ByteStyle::Sparse => 0,
        };
    }
    Unstructured::new(&bytes).arbitrary()
}

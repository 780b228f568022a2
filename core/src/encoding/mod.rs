//! Commands, answers and states as bytes, for logs and snapshots.
//!
//! Types with serde's `Serialize` and `Deserialize` have both traits of this module already, in the format of
//! [postcard](https://docs.rs/postcard). It stores no names, which has two consequences:
//!
//! - Stored data is only readable while fields and variants keep their order. Add new variants at the end.
//! - The attributes `flatten`, `tag`, `untagged` and `skip_serializing_if` do not work. The simulator reports that.
//!
//! Other types implement the traits by hand, as those of the key-value store do.

mod primitives;
mod piece_reader;
#[cfg(feature = "serde")]
mod by_serde;

pub use piece_reader::PieceReader;
pub use primitives::{DecodeError, Problem};
pub(crate) use primitives::{Reader, put_bytes, put_list, put_option, put_pair, put_varint};

use alloc::vec::Vec;

/// A command or an answer as bytes.
pub trait Encoding: Sized {
    /// [`ByHand`] in every implementation outside of this crate. The simulator derives a workload and a text form for
    /// commands that are encoded [`BySerde`].
    type Method;

    /// Appends the value to `out`. Equal values must have equal bytes.
    fn encode(&self, out: &mut Vec<u8>);

    /// Decodes the value at the start of `bytes`, and returns it with the bytes after it. Must accept any input.
    ///
    /// # Errors
    /// [`Problem::Incomplete`] if the bytes end too early, otherwise the first problem.
    fn decode(bytes: &[u8]) -> Result<(Self, &[u8]), DecodeError>;

    /// The encoded value.
    fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.encode(&mut bytes);
        bytes
    }
}

/// The state of an application as bytes. Both methods run beside the steps of a node, which they never delay.
pub trait StateEncoding: Sized {
    /// The state in pieces of at most some hundred kilobytes, each encoded when it is needed. Equal states must have
    /// equal bytes.
    fn encode_in_pieces(&self) -> impl Iterator<Item = Vec<u8>>;

    /// Restores the state that was encoded. Must accept any input.
    ///
    /// # Errors
    /// The first problem and its position.
    fn restore(pieces: &mut PieceReader<'_>) -> Result<Self, DecodeError>;
}

/// The [`Encoding::Method`] of types with `Serialize` and `Deserialize`.
#[derive(Debug)]
pub enum BySerde {}

/// The [`Encoding::Method`] of all other types.
#[derive(Debug)]
pub enum ByHand {}

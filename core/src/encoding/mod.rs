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

/// Converts a command or an answer to and from bytes.
pub trait Encoding: Sized {
    /// Set this to [`ByHand`] in your own implementations. For commands that are encoded [`BySerde`], the simulator
    /// derives a workload and a text form automatically.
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

/// Converts an application's state to and from bytes. Both methods run in the background, so they never delay a node's
/// steps.
pub trait StateEncoding: Sized {
    /// Encodes the state lazily, in pieces of at most a few hundred kilobytes. Equal states must produce the same
    /// bytes.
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

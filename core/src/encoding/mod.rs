//! Encodes commands, answers and states as bytes, for logs and snapshots.
//!
//! Any type that implements serde's `Serialize` and `Deserialize` already implements both of this module's traits,
//! using the [postcard](https://docs.rs/postcard) format. Postcard doesn't store names, which has two consequences:
//!
//! - Stored data remains readable only if fields and variants keep their order, so add new variants at the end.
//! - The `flatten`, `tag`, `untagged` and `skip_serializing_if` attributes don't work. The simulator reports this
//!   mistake.
//!
//! Other types, such as the key-value store's, implement the traits by hand.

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

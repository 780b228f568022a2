//! The encoding of all types with `Serialize` and `Deserialize`.

use super::{BySerde, DecodeError, Encoding, PieceReader, Problem, StateEncoding};
use alloc::vec::Vec;
use core::iter;
use postcard::DeserializerError;
use serde::Serialize;
use serde::de::DeserializeOwned;

impl<T: Serialize + DeserializeOwned> Encoding for T {
    type Method = BySerde;

    fn encode(&self, out: &mut Vec<u8>) {
        postcard::to_extend(self, out)
            .expect("commands, answers and states can be serialized, and do not use `#[serde(flatten)]`");
    }

    fn decode(bytes: &[u8]) -> Result<(Self, &[u8]), DecodeError> {
        postcard::take_from_bytes(bytes).map_err(|error| {
            let is_short = matches!(error, DeserializerError::Decode(postcard::DecodeError::Pop(_)));
            DecodeError { offset: 0, problem: if is_short { Problem::Incomplete } else { Problem::Value } }
        })
    }
}

/// The whole state is one piece.
impl<T: Serialize + DeserializeOwned> StateEncoding for T {
    fn encode_in_pieces(&self) -> impl Iterator<Item = Vec<u8>> {
        iter::once_with(|| self.to_bytes())
    }

    fn restore(pieces: &mut PieceReader<'_>) -> Result<Self, DecodeError> {
        pieces.value()
    }
}

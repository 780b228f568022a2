//! Remembers the texts and positive numbers that operations have written. If one of them appears as an
//! output, it is a value rather than a word for an outcome.

use crate::formats::parsed_value::Data;
use rustc_hash::{FxBuildHasher, FxHashSet};
use std::hash::BuildHasher;

/// The maximum number of texts to remember.
const TEXTS_MAX: usize = 1 << 20;

/// The hashes of the texts.
#[derive(Clone, Debug, Default)]
pub(in crate::formats) struct WrittenTexts(FxHashSet<u64>);

impl WrittenTexts {
    /// Adds a text, or both texts of a compare-and-set.
    pub(super) fn add(&mut self, argument: &Data<'_>) {
        match argument {
            Data::Text(_) | Data::Integer(1..) if self.0.len() < TEXTS_MAX => {
                self.0.insert(FxBuildHasher.hash_one(argument.word()));
            }
            Data::List(pair) if pair.len() == 2 => pair.iter().for_each(|value| self.add(value)),
            _ => {}
        }
    }

    pub(super) fn contains(&self, word: &str) -> bool {
        self.0.contains(&FxBuildHasher.hash_one(word))
    }

    /// Whether we can be certain that no operation so far has written this text.
    pub(super) fn lacks(&self, word: &str) -> bool {
        self.0.len() < TEXTS_MAX && !self.contains(word)
    }
}

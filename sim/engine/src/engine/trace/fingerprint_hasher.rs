//! The hash behind a run's fingerprint.

/// A 64-bit hash of a sequence of words. Each word costs one multiplication of full width, whose halves are combined,
/// so that every bit of the word affects every bit of the hash. Not cryptographic.
#[derive(Clone, Copy, Debug)]
pub struct FingerprintHasher(u64);

const SEED: u64 = 0x9e37_79b9_7f4a_7c15;
const FACTOR: u64 = 0xd6e8_feb8_6659_fd93;

impl Default for FingerprintHasher {
    fn default() -> Self {
        Self(SEED)
    }
}

impl FingerprintHasher {
    /// Adds a word.
    #[inline]
    pub fn word(&mut self, word: u64) {
        let product = u128::from(self.0 ^ word) * u128::from(FACTOR);
        // A word that equals the state gives the product 0. The addition keeps the earlier words in the hash.
        self.0 = ((product as u64) ^ (product >> 64) as u64).wrapping_add(self.0.rotate_left(23));
    }

    /// Adds bytes and their number.
    pub fn bytes(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.word(u64::from_le_bytes(word));
        }
        self.word(bytes.len() as u64);
    }

    /// The hash so far.
    pub fn value(self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn of(words: &[u64]) -> u64 {
        let mut fingerprint = FingerprintHasher::default();
        words.iter().for_each(|word| fingerprint.word(*word));
        fingerprint.value()
    }

    #[test]
    fn the_hash_depends_on_order_and_length() {
        assert_ne!(of(&[1, 2]), of(&[2, 1]));
        assert_ne!(of(&[]), of(&[0]));
        assert_ne!(of(&[0]), of(&[0, 0]));
    }

    proptest! {
        #[test]
        fn a_change_of_one_bit_changes_about_half_of_the_hash(
            words in prop::collection::vec(any::<u64>(), 1..6), place in any::<prop::sample::Index>(), bit in 0..64,
        ) {
            let mut other = words.clone();
            other[place.index(words.len())] ^= 1u64 << bit;
            // Two more words, so that a change in the last one spreads, too.
            let mut words = words;
            let mut longer = other;
            words.extend([0, 0]);
            longer.extend([0, 0]);
            let changed = (of(&words) ^ of(&longer)).count_ones();
            prop_assert!((8..=56).contains(&changed), "{} bits", changed);
        }
    }
}

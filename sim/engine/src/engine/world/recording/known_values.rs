//! Finds the values of clients among the bytes of a server.

use crate::engine::trace::long_numbers;
use std::collections::BTreeSet;
use std::ops::Range;

/// The long numbers in the commands so far.
#[derive(Debug, Default)]
pub(super) struct KnownValues {
    values: BTreeSet<u64>,
    /// Their numbers of digits.
    lengths: BTreeSet<usize>,
}

impl KnownValues {
    pub(super) fn add_those_of(&mut self, command: &str) {
        for (_, value) in long_numbers(command.as_bytes()) {
            self.values.insert(value);
            self.lengths.insert(value.ilog10() as usize + 1);
        }
    }

    /// The values in `data` with their places: as digits, or as 32 bits in either byte order.
    pub(super) fn find(&self, data: &[u8]) -> Vec<(Range<usize>, u64)> {
        let (Some(&min), Some(&max)) = (self.values.first(), self.values.last()) else { return Vec::new() };
        let is_known = |value: &u64| (min..=max).contains(value) && self.values.contains(value);
        let (mut found, mut digits) = (Vec::new(), 0);
        for (end, byte) in (1..).zip(data) {
            // In a binary format, the byte beside a value may happen to be a digit.
            digits = if byte.is_ascii_digit() { digits + 1 } else { 0 };
            if 6 <= digits {
                for length in self.lengths.range(..=digits).filter(|length| digits <= **length + 2) {
                    let text = &data[end - length..end];
                    let value = text.iter().fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0'));
                    found.extend(is_known(&value).then_some((end - length..end, value)));
                }
            }
            if let Some(bytes) = data[..end].last_chunk::<4>().filter(|_| digits < 4) {
                for value in [u32::from_le_bytes(*bytes), u32::from_be_bytes(*bytes)].map(u64::from) {
                    if is_known(&value) {
                        found.push((end - 4..end, value));
                    }
                }
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_found_as_digits_and_as_an_integer() {
        let mut known = KnownValues::default();
        known.add_those_of(r#"{"from":7,"to":"2343821_4096","wait_ms":300}"#);
        let (little, big) = (2_343_821_u32.to_le_bytes(), 2_343_821_u32.to_be_bytes());
        for (data, place) in [
            (&b"SET a 2343821\r\n"[..], Some(6..13)),
            (b"823438212", Some(1..8)),
            (&[&[0xC2][..], &little].concat(), Some(1..5)),
            (&[&[0; 4][..], &big].concat(), Some(4..8)),
            (b"1700000002343821", None),
            (b"2343822 300 7 4096", None),
        ] {
            assert_eq!(known.find(data), Vec::from_iter(place.map(|place| (place, 2_343_821))), "{data:?}");
        }
    }
}

//! Searches a server's packets and files for the values that clients have written.

use crate::data_flow::long_values::CommandValues;
use seaworthy_engine::base::history::CommandText;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The fewest digits that a value must have to be searched for.
const DIGITS_MIN: usize = 6;

/// The long values in the commands so far.
#[derive(Debug, Default)]
pub(crate) struct KnownValues {
    values: BTreeSet<u64>,
    /// The numbers of digits that occur among `values`.
    lengths: BTreeSet<usize>,
    /// The keys with enough digits to be mistaken for a value. They are indexed by the first such digits, and each
    /// comes with the offset of those digits.
    keys: BTreeMap<[u8; DIGITS_MIN], BTreeSet<(usize, String)>>,
}

impl KnownValues {
    pub(crate) fn add_those_of(&mut self, command: &CommandText) {
        let CommandValues { stored, keys } = CommandValues::of(command);
        for value in stored {
            self.values.insert(value);
            self.lengths.insert(value.ilog10() as usize + 1);
        }
        for key in keys {
            let mut parts = key.as_bytes().array_windows().enumerate();
            if let Some((place, digits)) = parts.find(|(_, part)| part.iter().all(u8::is_ascii_digit)) {
                self.keys.entry(*digits).or_default().insert((place, key.clone()));
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// If a key's first digits end at the offset `end` in `data`, returns where the longest such key ends.
    fn end_of_key(&self, data: &[u8], end: usize) -> Option<usize> {
        let ends = self.keys.get(data[..end].last_chunk()?)?.iter().filter_map(|(place, key)| {
            let start = end.checked_sub(place + DIGITS_MIN)?;
            data[start..].starts_with(key.as_bytes()).then_some(start + key.len())
        });
        ends.max()
    }

    /// Finds the known values in `data`, with their byte ranges. A value may appear as digits that are not part of a
    /// key, or as 32 bits in either byte order.
    pub(crate) fn find(&self, data: &[u8]) -> Vec<(Range<usize>, u64)> {
        let (Some(&min), Some(&max)) = (self.values.first(), self.values.last()) else { return Vec::new() };
        let is_known = |value: &u64| (min..=max).contains(value) && self.values.contains(value);
        let mut found = Vec::new();
        let mut digits = 0;
        let mut end_of_key = 0;
        for (end, byte) in (1..).zip(data) {
            if end <= end_of_key {
                continue;
            }
            // In a binary format, the byte beside a value may happen to be a digit, so up to two extra digits are
            // allowed.
            digits = if byte.is_ascii_digit() { digits + 1 } else { 0 };
            if DIGITS_MIN <= digits {
                if let Some(last) = self.end_of_key(data, end) {
                    digits = 0;
                    end_of_key = last;
                    continue;
                }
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
    fn a_value_is_found_as_digits_and_as_an_integer_but_not_in_a_key() {
        let mut known = KnownValues::default();
        let text = r#"{"type":"cas","key":"k2343821","from":7,"to":"2343821_4096"}"#.into();
        known.add_those_of(&CommandText { key: "k2343821".into(), text });
        let little = 2_343_821_u32.to_le_bytes();
        let big = 2_343_821_u32.to_be_bytes();
        for (data, place) in [
            (&b"SET a 2343821\r\n"[..], Some(6..13)),
            (b"823438212", Some(1..8)),
            (&[&[0xC2][..], &little].concat(), Some(1..5)),
            (&[&[0; 4][..], &big].concat(), Some(4..8)),
            (b"GET k2343821", None),
            (b"k23438212343821", Some(8..15)),
            (b"1700000002343821", None),
            (b"2343822 300 7 4096", None),
        ] {
            assert_eq!(known.find(data), Vec::from_iter(place.map(|place| (place, 2_343_821))), "{data:?}");
        }
    }
}

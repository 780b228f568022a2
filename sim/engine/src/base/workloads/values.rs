//! Pads and shortens the values that workloads store.
//!
//! A server sees every value as text. Scenarios and histories write a large value in a short form: `7_4096` stands for
//! the value 7, padded to 4,096 bytes.

use seaworthy_history::Value;
use seaworthy_history::workloads::json::values::number;
use seaworthy_log_parsers::printable;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The maximum size of a value, in bytes.
pub(crate) const SIZE_MAX: u64 = 8 << 20;

/// How many characters of a damaged value a history keeps.
const DAMAGED_LENGTH_MAX: usize = 40;

/// The short form of the value `number` padded to `size` bytes.
pub(crate) fn with_size(number: u64, size: u64) -> String {
    format!("{number}_{size}")
}

/// The number and the size in a short form; `None` for any other value.
pub fn without_size(value: &str) -> Option<(&str, u64)> {
    let (number, size) = value.split_once('_')?;
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_digits(number) || !is_digits(size) {
        return None;
    }
    let size: u64 = size.parse().ok()?;
    // A short form is shorter than the value that it stands for.
    ((value.len() as u64) < size).then_some((number, size))
}

/// Turns a short form into its value. The letters are random, so that a server cannot compress them away.
pub(super) fn pad(value: &mut String) {
    let Some((_, size @ ..=SIZE_MAX)) = without_size(value) else { return };
    let seed = xxh3_64_with_seed(value.as_bytes(), 0);
    let bytes = (0_u64..).flat_map(|word| xxh3_64_with_seed(&word.to_le_bytes(), seed).to_le_bytes());
    value.push('_');
    value.extend(bytes.map(|byte| char::from(b'a' + byte % 26)).take(size as usize - value.len()));
}

/// Turns a padded value into its short form. A damaged value becomes a text that no client has written.
pub(super) fn shorten(value: &mut String) {
    // A padded value looks like `7_4096_qzk…`, so its short form ends at the second underscore.
    let end = value.match_indices('_').nth(1).map_or(value.len(), |(position, _)| position);
    let short = value[..end].to_owned();
    if without_size(&short).is_some() {
        let mut whole = short.clone();
        pad(&mut whole);
        *value = if whole == *value {
            short
        } else {
            format!("{} (damaged, {} bytes)", printable(value, DAMAGED_LENGTH_MAX), value.len())
        };
    }
}

pub(super) fn checked_value(text: &str) -> Value {
    number(text).map_or_else(|| Value::Text(text.into()), Value::Integer)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changed(text: &str, change: fn(&mut String)) -> String {
        let mut text = text.to_owned();
        change(&mut text);
        text
    }

    #[test]
    fn only_a_value_that_is_whole_gets_its_short_form_back() {
        let whole = changed("7_100", pad);
        assert_eq!((whole.len(), changed(&whole, shorten)), (100, "7_100".into()));
        for damaged in [&whole[..99], &whole[..5], &format!("{whole}a"), &format!("{}0", &whole[..99])] {
            assert!(changed(damaged, shorten).ends_with(&format!("(damaged, {} bytes)", damaged.len())));
        }
        for plain in ["7", "a_100", "7_3", "7_", "_100", "7_+100"] {
            assert_eq!([changed(plain, pad), changed(plain, shorten)], [plain, plain]);
        }
    }
}

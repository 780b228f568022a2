//! Reads whole numbers quickly, because they make up most of a recorded history.

/// Reads a whole number. Digits with a leading zero, such as `007`, are not a number, because they must
/// differ from `7`.
#[inline(always)]
pub fn integer(word: &str) -> Option<i64> {
    match leading_number(word.as_bytes()) {
        Some((number, length)) if length == word.len() => Some(number),
        // Leave very long and negative numbers to the standard library.
        Some((_, DIGITS_MAX)) => word.parse().ok(),
        None if matches!(word.as_bytes(), [b'-', b'1'..=b'9', ..]) => word.parse().ok(),
        _ => None,
    }
}

/// Any number with this many digits fits in an `i64`.
const DIGITS_MAX: usize = 18;

/// Reads the unsigned number at the start of `bytes`, up to `DIGITS_MAX` digits. Returns the number and its
/// length.
#[inline(always)]
pub fn leading_number(bytes: &[u8]) -> Option<(i64, usize)> {
    let mut number = 0_i64;
    let mut length = 0;
    if let Some(first) = bytes.first_chunk().and_then(eight_digits) {
        number = first;
        length = 8;
    }
    for digit in bytes[length..bytes.len().min(DIGITS_MAX)].iter().take_while(|byte| byte.is_ascii_digit()) {
        number = number.wrapping_mul(10).wrapping_add(i64::from(digit - b'0'));
        length += 1;
    }
    (length == 1 || (1 < length && bytes[0] != b'0')).then_some((number, length))
}

/// Parses eight digits at once (Lemire 2021, "Number parsing at a gigabyte per second").
#[inline(always)]
fn eight_digits(bytes: &[u8; 8]) -> Option<i64> {
    let each = |byte: u8| u64::from_le_bytes([byte; 8]);
    let digits = u64::from_le_bytes(*bytes) ^ each(b'0');
    // Each byte must be at most 9, so that its upper half stays zero even after adding 6.
    if (digits | digits.wrapping_add(each(6))) & each(0xf0) != 0 {
        return None;
    }
    // Each multiplication joins neighbours: single digits into pairs, pairs into fours, and those into the result.
    let pairs = digits.wrapping_mul(10 << 8 | 1) >> 8 & 0x00ff_00ff_00ff_00ff;
    let fours = pairs.wrapping_mul(100 << 16 | 1) >> 16 & 0x0000_ffff_0000_ffff;
    Some((fours.wrapping_mul(10_000 << 32 | 1) >> 32) as i64)
}

#[test]
fn a_word_is_a_number_exactly_if_that_number_is_written_so() {
    let digits = "92233720368547758079";
    for (length, position) in
        (1..=digits.len()).flat_map(|length| (0..length).map(move |position| (length, position)))
    {
        for other in ' '..='é' {
            let word = format!("{}{other}{}", &digits[..position], &digits[position + 1..length]);
            assert_eq!(
                integer(&word),
                word.parse().ok().filter(|number: &i64| number.to_string() == word),
                "{word}"
            );
        }
    }
}

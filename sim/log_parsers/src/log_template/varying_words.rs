//! Decides by its spelling whether a word varies between runs.

use super::is_among;
use std::ops::RangeInclusive;

pub(super) const CALENDAR: &str =
    "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun UTC GMT AM PM";

/// Technical terms whose digits are part of the name.
const TERMS: &str = "crc16 crc32 crc32c crc64 md5 sha1 sha256 sha512 base32 base64 utf8 utf16 ipv4 ipv6 tcp4 tcp6 http2 x509 s3 lz4 \
    i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 int8 int16 int32 int64 uint8 uint16 uint32 uint64 float32 float64";

/// The prefixes of the keys that workloads generate. A number follows, or with `letter_keys`, one letter from
/// `a` to `j` for each of its seven digits.
const KEY_STARTS: [&str; 5] = ["k", "ek", "counter", "list", "lock"];
const KEY_LETTERS: usize = 7;

/// No real word is longer than this.
const LETTERS_MAX: usize = 30;

/// No real word has this many consonants in a row.
const RANDOM_CONSONANTS_MIN: usize = 7;

/// A word of only hexadecimal letters is an id if it is this long. With capitals, it must be longer.
const LOWER_CASE_HEX_MIN: usize = 6;
const HEX_MIN: usize = 8;

/// A word in mixed case looks random if its humps are at most this many letters apart on average.
const RANDOM_HUMP_DISTANCE_MAX: usize = 5;

/// A word that starts with `tmp` is the name of a temporary file if it is this long.
const TEMPORARY_NAME_MIN: usize = 9;

/// The number of digits in a code such as `E0432`.
const ERROR_CODE_DIGITS: RangeInclusive<usize> = 3..=5;

/// In the name of a type, a number has at most this many digits, and at least this many letters follow it.
const TYPE_DIGITS_MAX: usize = 3;
const TYPE_ENDING_MIN: usize = 5;

/// A name before a number has at least this many letters, and at most this many consonants in a row.
const NAME_LETTERS_MIN: usize = 4;
const NAME_CONSONANTS_MAX: usize = 3;

/// The part of a word that does not vary between runs. That may be all of it, nothing, or a prefix such as
/// `worker` in `worker3`.
pub(super) fn stable_part(word: &str) -> &str {
    let is_digit = |c: char| c.is_ascii_digit() || c == '#';
    let Some(first_digit) = word.find(is_digit) else {
        return if is_generated_key(word) || is_random(word) || is_calendar(word) { "" } else { word };
    };
    let (name, rest) = word.split_at(first_digit);
    let after_digits = rest.trim_start_matches(is_digit);
    let digits = rest.len() - after_digits.len();
    let is_error_code =
        ["E", "ERR"].contains(&name) && after_digits.is_empty() && ERROR_CODE_DIGITS.contains(&digits);
    // The name of a type may contain a short number, as in `Http2Exception`.
    let is_type = is_camel_case(name)
        && digits <= TYPE_DIGITS_MAX
        && TYPE_ENDING_MIN <= after_digits.len()
        && is_camel_case(after_digits)
        && !is_hexadecimal(word);
    if is_error_code || is_type || is_among(word, TERMS) {
        word
    } else if after_digits.is_empty() && is_name(name) && !KEY_STARTS.contains(&name) {
        name
    } else {
        ""
    }
}

pub(super) fn is_hexadecimal(word: &str) -> bool {
    word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Whether a workload generated this key. Shared keys are single letters, with an `e` in front in the log
/// workload. `I` and `O` are exempt because of `I/O`.
fn is_generated_key(word: &str) -> bool {
    let is_shared_key = matches!(word.as_bytes(), [b'e', b'a'..=b'p'] | [_]) && !["I", "O"].contains(&word);
    let are_digits =
        |rest: &str| rest.len() == KEY_LETTERS && rest.bytes().all(|byte| matches!(byte, b'a'..=b'j'));
    is_shared_key || KEY_STARTS.iter().any(|start| word.strip_prefix(start).is_some_and(are_digits))
}

fn is_calendar(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && is_among(word, CALENDAR)
}

/// Whether a word without digits looks like a random id.
fn is_random(word: &str) -> bool {
    let bytes = word.as_bytes();
    let humps =
        bytes.array_windows().filter(|[one, next]| one.is_ascii_lowercase() && next.is_ascii_uppercase());
    let humps = humps.count();
    let is_lower_case = bytes.iter().all(u8::is_ascii_lowercase);
    let hex_min = if is_lower_case { LOWER_CASE_HEX_MIN } else { HEX_MIN };
    let is_hex_id = hex_min <= word.len() && is_hexadecimal(word);
    let has_random_case =
        2 <= humps && word.len() <= RANDOM_HUMP_DISTANCE_MAX * humps && !is_camel_case(word);
    let is_unpronounceable =
        is_lower_case && (LETTERS_MAX < word.len() || RANDOM_CONSONANTS_MIN <= longest_consonants(word));
    let is_temporary_name = word.starts_with("tmp") && TEMPORARY_NAME_MIN <= word.len();
    is_hex_id || has_random_case || is_unpronounceable || is_temporary_name
}

/// Whether the letters before a number look like a name that a programmer chose.
fn is_name(letters: &str) -> bool {
    NAME_LETTERS_MIN <= letters.len()
        && is_camel_case(letters)
        && longest_consonants(letters) <= NAME_CONSONANTS_MAX
        && !is_hexadecimal(letters)
}

/// Whether a word consists only of letters, and every capital is followed by a small letter. A single letter
/// also counts.
fn is_camel_case(word: &str) -> bool {
    let bytes = word.as_bytes();
    bytes.iter().all(u8::is_ascii_alphabetic)
        && (bytes.len() == 1 || bytes.last().is_some_and(u8::is_ascii_lowercase))
        && bytes.array_windows().all(|[one, next]| one.is_ascii_lowercase() || next.is_ascii_lowercase())
}

pub(super) fn longest_consonants(word: &str) -> usize {
    word.split(|c: char| "aeiouyAEIOUY".contains(c)).map(str::len).max().unwrap_or(0)
}

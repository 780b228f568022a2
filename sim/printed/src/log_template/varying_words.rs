//! Decides by its spelling whether a word varies between runs.

use super::is_among;

pub(super) const CALENDAR: &str =
    "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun UTC GMT AM PM";

/// Names whose digits are no number.
const TERMS: &str = "crc16 crc32 crc32c crc64 md5 sha1 sha256 sha512 base32 base64 utf8 utf16 ipv4 ipv6 tcp4 tcp6 http2 x509 s3 lz4 \
    i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 int8 int16 int32 int64 uint8 uint16 uint32 uint64 float32 float64";

/// How the keys of workloads begin. A number follows, or with `letter_keys` a letter from `a` to `j` for each of its seven digits.
const KEY_STARTS: [&str; 5] = ["k", "ek", "counter", "list", "lock"];
const KEY_LETTERS: usize = 7;

/// No word of a language is longer.
const LETTERS_MAX: usize = 30;

/// The part of a word that does not vary: all of it, nothing, or `worker` of `worker3`.
pub(super) fn lasting_part(word: &str) -> &str {
    let is_digit = |c: char| c.is_ascii_digit() || c == '#';
    let Some(first_digit) = word.find(is_digit) else {
        return if is_generated_key(word) || is_random(word) || is_calendar(word) { "" } else { word };
    };
    let (name, rest) = word.split_at(first_digit);
    let after_digits = rest.trim_start_matches(is_digit);
    let is_error_code =
        ["E", "ERR"].contains(&name) && after_digits.is_empty() && (3..=5).contains(&rest.len());
    // Such as `Http2Exception`.
    let is_type = rest.len() <= after_digits.len() + 3
        && is_camel_case(name)
        && 5 <= after_digits.len()
        && !is_hexadecimal(word);
    if is_error_code || is_type && is_camel_case(after_digits) || is_among(word, TERMS) {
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

/// The keys that several clients share are single letters, in a log with `e` before them. `I` and `O` are those of `I/O`.
fn is_generated_key(word: &str) -> bool {
    let are_digits =
        |rest: &str| rest.len() == KEY_LETTERS && rest.bytes().all(|it| matches!(it, b'a'..=b'j'));
    matches!(word.as_bytes(), [b'e', b'a'..=b'p'] | [_]) && !["I", "O"].contains(&word)
        || KEY_STARTS.iter().any(|start| word.strip_prefix(start).is_some_and(are_digits))
}

fn is_calendar(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && is_among(word, CALENDAR)
}

/// For an id that happens to have no digit.
fn is_random(word: &str) -> bool {
    let bytes = word.as_bytes();
    let humps =
        bytes.array_windows().filter(|[one, next]| one.is_ascii_lowercase() && next.is_ascii_uppercase());
    let humps = humps.count();
    let is_lower_case = bytes.iter().all(u8::is_ascii_lowercase);
    6 <= word.len() && is_hexadecimal(word) && (is_lower_case || 8 <= word.len())
        || 2 <= humps && word.len() <= 5 * humps && !is_camel_case(word)
        || is_lower_case && (LETTERS_MAX < word.len() || 7 <= longest_consonants(word))
        || word.starts_with("tmp") && 9 <= word.len()
}

/// For the letters before a number.
fn is_name(letters: &str) -> bool {
    4 <= letters.len()
        && is_camel_case(letters)
        && longest_consonants(letters) <= 3
        && !is_hexadecimal(letters)
}

/// Whether a word has only letters, and a small one after each capital that is not alone.
fn is_camel_case(word: &str) -> bool {
    let bytes = word.as_bytes();
    bytes.iter().all(u8::is_ascii_alphabetic)
        && (bytes.len() == 1 || bytes.last().is_some_and(u8::is_ascii_lowercase))
        && bytes.array_windows().all(|[one, next]| one.is_ascii_lowercase() || next.is_ascii_lowercase())
}

pub(super) fn longest_consonants(word: &str) -> usize {
    word.split(|c: char| "aeiouyAEIOUY".contains(c)).map(str::len).max().unwrap_or(0)
}

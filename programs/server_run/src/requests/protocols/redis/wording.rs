//! Shows commands and replies as a user of `redis-cli` would type and read them.

use super::Values;
use seaworthy_log_parsers::printable;

/// How many characters remain of an argument that doesn't fit.
const SHORTENED_LENGTH: usize = 8;

/// `None` unless the data begins with a value of this protocol.
pub(crate) fn words(data: &[u8], characters_max: usize) -> Option<String> {
    let begins_value = matches!(
        data,
        [b'*' | b'$' | b':' | b'%' | b'>', b'0'..=b'9' | b'-', ..]
            | [b'+' | b'-', b'A'..=b'Z', ..]
            | [b'_', b'\r', ..]
    );
    let end_of_line = data.iter().position(|byte| *byte == b'\n').filter(|_| begins_value)?;
    if data[end_of_line - 1] != b'\r' {
        return None;
    }
    let mut values = Values::default();
    values.reader.push(data);
    let mut parts = Vec::new();
    while let Some((head, strings)) = values.next_value() {
        parts.push(value_text(&head, strings, characters_max));
    }
    let unread = String::from_utf8_lossy(values.reader.unread()).into_owned();
    if 0 < values.missing || !unread.is_empty() {
        let beginning = unread.split_once("\r\n").map_or("", |(_, beginning)| beginning);
        values.strings.push(format!("{beginning}…"));
        parts.push(joined(values.strings, characters_max));
    }
    Some(parts.join("; "))
}

fn value_text(head: &str, mut strings: Vec<String>, characters_max: usize) -> String {
    let count = head.strip_prefix('*').and_then(|digits| digits.parse::<usize>().ok());
    match (head, count) {
        ("$-1" | "*-1" | "_", _) => "nil".to_owned(),
        (_, Some(count)) if strings.is_empty() => format!("a list of {count}"),
        _ if strings.is_empty() => head.strip_prefix(['+', '-', ':']).unwrap_or(head).to_owned(),
        (_, count) => {
            // Only the first strings are read, and no numbers.
            if count.is_some_and(|count| strings.len() < count) {
                strings.push("…".to_owned());
            }
            joined(strings, characters_max)
        }
    }
}

/// Shortens the longest arguments until the text fits, because a script or a value would push out the options after it.
fn joined(mut strings: Vec<String>, characters_max: usize) -> String {
    let length = |string: &String| string.chars().count();
    strings.iter_mut().filter(|string| string.is_empty()).for_each(|string| string.push_str("\"\""));
    while characters_max < length(&strings.join(" ")) {
        let longest = strings.iter_mut().skip(1).max_by_key(|string| length(string));
        match longest.filter(|string| 2 * SHORTENED_LENGTH < length(string)) {
            Some(longest) => *longest = printable(longest, SHORTENED_LENGTH),
            None => break,
        }
    }
    strings.join(" ")
}

//! Formats numbers, lists and large values so that they fit into one line of a report.

use std::fmt::{self, Debug, Write};

/// How many bytes of a value a message shows.
const LENGTH_MAX: usize = 120;

/// The maximum length of a name, in bytes.
const NAME_LENGTH_MAX: usize = 100;

/// Formats a number with thousands separators, as in `1,247`.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (position, digit) in digits.chars().enumerate() {
        if position > 0 && (digits.len() - position).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a count with its noun, as in `1 run` or `1,200 runs`.
pub fn counted(count: u64, one: &str, several: &str) -> String {
    format!("{} {}", grouped(count), if count == 1 { one } else { several })
}

/// Formats an ordinal, as in `1st`, `12th` or `23rd`.
pub fn ordinal(number: u64) -> String {
    let suffix = match (number % 100, number % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    };
    format!("{number}{suffix}")
}

/// Formats a number of entries, as in `1 entry` or `7 entries`.
pub fn entry_count(number: u64) -> String {
    format!("{number} {}", if number == 1 { "entry" } else { "entries" })
}

/// Lists as many items as fit into `width` characters, as in `a, b, and 7 more (see HINT)`. If none fits, shows the first
/// item without the hint.
pub fn first_items(items: &[String], width: usize, hint: &str) -> String {
    let list_first = |shown: usize, hint: &str| match items.len() - shown {
        0 => items.join(", "),
        more if hint.is_empty() => format!("{}, and {more} more", items[..shown].join(", ")),
        more => format!("{}, and {more} more (see {hint})", items[..shown].join(", ")),
    };
    let mut longest_first = (1..=items.len().min(width)).rev().map(|shown| list_first(shown, hint));
    longest_first
        .find(|text| text.chars().count() <= width)
        .unwrap_or_else(|| list_first(items.len().min(1), ""))
}

/// Joins items into an English list, as in `n1, n2 and n3`.
pub fn listed(items: impl IntoIterator<Item = impl fmt::Display>) -> String {
    let items = Vec::from_iter(items.into_iter().map(|item| item.to_string()));
    match items.split_last() {
        Some((last, others @ [_, ..])) => format!("{} and {last}", others.join(", ")),
        _ => items.concat(),
    }
}

/// The `Debug` form of a value, shortened to fit into a message.
pub(crate) fn short_debug(value: &impl Debug) -> String {
    debug_up_to(value, LENGTH_MAX)
}

/// The `Debug` form of a value, cut off after `length_max` bytes.
pub fn debug_up_to(value: &impl Debug, length_max: usize) -> String {
    let mut writer = LimitedWriter { text: String::new(), length_max };
    if write!(writer, "{value:?}").is_err() {
        writer.text.push('…');
    }
    writer.text
}

/// Whether a text can be the name of a system, a bug, a mark, an assertion or a fault point.
pub fn is_name(name: &str) -> bool {
    (1..=NAME_LENGTH_MAX).contains(&name.len()) && !name.contains(char::is_control)
}

/// A writer that fails once it is full, so that the rest of a large value is not formatted.
struct LimitedWriter {
    text: String,
    length_max: usize,
}

impl Write for LimitedWriter {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.floor_char_boundary(self.length_max - self.text.len());
        self.text.push_str(&text[..end]);
        if end == text.len() { Ok(()) } else { Err(fmt::Error) }
    }
}

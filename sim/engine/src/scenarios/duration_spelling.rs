//! The spelling of a duration that was typed in another way, such as `1m30s` or `500 ms`.

use crate::base::time::Span;

/// Each unit, with its other names in lower case.
const UNITS: [(&str, &[&str]); 6] = [
    ("ns", &["nsec", "nano", "nanosecond"]),
    ("us", &["µs", "μs", "usec", "micro", "microsecond"]),
    ("ms", &["msec", "milli", "millisecond"]),
    ("s", &["sec", "second"]),
    ("min", &["m", "min", "minute"]),
    ("h", &["hr", "hour"]),
];

/// How `text` is written in a scenario; `None` if its meaning is in doubt. `parse` reads one number with its unit.
pub(super) fn right_spelling(text: &str, parse: fn(&str) -> Result<Span, String>) -> Option<String> {
    let text = text.trim().to_lowercase().replace('_', "");
    // ISO 8601, as Java prints it.
    let mut rest = text.strip_prefix("pt").unwrap_or(&text);
    let (mut parts, mut units, mut sum) = (Vec::new(), &UNITS[..], 0_u64);
    while !rest.is_empty() {
        let (number, after) = split_while(rest, |c| c.is_ascii_digit() || c == '.');
        let (word, after) = split_while(after, char::is_alphabetic);
        let is_word = |name: &&str| word == *name || 1 < name.len() && word.strip_suffix('s') == Some(name);
        let position = units.iter().position(|(unit, names)| word == *unit || names.iter().any(is_word))?;
        let part = format!("{}{number}{}", if number.starts_with('.') { "0" } else { "" }, units[position].0);
        sum = sum.checked_add(parse(&part).ok()?.0)?;
        parts.push(part);
        // Each further unit is smaller.
        (rest, units) = (after, &units[..position]);
    }
    if parts.len() < 2 { parts.pop() } else { Some(Span(sum).to_string()) }
}

/// The beginning of `text` in which all characters match, and the rest without its leading spaces.
fn split_while(text: &str, matches: impl Fn(char) -> bool) -> (&str, &str) {
    let (start, rest) = text.split_at(text.find(|c| !matches(c)).unwrap_or(text.len()));
    (start, rest.trim_start())
}

//! Makes a program's text safe to show in one line of a report.

use seaworthy_history::safe_text::is_unprintable;

/// Removes color codes, which a server writes if it mistakes its output for a terminal.
pub fn without_colors(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let first = parts.next();
    let rest = parts.map(|part| part.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';'));
    first.into_iter().chain(rest.map(|part| part.strip_prefix('m').unwrap_or(part))).collect()
}

/// Makes outside text fit into one line, by replacing control characters and cutting it after `length_max`
/// characters.
pub fn printable(text: &str, length_max: usize) -> String {
    if text.len() <= length_max && text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return text.trim_end().to_owned();
    }
    let mut characters = text
        .trim_end()
        .chars()
        .map(|character| if character.is_control() { ' ' } else { printable_character(character) });
    let mut line: String = characters.by_ref().take(length_max).collect();
    if characters.next().is_some() {
        line.push('…');
    }
    line
}

/// `character`, or a replacement if a terminal would not simply print it.
pub fn printable_character(character: char) -> char {
    match character {
        '\t' => ' ',
        _ if is_unprintable(character) => char::REPLACEMENT_CHARACTER,
        _ => character,
    }
}

//! Escapes untrusted text, so that it is safe to print to a terminal or a CI log, or to use in a shell command.
//!
//! The simulator and the server use this module too, but it isn't part of the stable API.

mod shell;

pub use shell::Shell;
use std::borrow::Cow;

/// After these, `[` begins a command of GitHub Actions, Azure Pipelines or TeamCity, anywhere in a line.
const COMMAND_STARTS: [&str; 3] = ["##", "##vso", "##teamcity"];

/// Returns whether a character would control a terminal, or hide or reorder text, instead of simply being printed. The
/// joiners U+200C and U+200D are allowed, because emoji and some scripts need them.
pub fn is_unprintable(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

/// Replaces every character that a terminal or CI service would act on with a JSON escape, so JSON text keeps its
/// value. Pass complete lines.
pub fn safe_text(lines: &str) -> Cow<'_, str> {
    with_escapes(lines, |character| format!("\\u{:04x}", u32::from(character)))
}

/// Like [`safe_text`], but with a custom way to escape characters.
pub fn with_escapes(lines: &str, escape: fn(char) -> String) -> Cow<'_, str> {
    let mut safe = String::new();
    let mut copied = 0;
    let mut begins_line = true;
    for (at, character) in lines.char_indices() {
        let needs_escape = match character {
            '\n' | '\t' => false,
            ':' => begins_line && lines[at..].starts_with("::"),
            '[' => COMMAND_STARTS.iter().any(|start| lines[..at].ends_with(start)),
            _ => is_unprintable(character),
        };
        begins_line = character == '\n' || begins_line && character.is_whitespace();
        if needs_escape {
            safe.extend([&lines[copied..at], &escape(character)]);
            copied = at + character.len_utf8();
        }
    }
    if copied == 0 { lines.into() } else { (safe + &lines[copied..]).into() }
}

/// Cuts out the middle of `text` if it is longer than `length` characters.
pub fn shortened(text: &str, length: usize) -> String {
    let count = text.chars().count();
    if count <= length {
        return text.to_owned();
    }
    let start: String = text.chars().take(length / 2).collect();
    let end: String = text.chars().skip(count - (length - length / 2 - 1)).collect();
    format!("{start}…{end}")
}

/// Quotes `text`, if necessary, so that this system's shell reads it as one word.
pub fn shell_quoted(text: &str) -> String {
    Shell::NATIVE.word(text)
}

//! Text that stays text: in a terminal, in the log of a CI service, and as a word of a shell command.

use std::borrow::Cow;
use std::fmt::Write;
use std::path::Path;

/// After these, `[` begins a command of GitHub Actions, Azure Pipelines or TeamCity, anywhere in a line.
const COMMAND_STARTS: [&str; 3] = ["##", "##vso", "##teamcity"];

/// Whether a terminal would not simply print this character: it controls the terminal, or hides or reorders text. Emoji and
/// some scripts need the joiners, U+200C and U+200D.
pub(crate) fn is_unprintable(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

/// Whole lines, with an escape of JSON for each character that a terminal or a CI service would obey. JSON keeps its value.
pub(crate) fn safe_text(lines: &str) -> Cow<'_, str> {
    with_escapes(lines, |character| format!("\\u{:04x}", u32::from(character)))
}

/// The same with other escapes.
pub(crate) fn with_escapes(lines: &str, escape: fn(char) -> String) -> Cow<'_, str> {
    let (mut safe, mut copied, mut begins_line) = (String::new(), 0, true);
    for (at, character) in lines.char_indices() {
        let is_obeyed = match character {
            '\n' | '\t' => false,
            ':' => begins_line && lines[at..].starts_with("::"),
            '[' => COMMAND_STARTS.iter().any(|start| lines[..at].ends_with(start)),
            _ => is_unprintable(character),
        };
        begins_line = character == '\n' || begins_line && character.is_whitespace();
        if is_obeyed {
            safe.extend([&lines[copied..at], &escape(character)]);
            copied = at + character.len_utf8();
        }
    }
    if copied == 0 { lines.into() } else { (safe + &lines[copied..]).into() }
}

/// Quotes `text`, if necessary, so that a shell reads it as one word.
pub fn shell_quoted(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./@:+=,".contains(c);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    let quoted = format!("'{}'", text.replace('\'', r"'\''"));
    if !text.contains(is_unprintable) && safe_text(&quoted) == quoted {
        return quoted;
    }
    // Not every shell has `$'…'`. The output of a command loses the line breaks at its end.
    let (start, line_breaks) = text.split_at(text.trim_end_matches('\n').len());
    let mut format = String::new();
    for byte in start.bytes() {
        match char::from(byte) {
            '-' if format.is_empty() => format.push_str(r"\055"),
            character if is_plain(character) => format.push(character),
            _ => write!(format, "\\{byte:03o}").expect("a string takes any text"),
        }
    }
    let end = if line_breaks.is_empty() { String::new() } else { format!("'{line_breaks}'") };
    format!("\"$(printf '{format}')\"{end}")
}

/// The same for the path in a suggested command, which must not look like an option.
pub(crate) fn path_argument(path: impl AsRef<Path>) -> String {
    let path = path.as_ref().to_string_lossy();
    shell_quoted(&if path.starts_with('-') && path != "-" { format!("./{path}").into() } else { path })
}

/// A value as a part of one line, so that it cannot pass for a line of the report.
pub(crate) fn in_one_line(text: &str) -> String {
    text.replace('\n', "\\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const ODD: &str = "(##|::|[-\\[ '\"$`!%\\\\a7é\n\r\t\u{1b}\u{9b}\u{202e}]){0,8}";

    #[test]
    fn only_what_would_be_obeyed_is_escaped() {
        let ordinary = "a::b #[test] 👩\u{200d}💻\n\tat x";
        assert_eq!(safe_text(ordinary), ordinary);
        assert_eq!(safe_text("a\n ::error::##[x]\u{1b}"), "a\n \\u003a:error::##\\u005bx]\\u001b");
        assert_eq!(path_argument("-x/y"), "./-x/y");
    }

    proptest! {
        #[test]
        fn json_keeps_its_value(text in ODD) {
            let json = serde_json::to_string(&text).unwrap();
            prop_assert_eq!(serde_json::from_str::<String>(&safe_text(&json)).unwrap(), text);
        }

        #[test]
        #[cfg(unix)]
        fn a_shell_reads_a_printed_word_as_it_was(text in ODD) {
            let line = safe_text(&format!("printf %s {}", shell_quoted(&text))).into_owned();
            let output = std::process::Command::new("sh").args(["-c", &line]).output().unwrap();
            prop_assert_eq!(String::from_utf8(output.stdout).unwrap(), text);
        }
    }
}

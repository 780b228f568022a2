//! Escapes text and paths so that a terminal, a CI log or a shell can't interpret them as commands.

pub use seaworthy_history::safe_text::shell_quoted;
pub use seaworthy_history::safe_text::{Shell, is_unprintable, safe_text};
use std::path::Path;

/// [`shell_quoted`] for the path in a suggested command, which must not look like an option.
pub fn path_argument(path: impl AsRef<Path>) -> String {
    Shell::NATIVE.path(&path.as_ref().to_string_lossy())
}

/// A path with forward slashes, so that a report or a saved file reads the same on every system.
pub fn portable_path(path: impl AsRef<Path>) -> String {
    Shell::NATIVE.portable_path(&path.as_ref().to_string_lossy())
}

/// Escapes line breaks, so that a value can't be mistaken for a line of the report.
pub(crate) fn in_one_line(text: &str) -> String {
    text.replace('\n', "\\n")
}

/// Replaces the unprintable characters in the path of a server's file, for traces and reports.
pub fn printable_path(path: &str) -> String {
    path.chars()
        .map(|character| if is_unprintable(character) { char::REPLACEMENT_CHARACTER } else { character })
        .collect()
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

//! Quotes, escapes and lists names for the diagnostics about scenario files.

use crate::base::text::nearest_name::nearest;

/// The first `limit` characters of `text`, with control characters escaped.
pub fn shown(text: &str, limit: usize) -> String {
    let mut words = String::new();
    for character in text.chars().take(limit) {
        match character {
            '"' | '\'' | '\\' => words.push(character),
            _ => words.extend(character.escape_debug()),
        }
    }
    if text.chars().nth(limit).is_some() {
        words.push_str("...");
    }
    words
}

/// `text` between backticks, shortened and escaped.
pub fn quoted(text: &str) -> String {
    const QUOTED_LENGTH_MAX: usize = 60;
    format!("`{}`", shown(text, QUOTED_LENGTH_MAX))
}

/// Lists names as "`a`, `b` or `c`".
pub fn alternatives<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    quoted_list(names, "or")
}

/// Lists names as "`a`, `b` and `c`".
pub fn all_of<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    quoted_list(names, "and")
}

fn quoted_list<'a>(names: impl IntoIterator<Item = &'a str>, conjunction: &str) -> String {
    let names: Vec<String> = names.into_iter().map(quoted).collect();
    match names.split_last() {
        None => "nothing".into(),
        Some((last, [])) => last.clone(),
        Some((last, rest)) => format!("{} {conjunction} {last}", rest.join(", ")),
    }
}

/// A number with its noun in the right form, such as "1 node" or "3 nodes".
pub fn count(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Suggests the name that was probably meant by `name`, or else lists all `names`. `seen` is a verb such as `sent`.
pub fn instead_of(name: &str, seen: &str, names: &[String]) -> String {
    const LISTED_MAX: usize = 20;
    let others = || names.iter().map(String::as_str).filter(|other| *other != name);
    match (nearest(name, others()), others().count()) {
        (Some(near), _) => format!("did you mean {}?", quoted(near)),
        (None, 0) => format!("nothing else was {seen}"),
        (None, 1..=LISTED_MAX) => {
            format!("the run has {seen} {}", all_of(others()))
        }
        (None, count) => format!("the run has {seen} {count} others"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(quoted("a\u{1b}[31m\u{202e}\n\"b\\"), "`a\\u{1b}[31m\\u{202e}\\n\"b\\`");
        assert_eq!(quoted(&"x".repeat(100)).len(), 65);
    }

    #[test]
    fn alternatives_read_as_a_sentence() {
        assert_eq!(alternatives(["a"]), "`a`");
        assert_eq!(alternatives(["a", "b", "c"]), "`a`, `b` or `c`");
    }
}

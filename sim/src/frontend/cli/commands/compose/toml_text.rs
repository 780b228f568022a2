//! Values as TOML, in the layout that a person would write.

use crate::base::safe_text::is_unprintable;

/// A longer list has one item per line.
const LIST_WIDTH: usize = 100;

pub(super) fn quoted(text: &str) -> String {
    let is_hidden = |c: char| c.is_control() || is_unprintable(c);
    if text.contains(['"', '\\']) && !text.contains('\'') && !text.contains(is_hidden) {
        return format!("'{text}'");
    }
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' | '\n' | '\t' => c.escape_default().to_string(),
        _ if is_hidden(c) => format!("\\U{:08X}", u32::from(c)),
        _ => c.to_string(),
    });
    format!("\"{}\"", String::from_iter(escaped))
}

pub(super) fn key(name: &str) -> String {
    let is_bare = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    if is_bare { name.to_owned() } else { quoted(name) }
}

/// Formats a list whose items are already TOML, using several lines if it is too wide for one.
pub(super) fn list(items: &[String]) -> String {
    match items.join(", ") {
        line if line.len() <= LIST_WIDTH => format!("[{line}]"),
        _ => format!("[\n    {},\n]", items.join(",\n    ")),
    }
}

pub(super) fn texts(items: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    list(&Vec::from_iter(items.into_iter().map(|text| quoted(text.as_ref()))))
}

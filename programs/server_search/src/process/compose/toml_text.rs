//! Formats values as TOML, in the layout that a person would write.

use std::path::Path;
use toml_writer::{ToTomlKey, ToTomlValue, TomlStringBuilder};

/// A list that is wider than this gets one line per item.
const LIST_WIDTH: usize = 100;

/// How the names and paths of one service are written.
#[derive(Clone, Copy)]
pub(super) struct Output<'a> {
    /// The folder of the system file.
    pub(super) folder: &'a Path,
    /// Like [`quoted`], but it keeps secrets out of the file.
    pub(super) quote_name: &'a dyn Fn(&str) -> String,
}

/// Formats a text as a TOML string on one line. The library's default may use several.
pub(super) fn quoted(text: &str) -> String {
    let string = TomlStringBuilder::new(text);
    string
        .as_basic_pretty()
        .or_else(|| string.as_literal())
        .unwrap_or_else(|| string.as_basic())
        .to_toml_value()
}

pub(super) fn key(name: &str) -> String {
    name.to_toml_key()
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

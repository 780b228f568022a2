//! Turns a line of a log into its **template**: the line without what varies between two runs of the same code.
//!
//! The ids of causes are built from templates, and users commit those ids. So a change that gives a line a
//! different template must leave the [released masks](Masks::Released) alone. A word is kept unless it is
//! known to vary, because one mask too many can merge two bugs.

mod level;
mod fields;
mod header;
mod masks;
mod names;
mod varying_words;
mod telling_words;

pub use level::Level;
pub use masks::SOURCE_EXTENSIONS;
pub use telling_words::{is_non_latin, with_non_latin_words};

use super::without_colors;
use crate::printable;
use fields::Fields;

/// The maximum number of characters in a template.
const LENGTH_MAX: usize = 1_000;

/// Only this many bytes of a line are read.
const READ_BYTES_MAX: usize = 16 << 10;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogLine {
    /// A printable text such as `error cannot open /data/#.log err="disk full" term=#`.
    pub template: String,
    /// The level, or `None` if the line states none.
    pub level: Option<Level>,
    /// The lines of any fields that span several lines, such as a stack. They are not part of the template.
    pub inner_lines: Vec<String>,
}

/// What else is known that distinguishes a line's failure from others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Context<'a> {
    None,
    /// A stack identifies the place, so a quoted word counts as data unless it appears in `code`, the source
    /// line at that place. `code` may be empty.
    KnownPlace {
        code: &'a str,
    },
}

/// Which version of the masks to apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Masks {
    Current,
    /// The masks of 0.1.6, which also hide some identifiers and non-Latin words. They only serve to match that release's ids.
    Released,
}

/// The templates that explain a failure, along with those that 0.1.6 chose for it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DualTemplates {
    pub current: Vec<String>,
    pub released: Vec<String>,
}

impl DualTemplates {
    pub fn of(templates: impl Fn(Masks) -> Vec<String>) -> Self {
        Self { current: templates(Masks::Current), released: templates(Masks::Released) }
    }

    /// Puts a fixed line before the templates.
    pub fn after(mut self, line: &str) -> Self {
        self.current.insert(0, line.to_owned());
        self.released.insert(0, line.to_owned());
        self
    }
}

/// See [`LogLine::template`].
pub fn template(line: &str) -> String {
    LogLine::read(line).template
}

impl LogLine {
    /// Reads JSON, logfmt or plain text, which may end with JSON.
    pub fn read(line: &str) -> Self {
        Self::read_in(Context::None, Masks::Current, line)
    }

    pub fn read_in(context: Context<'_>, masks: Masks, line: &str) -> Self {
        let masked = |text: &str| masks::masked(text, context, masks);
        let line = without_colors(&line[..line.floor_char_boundary(READ_BYTES_MAX)]);
        let (text, Fields { level, message, others, inner_lines }) = Fields::at_end_of(line.trim());
        let (level_in_text, words) = header::without_times_and_threads(text);
        let mut others = Vec::from_iter(others.iter().map(|field| masked(field)));
        // Some libraries write fields in the order of a hash map.
        others.sort();
        others.dedup();
        let parts = [masked(&words), level.map_or("", Level::name).to_owned(), masked(&message)];
        let parts = Vec::from_iter(parts.into_iter().chain(others).filter(|part| !part.is_empty()));
        Self {
            template: printable(&parts.join(" "), LENGTH_MAX),
            level: level_in_text.or(level),
            inner_lines,
        }
    }
}

/// Whether a space-separated list contains this word, ignoring case.
pub fn is_among(word: &str, list: &str) -> bool {
    list.as_bytes().split(|byte| *byte == b' ').any(|listed| listed.eq_ignore_ascii_case(word.as_bytes()))
}

#[cfg(test)]
mod tests;

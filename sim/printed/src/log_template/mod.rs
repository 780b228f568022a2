//! Turns a line of a log into its **template**: the line without what varies between two runs of the same code.
//!
//! Ids of causes are made from templates, and users commit ids. So a change that gives a line another template must leave
//! the [released masks](Masks::Released) as they are. A word stays unless it is known to vary, because a mask too many can merge two bugs.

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

/// The most characters of a template.
const LENGTH_MAX: usize = 1_000;

/// The rest of a longer line is not read.
const READ_BYTES_MAX: usize = 16 << 10;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogLine {
    /// Such as `error cannot open /data/#.log err="disk full" term=#`. It is printable.
    pub template: String,
    /// `None` if the line states none.
    pub level: Option<Level>,
    /// The lines of those fields that have several, such as a stack. They are no part of the template.
    pub inner_lines: Vec<String>,
}

/// What else tells the failure of a line from others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Context<'a> {
    None,
    /// A stack names its place, so a word in quotes is taken for data, unless the line of `code` at that place has it. That may be empty.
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

/// Whether a list with spaces between its words has this one, in any case.
pub fn is_among(word: &str, list: &str) -> bool {
    list.as_bytes().split(|byte| *byte == b' ').any(|listed| listed.eq_ignore_ascii_case(word.as_bytes()))
}

#[cfg(test)]
mod tests;

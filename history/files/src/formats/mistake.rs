//! Errors in files, with their place.

use super::EncodingError;
use seaworthy_history::InvalidHistory;
use std::io;

/// A mistake in an event, before its place in the file is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// The position of the wrong part, in bytes from the start of the event.
    pub at: u32,
    /// What is wrong, without a full stop.
    pub message: String,
    /// A suggestion for fixing the mistake.
    pub help: String,
    /// Whether a correct line of a table or log can have this mistake after its end was cut off.
    pub(super) can_be_cut: bool,
}

impl Mistake {
    /// A mistake at this position.
    #[cold]
    pub fn new(at: u32, message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { at, message: message.into(), help: help.into(), can_be_cut: false }
    }

    /// If `can_be_cut` is true, the mistake is forgiven at the end of a file.
    #[cold]
    pub(super) fn cut_if(self, can_be_cut: bool) -> Self {
        Self { can_be_cut, ..self }
    }
}

/// A mistake in a file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {message}; {help}")]
pub struct FormatError {
    /// The line, from 1.
    pub line: u64,
    /// The column in bytes, from 1.
    pub column: u64,
    /// What is wrong, without a full stop.
    pub message: String,
    /// A suggestion for fixing the mistake.
    pub help: String,
    /// The line, or the part of a long line around the mistake.
    pub excerpt: String,
    /// The wrong part of the excerpt, in bytes.
    pub marked: std::ops::Range<usize>,
}

/// Why a history could not be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The file cannot be read.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The file is not UTF-8 or UTF-16.
    #[error(transparent)]
    Encoding(#[from] EncodingError),
    /// The first lines don't match any known format.
    #[error("this is not a history in a known format")]
    UnknownFormat,
    /// The operations cannot be checked.
    #[error(transparent)]
    Invalid(#[from] InvalidHistory),
    /// A line is wrong.
    #[error(transparent)]
    Format(Box<FormatError>),
}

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
    /// Whether a correct line of a table or log could have this mistake if its end was cut off.
    pub(super) may_be_truncated: bool,
}

impl Mistake {
    /// A mistake at this position.
    #[cold]
    pub fn new(at: u32, message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { at, message: message.into(), help: help.into(), may_be_truncated: false }
    }

    /// Says whether truncation could have caused the mistake. If so, it is forgiven at the end of a file.
    #[cold]
    pub(super) fn maybe_truncated_if(self, may_be_truncated: bool) -> Self {
        Self { may_be_truncated, ..self }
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

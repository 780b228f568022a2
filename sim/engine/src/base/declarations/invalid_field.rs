//! A mistake in what a system declares.

/// Why a declaration is not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct InvalidField {
    /// The name of the field of `hello`, or of its `server`; empty if that is not known.
    pub field: &'static str,
    pub message: String,
}

impl InvalidField {
    pub fn new(field: &'static str, message: impl Into<String>) -> Self {
        Self { field, message: message.into() }
    }

    /// For `map_err`.
    pub fn named(field: &'static str) -> impl Fn(String) -> Self {
        move |message| Self { field, message }
    }
}

//! A mistake in what a system declares.

/// Why a declaration is not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct InvalidField {
    /// The name of the invalid field in `hello` or `hello.server`. It is empty if the field is unknown.
    pub field: &'static str,
    pub message: String,
}

impl InvalidField {
    pub fn new(field: &'static str, message: impl Into<String>) -> Self {
        Self { field, message: message.into() }
    }

    /// Returns a function for `map_err` that attributes a message to `field`.
    pub fn named(field: &'static str) -> impl Fn(String) -> Self {
        move |message| Self { field, message }
    }
}

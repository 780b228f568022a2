//! Turns a finished run into an explanation, an HTML page, saved files or a playground link.

pub(crate) mod explanation;
pub(crate) mod outline;
pub(crate) mod wrapping;
pub(crate) mod viewer;
pub(crate) mod artifact;
#[cfg(feature = "link")]
pub(crate) mod link;

//! Turns a finished run into an explanation, an HTML page, saved files or a playground link.

pub mod explanation;
pub(crate) mod outline;
pub(crate) mod viewer;
pub(crate) mod artifact;
#[cfg(feature = "link")]
pub mod link;

//! Turns a finished run into an explanation, an HTML page, saved files or a playground link.

pub mod cut_links;
pub mod explanation;
pub mod outline;
pub mod wrapping;
pub mod viewer;
pub mod artifact;
#[cfg(feature = "link")]
pub mod link;

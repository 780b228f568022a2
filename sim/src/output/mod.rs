//! What is made of a finished run: its explanation, its page, its saved files and its link.

pub mod explanation;
pub(crate) mod outline;
pub(crate) mod viewer;
pub(crate) mod artifact;
#[cfg(feature = "link")]
pub mod link;

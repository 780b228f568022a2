//! The streams and signals of the process.

pub(super) mod output;
pub(super) mod interrupt;

//! The streams and signals of the process.

pub(super) mod output;
pub(super) mod progress;
pub(super) mod interrupt;

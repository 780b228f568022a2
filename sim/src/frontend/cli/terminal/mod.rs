//! The streams and signals of the process.

pub(super) mod output;
mod style;
pub(super) mod interrupt;

//! The streams and signals of the process.

pub(super) mod output;
pub(super) mod screen_size;
mod style;
pub(super) mod interrupt;

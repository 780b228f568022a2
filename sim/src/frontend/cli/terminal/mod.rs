//! The process's connection to its terminal: its output streams, colours, line widths and signals.

pub(super) mod output;
pub(super) mod screen_size;
mod style;
pub(super) mod interrupt;

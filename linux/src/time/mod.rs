//! Virtual time: the clocks, and the timers that send a signal.

pub(crate) mod clock;
pub(crate) mod timers;

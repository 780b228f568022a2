//! Virtual clocks, and the timers that send signals.

pub(crate) mod clock;
pub(crate) mod timers;
pub(crate) mod long_timers;

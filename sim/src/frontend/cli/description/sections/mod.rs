//! The sections of a result. A format chooses which of them it shows, and in which order.

pub(crate) mod run;
pub(crate) mod problems;
pub(crate) mod gaps;
pub(crate) mod checks;
pub(crate) mod scenarios;
pub(crate) mod faults;
pub(crate) mod marks;
pub(crate) mod coverage;
pub(crate) mod situations;
pub(crate) mod application;
pub(crate) mod programs;
#[cfg(feature = "process")]
pub(crate) mod log_lines;
#[cfg(feature = "process")]
pub(crate) mod code;
pub(crate) mod cost;

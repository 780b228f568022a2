//! What the simulator and the host of Linux programs say to each other.
//!
//! Users reach a part of it through `seaworthy-sim`. All else may change with each version.

#![forbid(unsafe_code)]

pub mod commands;
pub mod workloads;

//! What the simulator and the host of Linux programs say to each other.
//!
//! Users reach a part of it through `seaworthy-sim`. All else may change with each version.
//!
//! The released enums are not exhaustive, so a `match` in another crate needs a wildcard. One that must handle each variant denies
//! `clippy::wildcard_enum_match_arm`, which fails if the wildcard stands for any variant.

#![forbid(unsafe_code)]

pub mod process_end;
mod host_id;
pub mod host;
pub mod workloads;
pub mod requests;
pub mod commands;
pub mod images;
pub mod inputs;
pub mod inspection;
pub mod blocks;
pub mod log_lines;
pub mod mistakes;
pub mod stalls;
pub mod test_commands;
pub mod platform;

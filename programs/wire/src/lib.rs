//! The protocol between the simulator and the Linux host.
//!
//! `seaworthy-sim` re-exports part of this crate. Everything else may change in any version.
//!
//! The re-exported enums are non-exhaustive, so a `match` in another crate needs a wildcard arm. If such a `match` must
//! handle every variant, deny `clippy::wildcard_enum_match_arm` on it, which fails as soon as the wildcard covers a
//! variant.

#![forbid(unsafe_code)]

pub mod process_end;
mod host_id;
pub mod host;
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

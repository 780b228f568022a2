//! The messages between the simulator and the hosts that run programs.
//!
//! A host sends the [calls](host::Call) that its program makes on sockets and files, and receives the
//! [events](host::HostEvent) that follow. The other modules describe what a system file asks of the Linux host, and what that
//! host reports besides its calls.
//!
//! `seaworthy-sim` re-exports part of this crate. Everything else may change in any version.
//!
//! The re-exported enums are non-exhaustive, so a `match` in another crate needs a wildcard arm. If such a `match` must
//! handle every variant, deny `clippy::wildcard_enum_match_arm` on it, which fails as soon as the wildcard covers a
//! variant.

#![forbid(unsafe_code)]

pub mod process_end;
pub mod host;
pub mod requests;
pub mod commands;
pub mod images;
pub mod inputs;
pub mod inspection;
pub mod blocks;
pub mod stalls;
pub mod test_commands;
pub mod platform;

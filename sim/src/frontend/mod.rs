//! The entry points to the simulator: `cargo test`, fuzz targets and the command line.

pub mod run;
pub mod system;
pub mod cargo_test;
mod counted_failure;
mod seed_text;
pub(crate) mod fuzz;
#[cfg(feature = "system-cli")]
pub(crate) mod cli;
pub mod prelude;
pub mod raft_library;

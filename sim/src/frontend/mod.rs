//! The entry points to the simulator: `cargo test`, fuzz targets and the command line.

pub mod system;
pub(crate) mod built_in_shortcuts;
pub mod cargo_test;
pub(crate) mod fuzz;
#[cfg(feature = "system-cli")]
pub(crate) mod cli;
pub mod prelude;

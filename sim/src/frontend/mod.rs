//! The ways to start the simulator: `cargo test`, fuzz targets and the command line.

pub mod system;
pub(crate) mod built_in_shortcuts;
pub mod cargo_test;
mod demanded_marks;
pub mod fuzz_target;
#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;
#[cfg(feature = "system-cli")]
pub(crate) mod cli;
pub mod prelude;

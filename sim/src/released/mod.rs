//! Names of the first release that have changed since. Programs, scripts and files that use them keep working.
//!
//! Nothing here has behaviour of its own: each name leads to the current one. Other modules refer to this one only to
//! offer these names, and that is the one exception to the order of the layers.
//!
//! Functions that run the built-in system are `#[inline]`, so that its world is compiled only if a program calls them.
#![allow(missing_docs, reason = "they are hidden, and documented under their current names")]

pub(crate) mod scenario_names;
pub(crate) mod json_keys;
#[cfg(all(feature = "system-cli", feature = "fuzzing"))]
pub(crate) mod fuzz_targets;
pub(crate) mod removed_modules;
pub(crate) mod internal_modules;
pub(crate) mod items;
mod members;

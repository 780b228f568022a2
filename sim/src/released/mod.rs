//! Implements the released APIs that the simulator does not use itself.
//!
//! Nothing here has behaviour of its own. Former names point to the current ones, and a function that takes a released
//! `Scenario` converts it to the private form, which covers the whole language, before calling the real implementation.
//! Only `lib.rs` refers to this folder.
//!
//! Functions that run the built-in system are `#[inline]`, so that its world is only compiled if a program calls them.

pub(crate) mod documented_modules;
pub(crate) mod engine_modules;
mod scenario;
mod run;
mod swarm;
mod sweep;
mod failures;
#[allow(missing_docs, reason = "they are hidden, and documented under their current names")]
pub(crate) mod removed_modules;
#[allow(missing_docs, reason = "they are hidden, and documented under their current names")]
pub(crate) mod internal_modules;
#[allow(missing_docs, reason = "they are hidden, and documented under their current names")]
mod items;
#[allow(missing_docs, reason = "they are hidden, and documented under their current names")]
mod members;

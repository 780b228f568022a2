//! What releases have published, where the simulator itself uses something else. Programs that use it keep working.
//!
//! Nothing here has behaviour of its own. A former name leads to the current one. A function with a released `Scenario` converts it
//! into the private form, which has the whole language, and calls the function of the layer. Only `lib.rs` names this folder.
//!
//! Functions that run the built-in system are `#[inline]`, so that its world is compiled only if a program calls them.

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

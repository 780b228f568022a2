//! Names of the first release that have changed since. Programs that use them keep working.
//!
//! Nothing here has behaviour of its own: each name leads to the current one. Only `lib.rs` names this folder.
//!
//! Functions that run the built-in system are `#[inline]`, so that its world is compiled only if a program calls them.
#![allow(missing_docs, reason = "they are hidden, and documented under their current names")]

pub(crate) mod documented_modules;
pub(crate) mod removed_modules;
pub(crate) mod internal_modules;
mod items;
mod members;

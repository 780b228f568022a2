//! What the tests of all our crates share. `tests/README.md` says when to use it.

#![allow(clippy::disallowed_methods, reason = "the environment chooses the runs, and no run sees it")]

pub mod test_size;
pub mod skip;
pub mod public_data;

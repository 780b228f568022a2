//! What `cargo fuzz` calls. The search behind the target for any system is `search/guided`.

pub mod fuzz_target;
#[cfg(feature = "fuzzing")]
pub(crate) mod built_in_targets;
#[cfg(all(feature = "system-cli", feature = "fuzzing"))]
pub(super) mod former_names;

//! Writes the files that Seaworthy leaves on the user's machine, without losing or exposing anything.
//!
//! - `whole` makes each file or folder appear complete or not at all, so a full disk or a kill never blocks the retry.
//! - `unfinished` provides the folders for those drafts, and removes the ones that a killed process has left.
//! - `stamp` recognizes an output that Seaworthy wrote and nobody has edited, which is the only kind that it may replace.
//! - `privacy` keeps outputs from being more public than the inputs.
//! - `tested` identifies the files of the system under test, so that a result is never reported for another build.

mod whole;
#[cfg_attr(target_family = "wasm", path = "unfinished_wasm.rs")]
mod unfinished;
mod stamp;
mod privacy;
pub mod tested;

pub use privacy::{Readers, note_input, note_private_input, private_part};
pub use stamp::{CHECKSUM_KEY, OutputKind};
pub use unfinished::temporary_folder;
#[cfg(not(target_family = "wasm"))]
pub use unfinished::unfinished_prefix;
pub use whole::{create, create_folder, numbered, rename_to_new, replace, save_once, write_draft};

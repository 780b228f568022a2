//! Finds the real files that a program consists of, and notices when one of them changes.

mod real_state;
mod command;
mod program_files;

pub(crate) use program_files::ProgramFiles;
pub(crate) use real_state::{RealTime, hash, now};

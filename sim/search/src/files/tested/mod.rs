//! Knows which real files a system consists of, and what was in them.
//!
//! A program's [`ProgramFiles`] grow while it runs, and notice when one of them changes. Their [`TestedProgram`] is what progress and
//! shards store, so that results about different builds are never added up.

mod state;
mod stored;
mod command;
mod program_files;

pub(crate) use program_files::ProgramFiles;
pub(crate) use state::{FileState, RealTime, hash, now};
pub(crate) use stored::{Differences, TestedProgram};

//! Saves the progress of a sweep under `--out`, so that `--resume` can continue it.
//!
//! A sweep counts its runs in a fixed order, so its progress is what it knows after the first N of them. Continuing from there gives
//! the same result as never stopping, provided that the [`command`] and the [`setup`] are the same. If another version of Seaworthy saved
//! the progress, the sweep keeps its results, and follows today's plan without the seeds that were used.

mod keeper;
mod file;
mod command;
mod setup;
mod old_files;

pub(crate) use command::TestedSystem;
pub(crate) use file::PROGRESS_FOLDER;
pub(super) use file::ProgressFile;
pub(super) use keeper::{Ending, ProgressKeeper};
pub(super) use setup::{Budget, Setup};

use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::terminal::output::{UNSURE, note, stderr_line};
use file::{LockError, SavedSweep};
use seaworthy_engine::base::text::safe_text::portable_path;

/// Returns the progress that `--resume` should continue, if any. Says so if the sweep starts from the beginning although the user may
/// expect otherwise.
pub(super) fn find(file: &mut ProgressFile, arguments: &SweepArguments) -> Result<Option<SavedSweep>, Error> {
    if !arguments.resume {
        if let Some(header) = file.header().filter(|header| !header.is_complete) {
            note(format_args!(
                "starting from the beginning, although this command has saved {}; add --resume to continue there",
                header.extent()
            ));
        }
        return Ok(None);
    }
    // Any other error comes up again at the first save, which reports it.
    if let Err(error @ LockError::Taken) = file.lock() {
        return Err(file.refusal(&error.to_string()));
    }
    let saved = file.read().map_err(|why| file.dead_end(&why))?;
    if saved.is_none() {
        let out = portable_path(&arguments.outcome.out);
        match file.differences_from_closest_sweep() {
            Some(differences) => stderr_line!(
                "{UNSURE}warning:{UNSURE:#} starting from the beginning, because the progress in {out} belongs to another \
                 command, which {differences}. That progress is kept."
            ),
            None => note(format_args!(
                "starting from the beginning, because {out} contains no progress of this command"
            )),
        }
    }
    Ok(saved)
}

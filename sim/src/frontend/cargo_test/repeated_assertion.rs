//! Failures of an assertion that has failed before in the same test.
//!
//! A property test catches the panic, and tries hundreds of smaller inputs. Recording and shrinking each of them would take far
//! longer than its run. So only the first failure gets a whole report. The others are saved without a trace, each in place of
//! the one before, and the last one is that of the smallest input.

use crate::base::program::test_name;
use crate::engine::report::{headline, run_identity};
use crate::output::artifact::has_trace;
use crate::search::sweep::{ExaminedRun, Outcome, Source};
use crate::simulator::Simulator;
use std::cell::{Cell, RefCell};
use std::panic::Location;
use std::path::{Path, PathBuf};

thread_local! {
    /// The test and the assertion that have failed last on this thread.
    static LAST_ASSERTION: RefCell<Option<(String, &'static Location<'static>)>> = const { RefCell::new(None) };
    /// The folder of the last repeated failure of that assertion.
    static LAST_FOLDER: Cell<Option<PathBuf>> = const { Cell::new(None) };
}

/// Notes that the assertion at this place fails. Returns whether it is the one that has failed last in this test.
pub(super) fn fails_again(assertion: &'static Location<'static>) -> bool {
    let this = Some((test_name(), assertion));
    let is_repeated = LAST_ASSERTION.replace(this.clone()) == this;
    if !is_repeated {
        LAST_FOLDER.set(None);
    }
    is_repeated
}

/// Saves a run that is not ok, and returns its message.
pub(super) fn short_message(
    simulator: &Simulator,
    (source, seed, outcome): (&Source, u64, Outcome),
    out: &Path,
) -> String {
    if let Some(folder) = LAST_FOLDER.take() {
        // A folder that stays does no harm.
        let _ = std::fs::remove_dir_all(folder);
    }
    let mut run = ExaminedRun::unrecorded(simulator, (source, seed), outcome);
    run.save(out);
    // One with a trace was there before.
    LAST_FOLDER.set(run.folder().filter(|folder| !has_trace(folder)).map(Path::to_owned));
    let mut lines = Vec::new();
    if let Outcome::Finished(report) = &run.outcome {
        let (word, rest) = headline(report);
        lines.extend([format!("{word} {rest}"), run_identity(report)]);
    }
    lines.push(
        "This assertion has failed before in this test, so this run was not shrunk or explained.".to_owned(),
    );
    lines.extend(super::failure_message::last_lines(simulator, &run));
    lines.join("\n")
}

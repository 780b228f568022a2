//! Decides whether a panic during a run is the fault of the system or of a checker.

use super::{Judge, Stop};
use crate::base::execution::catch_panic::{Panic, portable_location};
use crate::engine::report::violation_by_panic;
use crate::interface::replica::Replica;
use std::path::Path;

/// One source file in each folder whose code only checks. The checkers of operations also call the user's application, model and
/// properties, so only the location of a panic shows whose it is.
const CHECKING_FILES: [&str; 3] =
    [file!(), crate::checking::SOURCE_FILE, seaworthy_history::internal::SOURCE_FILE];

impl<R: Replica> Judge<R> {
    /// Turns a panic of the system into a violation, so that it has a trace and can be shrunk.
    ///
    /// # Panics
    /// If a checker has panicked. That ends the run as an internal error, with its seed and without a verdict.
    pub fn on_panic(&self, panic: &Panic) -> Stop {
        assert!(
            !self.is_in_checkers && !is_in_checking_code(panic),
            "internal error in a checker of Seaworthy, not in your system: {panic}"
        );
        violation_by_panic(panic).into()
    }
}

fn is_in_checking_code(panic: &Panic) -> bool {
    let mut folders = CHECKING_FILES.iter().filter_map(|file| Path::new(portable_location(file)).parent());
    folders.any(|folder| Path::new(&panic.location).starts_with(folder))
}

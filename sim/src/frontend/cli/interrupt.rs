//! Ctrl-C: the first ends a command in an orderly way, with its results so far; the second ends the process at once.

use std::sync::atomic::{AtomicBool, Ordering};

static INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// Installs the handler. Ctrl-C sets the returned flag.
pub(super) fn watch() -> &'static AtomicBool {
    let handler = || {
        if INTERRUPTED.swap(true, Ordering::Relaxed) {
            std::process::exit(super::Exit::Interrupted.code().into());
        }
    };
    // If the handler cannot be installed, Ctrl-C ends the process at once.
    let _ = ctrlc::set_handler(handler);
    &INTERRUPTED
}

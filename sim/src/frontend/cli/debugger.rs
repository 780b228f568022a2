//! `replay --break`: sets the breakpoint, and hands a system in Rust to gdb or lldb.

use super::arguments::{Arguments, Command};
use super::{Error, Exit};
use crate::frontend::cli::terminal::output::stderr_line;
use seaworthy_engine::engine::breakpoint::{self, NextStep};

/// Sets the breakpoint, if the command has one. Returns its step.
pub(super) fn set_breakpoint(arguments: &Arguments) -> Option<u64> {
    let Command::Replay(replay) = &arguments.command else { return None };
    let step = replay.break_at?.get();
    #[cfg(feature = "process")]
    if arguments.system.system.is_some() {
        seaworthy_process::debugger::enable();
        breakpoint::request(step, None);
        return Some(step);
    }
    breakpoint::request(step, Some(stop));
    Some(step)
}

/// Returns `exit`, or an error if the run ended without reaching the breakpoint at `step`.
pub(super) fn demand_stop(step: Option<u64>, exit: Exit) -> Result<Exit, Error> {
    let Some(step) = step else { return Ok(exit) };
    if breakpoint::was_reached() {
        return Ok(exit);
    }
    Err(Error::Input(format!(
        "the run has not stopped, because the system's code does not run in step {step} or later: choose an earlier step"
    )))
}

fn stop(step: NextStep) {
    stderr_line!("{step} The frame `before_step` has `node` and `input`.");
    if trap() {
        return;
    }
    let pid = std::process::id();
    stderr_line!(
        "Attach a debugger: gdb -p {pid}, or lldb -p {pid}. Or start this command in one: gdb -ex run --args COMMAND"
    );
    stderr_line!("Press Enter to go on.");
    // If stdin can't be read, there is nothing to wait for.
    let _ = std::io::stdin().read_line(&mut String::new());
}

/// Raises SIGTRAP, and returns whether a debugger is attached. A debugger intercepts the signal, so our handler never runs.
#[cfg(unix)]
fn trap() -> bool {
    use signal_hook::consts::SIGTRAP;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};
    let has_arrived = Arc::new(AtomicBool::new(false));
    signal_hook::flag::register(SIGTRAP, Arc::clone(&has_arrived)).is_ok()
        && signal_hook::low_level::raise(SIGTRAP).is_ok()
        && !has_arrived.load(Ordering::SeqCst)
}

#[cfg(not(unix))]
fn trap() -> bool {
    false
}

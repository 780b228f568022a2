//! Handles Ctrl-C and SIGTERM, so that a command ends in an orderly way and prints its results so far.
//!
//! A run in progress gets a second to finish. Because a step may hang, a second Ctrl-C ends the process immediately, and
//! SIGTERM ends it after [`GRACE_TIME`]. A second SIGTERM has no effect, because `timeout` and GNU parallel send several.
//! They do the same with SIGINT, so all SIGINTs within [`SAME_INTERRUPT`] count as one. SIGHUP is left alone, so that
//! `nohup` works.

#![allow(clippy::disallowed_methods, reason = "only real time can tell that a run hangs")]

use super::output::note;
use seaworthy_engine::base::execution::interruption;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Once};
use std::time::Duration;
use std::{io, process, thread};

/// How long the started runs may take after SIGTERM. Slurm and Kubernetes wait 30 seconds by default.
const GRACE_TIME: Duration = Duration::from_secs(20);

/// For this long after the first SIGINT, another one counts as a duplicate.
pub(crate) const SAME_INTERRUPT: Duration = Duration::from_secs(1);

/// A shell reports the exit code of a process that a signal has ended as this number plus the signal's.
pub(crate) const SIGNAL_EXIT_BASE: i32 = 128;

/// How often the signal flags are polled.
pub(crate) const TICK: Duration = Duration::from_millis(100);

/// Whether a signal should also abort the runs that are in progress.
static ENDS_LONG_RUNS: AtomicBool = AtomicBool::new(false);
/// Whether a supervisor handles the second Ctrl-C. A worker can't, because it receives the first one twice: from the
/// terminal and from the supervisor.
pub(crate) static HAS_SUPERVISOR: AtomicBool = AtomicBool::new(false);
/// Set by both signals.
static INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
/// Set when a SIGINT is no longer a copy of the first signal.
static IS_NEXT_INTERRUPT_NEW: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
/// Set by SIGTERM.
static TERMINATED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

static INSTALLED: Once = Once::new();
/// Whether a child process is using the terminal, in which case Ctrl-C is meant for the child.
static IS_LEFT_TO_CHILD: AtomicBool = AtomicBool::new(false);

/// Installs the handlers. Both signals set the returned flag.
pub(crate) fn watch() -> &'static AtomicBool {
    // If installing fails, a signal simply ends the process immediately.
    INSTALLED.call_once(|| drop(install()));
    &INTERRUPTED
}

/// Like [`watch`], but the signals also abort long runs. The caller must ignore the reports of aborted runs.
pub(crate) fn watch_and_end_long_runs() -> &'static AtomicBool {
    ENDS_LONG_RUNS.store(true, Ordering::SeqCst);
    watch()
}

/// Ignores Ctrl-C while `wait` waits for a child process that acts on it.
#[cfg(unix)]
pub(crate) fn leave_to_child<T>(wait: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    let has_ended = Arc::new(AtomicBool::new(false));
    // If we have no handler of our own, Ctrl-C must end the process again once the child has ended.
    if !INSTALLED.is_completed() {
        flag::register_conditional_default(SIGINT, Arc::clone(&has_ended))?;
    }
    IS_LEFT_TO_CHILD.store(true, Ordering::SeqCst);
    let result = wait();
    // Forget any Ctrl-C that was meant for the child, but not a SIGTERM.
    INTERRUPTED.store(is_terminated(), Ordering::SeqCst);
    IS_LEFT_TO_CHILD.store(false, Ordering::SeqCst);
    has_ended.store(true, Ordering::SeqCst);
    result
}

/// Stops ignoring SIGCHLD, if we inherited that from the parent. The kernel would otherwise discard the exit status of
/// every child process.
#[cfg(unix)]
pub(crate) fn keep_exit_statuses() {
    // Installing any handler has that effect, and it can't fail for this signal.
    let _ = flag::register(signal_hook::consts::SIGCHLD, Arc::default());
}

/// Whether a signal has come since [`watch`].
pub(crate) fn is_interrupted() -> bool {
    INTERRUPTED.load(Ordering::SeqCst) && (is_terminated() || !IS_LEFT_TO_CHILD.load(Ordering::SeqCst))
}

/// Whether the process has received SIGTERM.
pub(crate) fn is_terminated() -> bool {
    TERMINATED.load(Ordering::SeqCst)
}

/// The exit code of an interrupted command.
pub(crate) fn exit_code() -> u8 {
    let signal = if is_terminated() { SIGTERM } else { SIGINT };
    (SIGNAL_EXIT_BASE + signal) as u8
}

fn install() -> io::Result<()> {
    if !HAS_SUPERVISOR.load(Ordering::SeqCst) {
        flag::register_conditional_shutdown(
            SIGINT,
            SIGNAL_EXIT_BASE + SIGINT,
            Arc::clone(&IS_NEXT_INTERRUPT_NEW),
        )?;
    }
    flag::register(SIGINT, Arc::clone(&INTERRUPTED))?;
    thread::Builder::new().spawn(watch_deadlines)?;
    flag::register(SIGTERM, Arc::clone(&TERMINATED))?;
    flag::register(SIGTERM, Arc::clone(&INTERRUPTED))?;
    Ok(())
}

/// Runs on its own thread, and does whatever is due a certain time after a signal.
fn watch_deadlines() {
    const HINT_DELAY: Duration = Duration::from_secs(3);
    let mut since_interrupted = Duration::ZERO;
    let mut since_terminated = Duration::ZERO;
    while since_terminated < GRACE_TIME {
        thread::sleep(TICK);
        if !is_interrupted() {
            continue;
        }
        if ENDS_LONG_RUNS.load(Ordering::SeqCst) {
            interruption::tick();
        }
        since_interrupted += TICK;
        IS_NEXT_INTERRUPT_NEW.store(SAME_INTERRUPT <= since_interrupted, Ordering::SeqCst);
        if is_terminated() {
            since_terminated += TICK;
        } else if since_interrupted == HINT_DELAY {
            note("still finishing; a second Ctrl-C ends the program at once");
        }
    }
    process::exit(exit_code().into());
}

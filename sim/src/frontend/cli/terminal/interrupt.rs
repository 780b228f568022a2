//! Ctrl-C and SIGTERM end a command in an orderly way, with its results so far.
//!
//! A run then has a second to end. But a step may hang. So a second Ctrl-C ends the process at once, and SIGTERM after [`GRACE_TIME`]. A second SIGTERM does not,
//! because `timeout` and GNU parallel send several. They do the same with SIGINT, so those within [`SAME_INTERRUPT`] count as one.
//! SIGHUP is left alone, so that `nohup` works.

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

/// For how long a further SIGINT counts as a copy of the first.
pub(crate) const SAME_INTERRUPT: Duration = Duration::from_secs(1);

/// How often the flags are looked at.
pub(crate) const TICK: Duration = Duration::from_millis(100);

/// Whether the command can do without the runs that it has started.
static ENDS_LONG_RUNS: AtomicBool = AtomicBool::new(false);
/// Whether the parent process acts on a second Ctrl-C. This one gets the first twice: from the terminal and from the parent.
pub(crate) static HAS_SUPERVISOR: AtomicBool = AtomicBool::new(false);
/// Set by both signals.
static INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
/// Set when a SIGINT is no longer a copy of the first signal.
static IS_NEXT_INTERRUPT_NEW: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
/// Set by SIGTERM.
static TERMINATED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

static INSTALLED: Once = Once::new();
/// Whether a child process uses the terminal, and Ctrl-C is meant for that.
static IS_LEFT_TO_CHILD: AtomicBool = AtomicBool::new(false);

/// Installs the handlers. Both signals set the returned flag.
pub(crate) fn watch() -> &'static AtomicBool {
    // A signal without a handler ends the process at once.
    INSTALLED.call_once(|| drop(install()));
    &INTERRUPTED
}

/// As [`watch`], and the signals also end long runs. The caller must leave their reports out.
pub(crate) fn watch_and_end_long_runs() -> &'static AtomicBool {
    ENDS_LONG_RUNS.store(true, Ordering::SeqCst);
    watch()
}

/// Ignores Ctrl-C while `wait` waits for a child process that acts on it.
#[cfg(unix)]
pub(crate) fn leave_to_child<T>(wait: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    let has_ended = Arc::new(AtomicBool::new(false));
    if !INSTALLED.is_completed() {
        flag::register_conditional_default(SIGINT, Arc::clone(&has_ended))?;
    }
    IS_LEFT_TO_CHILD.store(true, Ordering::SeqCst);
    let result = wait();
    INTERRUPTED.store(is_terminated(), Ordering::SeqCst);
    IS_LEFT_TO_CHILD.store(false, Ordering::SeqCst);
    has_ended.store(true, Ordering::SeqCst);
    result
}

/// Undoes a SIGCHLD that the parent has left ignored. The kernel would then discard the exit status of each child process.
#[cfg(unix)]
pub(crate) fn keep_exit_statuses() {
    // Any handler does so, and it cannot be refused for this signal.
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

/// The exit code of an interrupted command: 128 and the number of the signal, as a shell reports it.
pub(crate) fn exit_code() -> u8 {
    128 + if is_terminated() { SIGTERM } else { SIGINT } as u8
}

fn install() -> io::Result<()> {
    if !HAS_SUPERVISOR.load(Ordering::SeqCst) {
        flag::register_conditional_shutdown(SIGINT, 128 + SIGINT, Arc::clone(&IS_NEXT_INTERRUPT_NEW))?;
    }
    flag::register(SIGINT, Arc::clone(&INTERRUPTED))?;
    thread::Builder::new().spawn(keep_time)?;
    flag::register(SIGTERM, Arc::clone(&TERMINATED))?;
    flag::register(SIGTERM, Arc::clone(&INTERRUPTED))?;
    Ok(())
}

fn keep_time() {
    const TIME_LIMIT: Duration = Duration::from_secs(3);
    let (mut since_interrupted, mut since_terminated) = (Duration::ZERO, Duration::ZERO);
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
        } else if since_interrupted == TIME_LIMIT {
            note("still finishing; a second Ctrl-C ends the program at once");
        }
    }
    process::exit(exit_code().into());
}

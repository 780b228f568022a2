//! Isolates hosts on Linux: keeps their code away from the real machine, and regains control of the thread if that
//! code never returns.

mod c_library;
mod system_calls;
mod real_files;
mod trap;
mod watchdog;
mod stack;
mod redirect;
mod registers;
pub(super) mod memory;

pub(super) use redirect::redirect;
pub(super) use stack::abandon;

use libc::{c_int, c_void, siginfo_t};
use std::cell::OnceCell;
use std::sync::OnceLock;
use std::{io, mem, ptr};

/// The number of CPU cores that a host appears to have.
const CORES: usize = 4;

/// Sets up the process and the current thread for running hosts, once each. The error says what is unsupported.
pub(super) fn prepare() -> Result<(), String> {
    static PROCESS: OnceLock<Result<(), String>> = OnceLock::new();
    thread_local! {
        static THREAD: OnceCell<Result<(), String>> = const { OnceCell::new() };
    }
    let prepare_process = || {
        c_library::prepare()?;
        real_files::prepare();
        handle(libc::SIGSYS, trap::on_signal);
        handle(watchdog::SIGNAL, watchdog::on_signal);
        watchdog::start().map_err(|error| format!("one more thread: {error}"))
    };
    let prepare_thread = || {
        unblock_signals();
        trap::install().map_err(|error| format!("a machine without the seccomp filters of Linux: {error}"))
    };
    PROCESS.get_or_init(prepare_process).clone()?;
    THREAD.with(|result| result.get_or_init(prepare_thread).clone())
}

/// Calls `work` under the watchdog. Returns `None` if `work` or the watchdog called [`abandon`].
pub(super) fn run<T>(work: impl FnOnce() -> T) -> Option<T> {
    let _step = watchdog::Step::begin();
    stack::run(work)
}

/// Unblocks the signals of the filter and the watchdog. Linux kills the process if a system call is trapped while
/// `SIGSYS` is blocked.
pub(super) fn unblock_signals() {
    // SAFETY: A set of zeros is empty, and the calls only use their arguments.
    unsafe {
        let mut signals = mem::zeroed();
        libc::sigaddset(&raw mut signals, libc::SIGSYS);
        libc::sigaddset(&raw mut signals, watchdog::SIGNAL);
        libc::pthread_sigmask(libc::SIG_UNBLOCK, &raw const signals, ptr::null_mut());
    }
}

/// Installs a signal handler. It runs on the host's stack, with its signal unblocked, because it may never return.
fn handle(signal: c_int, handler: unsafe extern "C" fn(c_int, *mut siginfo_t, *mut c_void)) {
    // SAFETY: The handler has the signature for `SA_SIGINFO`, and zeros are valid for the other fields.
    let result = unsafe {
        let sa_sigaction = handler as usize;
        let sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER | libc::SA_RESTART;
        libc::sigaction(signal, &libc::sigaction { sa_sigaction, sa_flags, ..mem::zeroed() }, ptr::null_mut())
    };
    assert!(result == 0, "no handler for the signal {signal}: {}", io::Error::last_os_error());
}

//! Keeps the code of hosts from the real machine, and gets the thread back from code that does not return.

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

/// The number of cores of a host.
const CORES: usize = 4;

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

/// Calls `work`. `None` if it has called [`abandon`], or the watchdog has.
pub(super) fn run<T>(work: impl FnOnce() -> T) -> Option<T> {
    let _step = watchdog::Step::begin();
    stack::run(work)
}

/// Linux ends the process if a system call is trapped while its signal is blocked.
pub(super) fn unblock_signals() {
    // SAFETY: A set of zeros is empty, and the calls only use their arguments.
    unsafe {
        let mut signals = mem::zeroed();
        libc::sigaddset(&raw mut signals, libc::SIGSYS);
        libc::sigaddset(&raw mut signals, watchdog::SIGNAL);
        libc::pthread_sigmask(libc::SIG_UNBLOCK, &raw const signals, ptr::null_mut());
    }
}

/// The handler runs on the stack of the host, with its signal unblocked, because it may never return.
fn handle(signal: c_int, handler: unsafe extern "C" fn(c_int, *mut siginfo_t, *mut c_void)) {
    // SAFETY: The handler has the signature for `SA_SIGINFO`, and zeros are valid for the other fields.
    let result = unsafe {
        let (sa_sigaction, sa_flags) =
            (handler as usize, libc::SA_SIGINFO | libc::SA_NODEFER | libc::SA_RESTART);
        libc::sigaction(signal, &libc::sigaction { sa_sigaction, sa_flags, ..mem::zeroed() }, ptr::null_mut())
    };
    assert!(result == 0, "no handler for the signal {signal}: {}", io::Error::last_os_error());
}

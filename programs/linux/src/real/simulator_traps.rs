//! Makes a simulator thread trap the same instructions as a host, so that Linux doesn't have to switch those settings
//! at every step.
//!
//! Nothing is emulated. When the thread hits a trap, the handler turns both traps off, and the instruction runs again.

use super::{call, confinement};
use std::cell::Cell;
use std::ptr::null_mut;
use std::sync::OnceLock;
use std::time::Duration;

thread_local! {
    /// Whether this thread turned the traps on. They can be on even if this is false, because a new thread inherits
    /// them.
    static ARE_ON: Cell<bool> = const { Cell::new(false) };
}

/// The `SIGSEGV` handler that ours replaced, such as the standard library's, which reports stack overflows.
static REPLACED: OnceLock<libc::sigaction> = OnceLock::new();

/// Turns the traps of `rdtsc` and `cpuid` on or off for this thread. They must be off while it starts a program.
pub fn set_traps(is_on: bool) {
    if ARE_ON.replace(is_on) && is_on {
        return;
    }
    if is_on {
        REPLACED.get_or_init(install_handler);
    }
    // The handler checks only the `rdtsc` trap, so the `cpuid` trap is never on alone. A failure only makes steps
    // slower.
    if confinement::set_counter_trap(is_on).is_ok() {
        let _ = confinement::set_cpuid_trap(is_on);
    }
}

/// The monotonic clock, as of Linux's last tick. The exact one needs `rdtsc`.
pub fn monotonic_time() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: The time is valid during the call.
    unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC_COARSE, &mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

fn install_handler() -> libc::sigaction {
    // SAFETY: Zeros are a valid action, and both are valid during the call. The handler only makes system calls.
    unsafe {
        let [mut action, mut replaced]: [libc::sigaction; 2] = std::mem::zeroed();
        action.sa_sigaction = on_fault as *const () as usize;
        action.sa_flags = libc::SA_ONSTACK;
        libc::sigaction(libc::SIGSEGV, &action, &mut replaced);
        replaced
    }
}

/// Turns the traps off, or else restores the replaced handler. A real fault recurs after each return, so it reaches
/// that handler by the third time.
extern "C" fn on_fault(_: i32) {
    let mut mode = 0_i32;
    // SAFETY: The mode is valid during the call.
    let _ = unsafe { call(libc::SYS_prctl, [libc::PR_GET_TSC as u64, &raw mut mode as u64]) };
    if mode == libc::PR_TSC_SIGSEGV {
        set_traps(false);
    } else if let Some(replaced) = REPLACED.get() {
        // SAFETY: Linux has returned this action.
        unsafe { libc::sigaction(libc::SIGSEGV, replaced, null_mut()) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_that_meets_a_trap_goes_on_without_it() {
        let check = || {
            let before = monotonic_time();
            set_traps(true);
            assert!(before <= monotonic_time() && ARE_ON.get());
            // SAFETY: Every processor has this instruction.
            assert_ne!(unsafe { std::arch::x86_64::_rdtsc() }, 0);
            assert!(!ARE_ON.get());
        };
        std::thread::spawn(check).join().unwrap();
    }
}

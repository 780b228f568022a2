//! Installs a seccomp filter on the thread of a run. The filter turns system calls into signals, no matter which
//! function makes them, so that we can simulate or refuse them.
//!
//! It needs no privileges, and ends with the thread. It guards against mistakes, and is no sandbox.

use super::registers::{call_linux, gate_address, set_result, trapped_call};
use super::system_calls::{NOT_TRAPPED, answer};
use crate::environment::in_host;
use libc::{BPF_ABS, BPF_ALU, BPF_AND, BPF_JEQ, BPF_JMP, BPF_LD, BPF_RET, BPF_W};
use libc::{c_int, c_ulong, c_void, seccomp_data, siginfo_t, sock_filter, sock_fprog};
use std::io;
use std::mem::offset_of;

/// The `si_code` of a signal that a filter has caused.
const SYS_SECCOMP: c_int = 1;

/// Installs the filter on this thread.
pub(super) fn install() -> io::Result<()> {
    let mut filter = filter();
    let program = sock_fprog { len: filter.len() as u16, filter: filter.as_mut_ptr() };
    let on: c_ulong = 1;
    let unused: c_ulong = 0;
    let mode = c_ulong::from(libc::SECCOMP_SET_MODE_FILTER);
    // Without the flag, some kernels slow the thread down to protect it from speculative execution.
    let flags = libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // SAFETY: Linux copies the program, which is valid during the call.
    let has_failed = unsafe {
        libc::prctl(libc::PR_SET_NO_NEW_PRIVS, on, unused, unused, unused) != 0
            || libc::syscall(libc::SYS_seccomp, mode, flags, &raw const program) != 0
    };
    if has_failed { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Handles `SIGSYS`. A trapped call from a host may be simulated or refused, and all others are passed on to Linux.
pub(super) unsafe extern "C" fn on_signal(_: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: Linux passes valid pointers. The arguments are those that the caller has meant for this system call.
    unsafe {
        if (*info).si_code == SYS_SECCOMP {
            let errno = *libc::__errno_location();
            let (number, arguments) = trapped_call(&*context.cast());
            let result = in_host(|host| answer(host, number, arguments)).flatten();
            set_result(&mut *context.cast(), result.unwrap_or_else(|| call_linux(number, arguments)));
            *libc::__errno_location() = errno;
        }
    }
}

/// Builds the BPF program. It allows the calls in [`NOT_TRAPPED`], most uses of `futex`, and calls from [`call_linux`].
/// It traps everything else.
fn filter() -> Vec<sock_filter> {
    let instruction = |code: u32, k: u32| sock_filter { code: code as u16, jt: 0, jf: 0, k };
    let load = |offset: usize| instruction(BPF_LD | BPF_W | BPF_ABS, offset as u32);
    // These skip `count` instructions, depending on whether the loaded word equals `value`.
    let skip_if = |value: u32, count: u8| sock_filter { jt: count, ..instruction(BPF_JMP | BPF_JEQ, value) };
    let skip_unless =
        |value: u32, count: u8| sock_filter { jf: count, ..instruction(BPF_JMP | BPF_JEQ, value) };
    let allow = instruction(BPF_RET, libc::SECCOMP_RET_ALLOW);
    let trap = instruction(BPF_RET, libc::SECCOMP_RET_TRAP);
    let argument = |number: usize| offset_of!(seccomp_data, args) + size_of::<u64>() * number;
    // BPF loads 32 bits at a time, so a 64-bit value takes two comparisons.
    let load_high_half = |offset: usize| load(offset + size_of::<u32>());
    let address = offset_of!(seccomp_data, instruction_pointer);
    let gate = gate_address();

    let mut filter = vec![load(offset_of!(seccomp_data, nr))];
    filter.extend(NOT_TRAPPED.iter().flat_map(|number| [skip_unless(*number as u32, 1), allow]));
    // Trap `futex` only if it waits with a timeout. Locks between real threads need its other uses.
    let operation = argument(1);
    let timeout = argument(3);
    filter.extend([
        skip_unless(libc::SYS_futex as u32, 9), // Another call: go to the check of the gate.
        load(operation),
        instruction(BPF_ALU | BPF_AND, libc::FUTEX_CMD_MASK as u32),
        skip_if(libc::FUTEX_WAIT as u32, 1),
        skip_unless(libc::FUTEX_WAIT_BITSET as u32, 4), // No wait: go to `allow`.
        // If either half of the pointer is not 0, there is a timeout: go to the check of the gate.
        load(timeout),
        skip_unless(0, 3),
        load_high_half(timeout),
        skip_unless(0, 1),
        allow,
    ]);
    // Allow any call from the gate. Both skips lead to `trap`.
    let low = gate as u32;
    let high = (gate >> 32) as u32;
    filter.extend([
        load(address),
        skip_unless(low, 3),
        load_high_half(address),
        skip_unless(high, 1),
        allow,
        trap,
    ]);
    filter
}

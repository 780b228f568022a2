//! A seccomp filter on the thread of a run, which turns system calls into signals, whatever function makes them.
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
    let (on, unused): (c_ulong, c_ulong) = (1, 0);
    // Without the flag, some kernels slow the thread down to protect it from speculative execution.
    let (mode, flags) = (c_ulong::from(libc::SECCOMP_SET_MODE_FILTER), libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW);
    // SAFETY: Linux copies the program, which is valid during the call.
    let has_failed = unsafe {
        libc::prctl(libc::PR_SET_NO_NEW_PRIVS, on, unused, unused, unused) != 0
            || libc::syscall(libc::SYS_seccomp, mode, flags, &raw const program) != 0
    };
    if has_failed { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Answers a trapped call of a host, and passes any other on to Linux.
pub(super) unsafe extern "C" fn on_signal(_: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: Linux passes valid pointers. The arguments are those that the caller has meant for this system call.
    unsafe {
        if (*info).si_code == SYS_SECCOMP {
            let (errno, (number, arguments)) = (*libc::__errno_location(), trapped_call(&*context.cast()));
            let result = in_host(|host| answer(host, number, arguments)).flatten();
            set_result(&mut *context.cast(), result.unwrap_or_else(|| call_linux(number, arguments)));
            *libc::__errno_location() = errno;
        }
    }
}

fn filter() -> Vec<sock_filter> {
    let instruction = |code: u32, k: u32| sock_filter { code: code as u16, jt: 0, jf: 0, k };
    let load = |offset: usize| instruction(BPF_LD | BPF_W | BPF_ABS, offset as u32);
    // It skips `jt` instructions if the loaded word is `k`, and otherwise `jf`.
    let compare = |k: u32, jt: u8, jf: u8| sock_filter { jt, jf, ..instruction(BPF_JMP | BPF_JEQ, k) };
    let [allow, trap] = [libc::SECCOMP_RET_ALLOW, libc::SECCOMP_RET_TRAP].map(|k| instruction(BPF_RET, k));
    let argument = |number: usize| offset_of!(seccomp_data, args) + 8 * number;
    let (address, gate) = (offset_of!(seccomp_data, instruction_pointer), gate_address());

    let mut filter = vec![load(offset_of!(seccomp_data, nr))];
    filter.extend(NOT_TRAPPED.iter().flat_map(|number| [compare(*number as u32, 0, 1), allow]));
    // Of `futex`, only a wait with a timeout is trapped. The others are also those of locks between real threads.
    filter.extend([
        compare(libc::SYS_futex as u32, 0, 9),
        load(argument(1)),
        instruction(BPF_ALU | BPF_AND, libc::FUTEX_CMD_MASK as u32),
        compare(libc::FUTEX_WAIT as u32, 1, 0),
        compare(libc::FUTEX_WAIT_BITSET as u32, 0, 4),
        load(argument(3)),
        compare(0, 0, 3),
        load(argument(3) + 4),
        compare(0, 0, 1),
        allow,
    ]);
    let (low, high) = (gate as u32, (gate >> 32) as u32);
    filter.extend([load(address), compare(low, 0, 3), load(address + 4), compare(high, 0, 1), allow, trap]);
    filter
}

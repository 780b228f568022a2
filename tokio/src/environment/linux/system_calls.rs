//! Decides what each system call does in a host: it is passed on to Linux, simulated or refused. Any call that isn't
//! listed here is refused.
#![allow(non_upper_case_globals, reason = "these are the names of Linux")]

use super::registers::Arguments;
use super::{CORES, real_files};
use crate::environment::Environment;
use libc::*;
use std::time::Duration;

/// The wall clock at the start of a run: 2026-01-01.
const EPOCH: Duration = Duration::from_secs(1_767_225_600);

/// The advice for a server that tries to use the real network.
pub(super) const OWN_SOCKETS: &str = "use seaworthy_tokio::net";

/// The calls that the filter lets through without a signal. None of them takes a path, and each is frequent, is made
/// with all signals blocked, or can't be made from a signal handler.
#[rustfmt::skip]
pub(super) const NOT_TRAPPED: &[c_long] = &[
    SYS_read, SYS_write, SYS_writev, SYS_sendto, SYS_close, SYS_fcntl, SYS_epoll_create1, SYS_epoll_ctl, SYS_eventfd2,
    SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_brk,
    SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_sigaltstack, SYS_restart_syscall, SYS_tgkill,
    SYS_getpid, SYS_gettid, SYS_sched_yield, SYS_clone, SYS_clone3, SYS_rseq, SYS_set_robust_list, SYS_exit, SYS_exit_group,
];

/// The calls that are trapped and then passed on to Linux. They use an open descriptor, or concern only this process.
#[rustfmt::skip]
const PASSED_ON: &[c_long] = &[
    SYS_readv, SYS_pread64, SYS_preadv, SYS_pwrite64, SYS_pwritev, SYS_lseek, SYS_fstat, SYS_fstatfs, SYS_getdents64,
    SYS_fsync, SYS_fdatasync, SYS_flock, SYS_ioctl, SYS_dup, SYS_dup3, SYS_pipe2, SYS_socketpair, SYS_memfd_create,
    SYS_ftruncate, SYS_recvfrom, SYS_recvmsg, SYS_sendmsg, SYS_getsockopt, SYS_setsockopt, SYS_getsockname,
    SYS_ppoll, SYS_pselect6, SYS_epoll_pwait,
    SYS_mlock, SYS_mlock2, SYS_mlockall, SYS_munlock, SYS_munlockall, SYS_mincore, SYS_msync, SYS_membarrier,
    SYS_mbind, SYS_get_mempolicy, SYS_getcpu, SYS_sysinfo, SYS_uname, SYS_clock_getres, SYS_getrusage, SYS_times,
    SYS_getcwd, SYS_getppid, SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid, SYS_getgroups, SYS_umask, SYS_prctl,
    SYS_prlimit64, SYS_getpriority, SYS_setpriority, SYS_sched_getparam, SYS_sched_getscheduler, SYS_kill,
    #[cfg(target_arch = "x86_64")] SYS_arch_prctl,
    #[cfg(target_arch = "x86_64")] SYS_dup2,
    #[cfg(target_arch = "x86_64")] SYS_epoll_wait,
    #[cfg(target_arch = "x86_64")] SYS_fadvise64,
    #[cfg(target_arch = "x86_64")] SYS_getrlimit,
    #[cfg(target_arch = "x86_64")] SYS_pipe,
    #[cfg(target_arch = "x86_64")] SYS_poll,
    #[cfg(target_arch = "x86_64")] SYS_select,
    #[cfg(target_arch = "x86_64")] SYS_setrlimit,
];

/// Returns the result of a trapped call, or `None` to pass it on to Linux.
///
/// `a`, `b` and `c` are the call's first three arguments. The path is `a`, or `b` in the calls that take a directory first.
///
/// The call may come from the allocator, so this function must not allocate for any call that an allocator makes.
///
/// # Safety
/// The arguments must be valid for the call.
pub(super) unsafe fn answer(host: &Environment, number: c_long, [a, b, c, ..]: Arguments) -> Option<isize> {
    let refuse = |what: &str, advice: &str, result: c_int| {
        host.refuse(what, advice);
        Some(result as isize)
    };
    // SAFETY: Each pointer is used as Linux would use it in this call.
    unsafe {
        match number {
            _ if PASSED_ON.contains(&number) => None,
            SYS_getrandom => Some(fill(host, a as *mut u8, b)),
            SYS_clock_gettime => Some(read_clock(host, a as clockid_t, b as *mut timespec) as isize),
            SYS_sched_getaffinity => Some(list_cores(c as *mut u8, b)),
            SYS_sched_setaffinity => Some(0),

            SYS_openat => real_files::open(host, b as _, c as c_int),
            SYS_openat2 => {
                // `c` points to a struct whose first field is the flags.
                let flags = (c as *const u64).as_ref().map_or(0, |flags| *flags as c_int);
                real_files::open(host, b as _, flags)
            }
            SYS_statx | SYS_newfstatat | SYS_faccessat | SYS_faccessat2 | SYS_readlinkat => {
                real_files::look_up(host, b as _)
            }
            SYS_statfs | SYS_getxattr | SYS_lgetxattr => real_files::look_up(host, a as _),
            SYS_mkdirat | SYS_unlinkat | SYS_renameat2 | SYS_linkat | SYS_fchmodat => {
                real_files::change(host, b as _)
            }
            SYS_truncate | SYS_chdir => real_files::change(host, a as _),
            #[cfg(target_arch = "x86_64")]
            SYS_open => real_files::open(host, a as _, b as c_int),
            #[cfg(target_arch = "x86_64")]
            SYS_stat | SYS_lstat | SYS_access | SYS_readlink => real_files::look_up(host, a as _),
            #[cfg(target_arch = "x86_64")]
            SYS_creat | SYS_mkdir | SYS_rmdir | SYS_unlink | SYS_rename | SYS_link | SYS_chmod => {
                real_files::change(host, a as _)
            }

            SYS_socket => refuse("a real socket", OWN_SOCKETS, -EPERM),
            // This reports success, because the standard library treats a failed sleep as a bug.
            SYS_nanosleep | SYS_clock_nanosleep => {
                refuse("a sleep of the thread", "use tokio::time::sleep", 0)
            }
            SYS_futex => {
                refuse("a wait that blocks the thread", "use tokio::sync and tokio::time", -ETIMEDOUT)
            }
            _ => refuse(
                &format!("the system call {number}"),
                "a host has only what seaworthy_tokio offers",
                -EPERM,
            ),
        }
    }
}

/// Reads one of the host's clocks. Only the wall clock is affected by the offset that faults add.
pub(super) fn now(host: &Environment, clock: clockid_t) -> Duration {
    host.count_poll();
    if ![CLOCK_REALTIME, CLOCK_REALTIME_COARSE].contains(&clock) {
        return host.now.get();
    }
    let unmoved = EPOCH + host.now.get();
    let offset = host.wall_offset.get();
    let distance = Duration::from_micros(offset.unsigned_abs());
    if offset < 0 { unmoved.saturating_sub(distance) } else { unmoved + distance }
}

/// Implements `clock_gettime`.
///
/// # Safety
/// `time` must have room for the result.
pub(super) unsafe fn read_clock(host: &Environment, clock: clockid_t, time: *mut timespec) -> c_int {
    let now = now(host, clock);
    // SAFETY: The caller has promised it.
    unsafe {
        (*time).tv_sec = now.as_secs() as _;
        (*time).tv_nsec = now.subsec_nanos().into();
    }
    0
}

/// Implements `getrandom` with the host's seeded generator.
///
/// # Safety
/// `buffer` must have room for `length` bytes.
pub(super) unsafe fn fill(host: &Environment, buffer: *mut u8, length: usize) -> isize {
    for position in 0..length {
        // SAFETY: The position is below the length.
        unsafe { buffer.add(position).write(host.draw() as u8) };
    }
    length as isize
}

/// Implements `sched_getaffinity` for a machine with [`CORES`] cores.
///
/// # Safety
/// `mask` must have room for `length` bytes.
unsafe fn list_cores(mask: *mut u8, length: usize) -> isize {
    if length < size_of::<u64>() {
        return -EINVAL as isize;
    }
    // SAFETY: There is room for it.
    unsafe { mask.cast::<u64>().write_unaligned((1 << CORES) - 1) };
    size_of::<u64>() as isize
}

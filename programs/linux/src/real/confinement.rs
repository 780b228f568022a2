//! Cuts the program off from the real machine: its system calls, its time stamp counter and, if possible, its `cpuid`.

use super::{HIGH_DATA, PROGRAM_END, call, cpu, floats};
use libc::{BPF_ABS, BPF_JEQ, BPF_JGE, BPF_JMP, BPF_LD, BPF_RET, BPF_W, sock_filter};
use rustix::io::Errno;
use std::os::unix::process::CommandExt;

const ARCH_SET_CPUID: u64 = 0x1012;

/// Makes the program's instructions trap, in this process and its forks. An error is a message for the user.
pub(crate) fn confine() -> Result<(), String> {
    // SAFETY: It only reads the auxiliary vector.
    let can_set_fs = unsafe { libc::getauxval(libc::AT_HWCAP2) } & 2 != 0;
    // This also fills the standard library's cache of features, so that the kernel needs no `cpuid` later.
    if !can_set_fs || !is_x86_feature_detected!("xsave") {
        return Err("the host needs Linux 5.9 or later, and a processor with FSGSBASE and XSAVE".into());
    }
    if !are_addresses_free() {
        return Err("the host's own program occupies addresses that programs need: build it as a \
                    position-independent executable, and do not run it under an emulator"
            .into());
    }
    floats::learn_layout();
    cpu::catch_traps().map_err(|error| format!("the host cannot catch signals: {error}"))?;
    install_filter().map_err(|error| {
        format!(
            "this machine forbids the seccomp filter that the host needs ({error}): \
             run it outside of the sandbox or emulator, or allow the call `seccomp` there"
        )
    })?;
    // Trapping `rdtsc` doesn't affect the kernel, because it reads no real clock.
    set_counter_trap(true)
        .map_err(|error| format!("this machine forbids trapping `rdtsc`, which the host needs ({error})"))?;
    set_limit(libc::RLIMIT_NOFILE as u64, |[_, most]| most);
    set_limit(libc::RLIMIT_CORE as u64, |_| 0);
    Ok(())
}

/// Re-executes the host if Linux has placed it at addresses that programs need.
///
/// With a huge stack limit, the host's libraries are too low. With 32 bits of address randomization, as on Ubuntu, its
/// executable lands in [`HIGH_DATA`] one time in four.
pub(crate) fn leave_addresses_of_programs() {
    const USUAL_STACK: u64 = 8 << 20;
    const ATTEMPT: &str = "SEAWORTHY_HOST_ATTEMPT";
    const ATTEMPTS: u32 = 32;
    let attempt = std::env::var(ATTEMPT).ok().and_then(|number| number.parse().ok()).unwrap_or(1);
    if !are_addresses_free() && attempt < ATTEMPTS {
        set_limit(libc::RLIMIT_STACK as u64, |[now, _]| now.min(USUAL_STACK));
        // If it fails, `confine` tells the user.
        let _ = std::process::Command::new("/proc/self/exe")
            .args(std::env::args_os().skip(1))
            .env(ATTEMPT, (attempt + 1).to_string())
            .exec();
    }
}

fn are_addresses_free() -> bool {
    /// The host's memory around each of the sampled addresses extends less far than this.
    const MARGIN: u64 = 64 << 30;
    let heap = Box::new(0_u8);
    let addresses = [&raw const *heap as u64, confine as *const () as u64, libc::getpid as *const () as u64];
    addresses.iter().all(|address| {
        PROGRAM_END <= *address && !(HIGH_DATA.start - MARGIN..HIGH_DATA.end + MARGIN).contains(address)
    })
}

/// Sets a resource's soft limit to what `choose` returns for the current soft and hard limits.
fn set_limit(resource: u64, choose: fn([u64; 2]) -> u64) {
    let mut old = [0_u64; 2];
    // SAFETY: Both structures are valid during the calls.
    unsafe {
        let _ = call(libc::SYS_getrlimit, [resource, &raw mut old as u64]);
        let new = [choose(old), old[1]];
        let _ = call(libc::SYS_setrlimit, [resource, &raw const new as u64]);
    }
}

/// Installs the seccomp filter, which lets a system call reach Linux only if it comes from the kernel's own addresses.
fn install_filter() -> Result<u64, Errno> {
    const ARCHITECTURE: u32 = 4;
    const HIGH_HALF_OF_ADDRESS: u32 = 12;
    let rule = |code: u32, k: u32, jt: u8, jf: u8| sock_filter { code: code as u16, jt, jf, k };
    let mut rules = [
        rule(BPF_LD | BPF_W | BPF_ABS, ARCHITECTURE, 0, 0),
        rule(BPF_JMP | BPF_JEQ, cpu::X86_64, 0, 4),
        rule(BPF_LD | BPF_W | BPF_ABS, HIGH_HALF_OF_ADDRESS, 0, 0),
        rule(BPF_JMP | BPF_JGE, (PROGRAM_END >> 32) as u32, 0, 2),
        // Calls from the `vsyscall` page trap too.
        rule(BPF_JMP | BPF_JEQ, u32::MAX, 1, 0),
        rule(BPF_RET, libc::SECCOMP_RET_ALLOW, 0, 0),
        rule(BPF_RET, libc::SECCOMP_RET_TRAP, 0, 0),
    ];
    let filter = libc::sock_fprog { len: rules.len() as u16, filter: rules.as_mut_ptr() };
    // Before 5.16, Linux slows down a filtered process to mitigate speculation attacks. The host isn't a sandbox, so it
    // opts out.
    let flags = libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // SAFETY: The filter is valid during the call, and allows all calls of the kernel.
    unsafe {
        call(libc::SYS_prctl, [libc::PR_SET_NO_NEW_PRIVS as u64, 1])?;
        call(libc::SYS_seccomp, [libc::SECCOMP_SET_MODE_FILTER.into(), flags, &raw const filter as u64])
    }
}

/// Makes `cpuid` trap in this process and its forks. Returns whether the processor can do that.
pub(crate) fn trap_cpuid() -> bool {
    // `sha2` runs `cpuid` on its first hash to fill its own feature cache, so trigger that before the trap is on.
    std::hint::black_box(<sha2::Sha256 as sha2::Digest>::digest([]));
    set_cpuid_trap(true).is_ok()
}

pub(super) fn set_cpuid_trap(is_on: bool) -> Result<u64, Errno> {
    // SAFETY: The call changes no memory.
    unsafe { call(libc::SYS_arch_prctl, [ARCH_SET_CPUID, (!is_on).into()]) }
}

pub(super) fn set_counter_trap(is_on: bool) -> Result<u64, Errno> {
    let mode = if is_on { libc::PR_TSC_SIGSEGV } else { libc::PR_TSC_ENABLE };
    // SAFETY: The call changes no memory.
    unsafe { call(libc::SYS_prctl, [libc::PR_SET_TSC as u64, mode as u64]) }
}

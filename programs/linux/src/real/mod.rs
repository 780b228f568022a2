//! Access to the real machine's processor, memory and processes. All of the crate's `unsafe` code lives here.
//!
//! The program and the kernel share an address space. The program owns the addresses below [`PROGRAM_END`] and in
//! [`HIGH_DATA`], where no Rust object lives, so the kernel can safely modify that memory. Nothing confines the program
//! to its part, however, and a wild store can corrupt the kernel's heap, stack or statics. The host is not a sandbox.

pub(crate) mod cpu;
pub(crate) mod floats;
pub(crate) mod pages;
pub(crate) mod turns;
pub(crate) mod checkpointing;
mod elf_library;
pub(crate) mod vdso;
pub(crate) mod voidstar;
pub(crate) mod confinement;
pub(crate) mod heap;
pub(crate) mod simulator_traps;

use rustix::io::Errno;

/// Linux places a position-independent executable, its libraries and its stack above this address.
pub(crate) const PROGRAM_END: u64 = 0x5500_0000_0000;

/// Most versions of AddressSanitizer put their heap here, between the host's executable and its libraries. A program
/// may keep data there but no code, because the seccomp filter would mistake its system calls for the kernel's.
pub(crate) const HIGH_DATA: std::ops::Range<u64> = 0x6000_0000_0000..0x6401_0000_0000;

/// Makes a real system call.
///
/// # Safety
/// The call must not change memory that Rust code uses, other than through a valid pointer in `arguments`.
unsafe fn call<const COUNT: usize>(number: libc::c_long, arguments: [u64; COUNT]) -> Result<u64, Errno> {
    let [a, b, c, d, e, f] = std::array::from_fn(|index| arguments.get(index).copied().unwrap_or(0));
    let result: i64;
    // SAFETY: The caller is responsible for the call's effects. The instruction itself changes only the listed
    // registers.
    unsafe {
        std::arch::asm!(
            "syscall",
            inlateout("rax") number => result,
            in("rdi") a, in("rsi") b, in("rdx") c, in("r10") d, in("r8") e, in("r9") f,
            lateout("rcx") _, lateout("r11") _,
            options(nostack),
        );
    }
    if (-4095..0).contains(&result) {
        Err(Errno::from_raw_os_error(-result as i32))
    } else {
        Ok(result as u64)
    }
}

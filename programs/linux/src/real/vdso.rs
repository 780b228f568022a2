//! Provides a replacement for Linux's vDSO, through which a program reads the virtual clocks without a trap.

use super::elf_library::{Form, library};
use super::{PROGRAM_END, call};
use rustix::io::Errno;
use std::arch::global_asm;
use std::mem::offset_of;
use std::sync::atomic::AtomicU64;

/// The library has one page here, and the [`ClockPage`] follows it.
pub(crate) const ADDRESS: u64 = PROGRAM_END - 0x1_0000;
const CLOCK_PAGE: u64 = ADDRESS + 4096;
/// The virtual nanoseconds that one clock read takes. Without this cost, a loop that polls the clock would never end.
const READING_TIME: u64 = 50;
/// How many times the cost of a read doubles when no system call comes in between. The program has probably been
/// computing, and may be measuring how much work fits in a few microseconds, as .NET does. Without the doubling, it
/// would increase that work forever.
const DOUBLINGS: u64 = 5;

/// The time in nanoseconds, which all processes of a host share with the kernel.
#[repr(C)]
pub(crate) struct ClockPage {
    pub(crate) now: AtomicU64,
    /// What the monotonic clock adds to `now`.
    pub(crate) monotonic_base: AtomicU64,
    /// What the wall clock adds to `now`.
    pub(crate) wall_base: AtomicU64,
    /// The number of clock reads since the last system call. At every 512th, the thread lets the others run.
    pub(crate) readings: AtomicU64,
    /// The answer of `getcpu` for the thread that runs.
    pub(crate) processor: AtomicU64,
}

global_asm!(
    ".pushsection .rodata",
    ".globl seaworthy_vdso_start, seaworthy_vdso_end",
    ".hidden seaworthy_vdso_start, seaworthy_vdso_end",
    "seaworthy_vdso_start:",
    // The entry points, 8 bytes apart, in the order of `FUNCTIONS`.
    ".irp target, 20f, 30f, 40f, 50f",
    ".byte 0xe9; .long \\target - . - 4; .byte 0xcc, 0xcc, 0xcc",
    ".endr",
    // Reads the clock whose base is at the offset r9. Gives seconds in rax, and nanoseconds in rdx.
    "2: movabs r8, {page}",
    "inc qword ptr [r8 + {readings}]; test qword ptr [r8 + {readings}], 511; jnz 3f",
    "mov eax, {sched_yield}; syscall",
    "3: mov rcx, [r8 + {readings}]; dec rcx; mov eax, {doublings}; cmp rcx, rax; cmova ecx, eax",
    "mov eax, {reading_time}; shl eax, cl; add [r8], rax; mov rax, [r8]; add rax, [r8 + r9]",
    "xor edx, edx; mov ecx, 1000000000; div rcx; ret",
    // clock_gettime. The masks have a bit for each id of a wall clock, and of a monotonic one.
    "20: cmp edi, 7; ja 22f",
    "mov r9d, {wall}; mov eax, 0x21; bt eax, edi; jc 21f",
    "mov r9d, {monotonic}; mov eax, 0xd2; bt eax, edi; jnc 22f",
    "21: call 2b; mov [rsi], rax; mov [rsi + 8], rdx; xor eax, eax; ret",
    "22: mov eax, {clock_gettime}; syscall; ret",
    // gettimeofday
    "30: mov r9d, {wall}; call 2b; test rdi, rdi; jz 31f",
    "mov [rdi], rax; mov eax, edx; xor edx, edx; mov ecx, 1000; div ecx; mov [rdi + 8], rax",
    "31: test rsi, rsi; jz 32f; mov qword ptr [rsi], 0",
    "32: xor eax, eax; ret",
    // time
    "40: mov r9d, {wall}; call 2b; test rdi, rdi; jz 41f; mov [rdi], rax",
    "41: ret",
    // getcpu
    "50: xor eax, eax; test rdi, rdi; jz 51f; movabs r8, {page}; mov ecx, [r8 + {processor}]; mov [rdi], ecx",
    "51: test rsi, rsi; jz 52f; mov [rsi], eax",
    "52: ret",
    "seaworthy_vdso_end:",
    ".popsection",
    page = const CLOCK_PAGE,
    readings = const offset_of!(ClockPage, readings),
    processor = const offset_of!(ClockPage, processor),
    wall = const offset_of!(ClockPage, wall_base),
    monotonic = const offset_of!(ClockPage, monotonic_base),
    reading_time = const READING_TIME,
    doublings = const DOUBLINGS,
    sched_yield = const libc::SYS_sched_yield,
    clock_gettime = const libc::SYS_clock_gettime,
);

unsafe extern "C" {
    static seaworthy_vdso_start: u8;
    static seaworthy_vdso_end: u8;
}

const FUNCTIONS: [&str; 4] = ["__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time", "__vdso_getcpu"];

/// Maps the library and its clock. Forks inherit both, and no program can unmap them.
pub(crate) fn install() -> Result<&'static ClockPage, Errno> {
    let writable = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    let flags = (libc::MAP_SHARED | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE) as u64;
    // SAFETY: The two symbols enclose the code. The pages are new, and stay mapped. The clock has only atomic words, so
    // any bytes that a program writes there are valid.
    unsafe {
        let start = &raw const seaworthy_vdso_start;
        let code = std::slice::from_raw_parts(start, &raw const seaworthy_vdso_end as usize - start as usize);
        call(libc::SYS_mmap, [ADDRESS, 2 * 4096, writable, flags, u64::MAX])?;
        super::pages::write(ADDRESS, &library(Form::Vdso, "linux-vdso.so.1", &FUNCTIONS, code));
        call(libc::SYS_mprotect, [ADDRESS, 4096, (libc::PROT_READ | libc::PROT_EXEC) as u64])?;
        Ok(&*(CLOCK_PAGE as *const ClockPage))
    }
}

/// Gives this process, and its later forks, a clock of their own that shows the same time.
pub(super) fn unshare_clock() -> Result<(), Errno> {
    let writable = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    let flags = (libc::MAP_SHARED | libc::MAP_ANONYMOUS | libc::MAP_FIXED) as u64;
    let mut bytes = [0; 4096];
    super::pages::read(CLOCK_PAGE, &mut bytes);
    // SAFETY: The page stays mapped, and any bytes in it are valid.
    unsafe { call(libc::SYS_mmap, [CLOCK_PAGE, 4096, writable, flags, u64::MAX]) }?;
    super::pages::write(CLOCK_PAGE, &bytes);
    Ok(())
}

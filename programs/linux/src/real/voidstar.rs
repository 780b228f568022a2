//! Provides `libvoidstar.so`, the library through which the Antithesis SDKs send messages. It needs no C library, so it
//! loads with both glibc and musl.

use super::elf_library::{Form, library};
use std::arch::global_asm;

pub(crate) const NAME: &str = "libvoidstar.so";

/// A system call number that Linux doesn't use. The call takes a message's address and length, and unlike a file, it
/// needs no free descriptor.
pub(crate) const MESSAGE_CALL: u64 = 0x5ea0;

const FUNCTIONS: [&str; 7] = [
    "fuzz_json_data",
    "fuzz_get_random",
    "fuzz_flush",
    "init_coverage_module",
    "notify_coverage",
    "__sanitizer_cov_trace_pc_guard_init",
    "__sanitizer_cov_trace_pc_guard",
];

global_asm!(
    ".pushsection .rodata",
    ".globl seaworthy_voidstar_start, seaworthy_voidstar_end",
    ".hidden seaworthy_voidstar_start, seaworthy_voidstar_end",
    "seaworthy_voidstar_start:",
    // The entry points, in the order of `FUNCTIONS`.
    ".irp target, 2f, 3f, 4f, 4f, 4f, 4f, 4f",
    ".byte 0xe9; .long \\target - . - 4; .byte 0xcc, 0xcc, 0xcc",
    ".endr",
    "2: mov eax, {message}; syscall; ret",
    // Each number comes from the kernel, so runs with a shared start get different ones.
    "3: push rax; mov rdi, rsp; mov esi, 8; xor edx, edx; mov eax, {getrandom}; syscall; pop rax; ret",
    // Nothing is buffered, and coverage is not used. The answer false asks an SDK not to report an edge again.
    "4: xor eax, eax; ret",
    "seaworthy_voidstar_end:",
    ".popsection",
    message = const MESSAGE_CALL,
    getrandom = const libc::SYS_getrandom,
);

unsafe extern "C" {
    static seaworthy_voidstar_start: u8;
    static seaworthy_voidstar_end: u8;
}

pub(crate) fn file() -> Vec<u8> {
    let start = &raw const seaworthy_voidstar_start;
    let end = &raw const seaworthy_voidstar_end;
    // SAFETY: The two symbols enclose the code, which never changes.
    let code = unsafe { std::slice::from_raw_parts(start, end as usize - start as usize) };
    library(Form::File, NAME, &FUNCTIONS, code)
}

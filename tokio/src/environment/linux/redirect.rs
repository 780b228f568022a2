//! Replaces a function of Rust's standard library by patching its machine code. The linker can override functions of
//! the C library, but not these.

use super::registers::{flush_instructions, jump_to};
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};

/// Overwrites the start of `original` with a jump to `replacement`. If the machine forbids that, nothing changes.
///
/// # Safety
/// Both must be functions with the same signature. `original` must be longer than the jump, and no thread may be in it.
pub(crate) unsafe fn redirect(original: *const (), replacement: *const ()) {
    let start = original.cast::<u8>().cast_mut();
    let jump = jump_to(replacement.addr());
    // SAFETY: The pages stay executable, and only the bytes of `original` change.
    unsafe {
        let offset = start.addr() % libc::sysconf(libc::_SC_PAGESIZE) as usize;
        let protect = |access| libc::mprotect(start.wrapping_sub(offset).cast(), offset + jump.len(), access);
        if protect(PROT_READ | PROT_WRITE | PROT_EXEC) == 0 {
            // Without `black_box`, the compiler may drop a write to a function.
            std::hint::black_box(start).copy_from_nonoverlapping(jump.as_ptr(), jump.len());
            flush_instructions(start, jump.len());
            protect(PROT_READ | PROT_EXEC);
        }
    }
}

//! Reads memory whose layout is private to a library, so that `seed` can find the state of random generators in it.

use libc::{c_int, c_void, dl_phdr_info};
use std::io::{self, Read};
use std::os::fd::AsRawFd;

/// Copies bytes through a pipe. Rust must not read uninitialized bytes, but Linux may, and what it returns is initialized.
pub(crate) fn copy(start: *const u8, length: usize) -> Option<Vec<u8>> {
    let (mut reader, writer) = io::pipe().ok()?;
    let mut bytes = vec![0; length];
    for (number, piece) in bytes.chunks_mut(libc::PIPE_BUF).enumerate() {
        let source = start.wrapping_add(number * libc::PIPE_BUF);
        // SAFETY: The call changes no memory, and fails at an address that is not valid.
        let written = unsafe { libc::write(writer.as_raw_fd(), source.cast(), piece.len()) };
        if written != piece.len() as isize {
            return None;
        }
        reader.read_exact(piece).ok()?;
    }
    Some(bytes)
}

/// Returns the address and length of this thread's thread-local variables, not counting those of shared libraries.
pub(crate) fn thread_locals() -> Option<(*mut u8, usize)> {
    type Found = Option<(*mut u8, usize)>;
    unsafe extern "C" fn visit_first(info: *mut dl_phdr_info, _: usize, found: *mut c_void) -> c_int {
        // SAFETY: glibc passes a valid description, and the pointer to `found`.
        unsafe {
            let headers = std::slice::from_raw_parts((*info).dlpi_phdr, (*info).dlpi_phnum.into());
            let header = headers.iter().find(|header| header.p_type == libc::PT_TLS);
            *found.cast::<Found>() =
                header.map(|header| ((*info).dlpi_tls_data.cast(), header.p_memsz as usize));
        }
        // A result other than 0 stops the iteration.
        1
    }
    let mut found: Found = None;
    // SAFETY: The function gets the pointer that it expects. The first object is the program.
    unsafe { libc::dl_iterate_phdr(Some(visit_first), (&raw mut found).cast()) };
    found
}

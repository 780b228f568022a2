//! Resolves the path arguments of system calls, relative to the working directory or to a descriptor.

use crate::io::descriptors::{any_description, table};
use crate::io::files::inode::Inode;
use crate::io::files::mappings::report_mapped_writes;
use crate::io::files::paths::{Lookup, Place, find, resolve};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::Result;
use std::rc::Rc;

/// The inode at which the lookup of a path starts.
pub(super) fn start_of(kernel: &mut Kernel, at: i32, path: &[u8]) -> Result<Rc<Inode>> {
    if at == libc::AT_FDCWD || path.starts_with(b"/") {
        Ok(Rc::clone(&table(kernel).directory))
    } else {
        Ok(Rc::clone(&any_description(kernel, at)?.inode))
    }
}

/// Resolves a name that the call is about to create, remove or rename.
pub(super) fn place_at(kernel: &mut Kernel, at: i32, path: Address, lookup: Lookup) -> Result<Place> {
    // The simulator must receive changes in the order in which they were made.
    report_mapped_writes(kernel)?;
    let path = kernel.memory.read_path(path)?;
    let start = start_of(kernel, at, &path)?;
    resolve(kernel, start, &path, lookup)
}

/// Finds the inode at a path. Among `flags`, it honors `AT_SYMLINK_NOFOLLOW` and `AT_EMPTY_PATH`.
pub(super) fn inode_at(kernel: &mut Kernel, at: i32, path: Address, flags: i32) -> Result<Rc<Inode>> {
    let may_be_empty = flags & libc::AT_EMPTY_PATH != 0;
    let path = if path == 0 && may_be_empty { Vec::new() } else { kernel.memory.read_path(path)? };
    let start = start_of(kernel, at, &path)?;
    if path.is_empty() && may_be_empty {
        Ok(start)
    } else {
        find(kernel, start, &path, flags & libc::AT_SYMLINK_NOFOLLOW == 0)
    }
}

//! Implements the system calls for extended attributes. No file has any, and setting one always fails.

use super::arguments::inode_at;
use crate::io::descriptors::description;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome};

pub(crate) fn list(kernel: &mut Kernel, path: Address) -> Outcome {
    inode_at(kernel, libc::AT_FDCWD, path, 0).map(|_| 0)
}

pub(crate) fn list_of_link(kernel: &mut Kernel, path: Address) -> Outcome {
    inode_at(kernel, libc::AT_FDCWD, path, libc::AT_SYMLINK_NOFOLLOW).map(|_| 0)
}

pub(crate) fn list_of_open(kernel: &mut Kernel, fd: i32) -> Outcome {
    description(kernel, fd).map(|_| 0)
}

/// Implements both reading and removing an attribute, which fail in the same way.
pub(crate) fn find(kernel: &mut Kernel, path: Address) -> Outcome {
    list(kernel, path).and(Err(Errno::NODATA.into()))
}

pub(crate) fn find_of_link(kernel: &mut Kernel, path: Address) -> Outcome {
    list_of_link(kernel, path).and(Err(Errno::NODATA.into()))
}

pub(crate) fn find_of_open(kernel: &mut Kernel, fd: i32) -> Outcome {
    list_of_open(kernel, fd).and(Err(Errno::NODATA.into()))
}

/// Fails as it would on a file system without extended attributes.
pub(crate) fn set(kernel: &mut Kernel, _file: u64, name: Address) -> Outcome {
    let is_user_attribute = kernel.memory.read_path(name)?.starts_with(b"user.");
    let what =
        if is_user_attribute { "extended attributes" } else { "access control lists and labels of files" };
    Err(kernel.lacks(what, Errno::OPNOTSUPP))
}

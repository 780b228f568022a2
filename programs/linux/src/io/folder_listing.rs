//! Lists a folder for the driver, exactly as a program sees it with its root and mounts.

use super::files::paths::{FOLLOWS_LINK, find, list};
use crate::kernel::Kernel;
use std::rc::Rc;

/// The kind of a directory entry. A symbolic link counts as its target.
pub(crate) enum EntryKind {
    Folder,
    /// A file that some user may execute.
    Program,
    Other,
}

/// The entries sorted by name, or `None` if the absolute `path` isn't a folder.
pub(crate) fn list_folder(kernel: &mut Kernel, path: &str) -> Option<Vec<(String, EntryKind)>> {
    let folder = find(kernel, kernel.io.root(), path.as_bytes(), FOLLOWS_LINK).ok()?;
    let mut entries = Vec::from_iter(list(kernel, &folder).ok()?.into_iter().map(|(name, _)| {
        let kind = match find(kernel, Rc::clone(&folder), &name, FOLLOWS_LINK) {
            Ok(inode) if inode.is_directory() => EntryKind::Folder,
            Ok(inode) if inode.kind() == libc::S_IFREG && inode.mode.get() & 0o111 != 0 => EntryKind::Program,
            _ => EntryKind::Other,
        };
        (String::from_utf8_lossy(&name).into_owned(), kind)
    }));
    entries.sort_by(|(one, _), (other, _)| one.cmp(other));
    Some(entries)
}

//! Adds generated files to the directory tree before any program runs.

use crate::io::files::inode::{Body, Directory, Inode, Text};
use crate::io::files::paths::child;
use crate::kernel::Kernel;
use std::rc::Rc;

/// Splits a path below `top` into its directory and its last name, and creates any missing directories.
pub(super) fn directory_for<'a>(
    kernel: &mut Kernel,
    top: &Rc<Inode>,
    path: &'a [u8],
) -> (Rc<Inode>, &'a [u8]) {
    let mut names = path.split(|byte| *byte == b'/').filter(|name| !name.is_empty());
    let last = names.next_back().unwrap_or_default();
    let mut directory = Rc::clone(top);
    for name in names {
        directory = match child(kernel, &directory, name) {
            Some(inode) if inode.is_directory() => inode,
            _ => {
                let body = Body::Directory(Directory::default());
                let inode = Rc::new(Inode::below(&directory, &top.volume, name, libc::S_IFDIR | 0o755, body));
                directory.attach(name, &inode);
                inode
            }
        };
    }
    (directory, last)
}

/// Adds a file at `path`, which hides any real file there.
pub(super) fn add(kernel: &mut Kernel, top: &Rc<Inode>, path: &str, mode: u32, body: Body) {
    let (directory, name) = directory_for(kernel, top, path.as_bytes());
    directory.attach(name, &Rc::new(Inode::below(&directory, &top.volume, name, mode, body)));
}

pub(super) fn add_link(kernel: &mut Kernel, top: &Rc<Inode>, path: &str, target: &str) {
    add(kernel, top, path, libc::S_IFLNK | 0o777, Body::Link(target.into()));
}

pub(super) fn add_text(kernel: &mut Kernel, top: &Rc<Inode>, path: &str, text: impl Text + 'static) {
    add(kernel, top, path, libc::S_IFREG | 0o444, Body::Text(Box::new(text)));
}

/// Adds a file with one line that never changes.
pub(super) fn add_line(kernel: &mut Kernel, top: &Rc<Inode>, path: &str, line: impl ToString) {
    let text = line.to_string() + "\n";
    add_text(kernel, top, path, move |_: &mut Kernel| text.clone());
}

//! Shows the system file's folder and its ancestors at [fixed paths](crate::machine::shown_folder), so that a run
//! doesn't depend on where the folder really is.

use super::inode::{Body, Directory, Inode, Name, Source};
use super::inputs::RealFolder;
use super::volume::Volume;
use crate::kernel::Kernel;
use crate::machine::shown_folder::{self, LEVELS, STEP, TOP, is_tmp};
use std::cell::OnceCell;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The system file's folder or one of its ancestors.
struct Level {
    /// 0 for the folder itself, 1 for its parent, and so on.
    height: usize,
    /// The real folder. It is `None` at or above the real root, where the entries are those of the host's root.
    real: Option<RealFolder>,
    /// The next level down, which doesn't appear in listings.
    below: OnceCell<Rc<Inode>>,
}

pub(in crate::io) fn show(kernel: &Kernel, root: &Rc<Inode>, inputs: &Rc<Volume>) {
    let name = &TOP.as_bytes()[1..];
    root.attach(name, &level(kernel, root, inputs, name, LEVELS));
}

fn level(kernel: &Kernel, above: &Rc<Inode>, inputs: &Rc<Volume>, name: &[u8], height: usize) -> Rc<Inode> {
    let path = if height == 0 { ".".into() } else { PathBuf::from_iter(vec![".."; height]) };
    let is_below_real_root = kernel.io.real_files.absolute(&path).parent().is_some();
    let real = is_below_real_root.then(|| RealFolder::new(path, inputs));
    let body = Body::directory_of(Level { height, real, below: OnceCell::new() });
    Rc::new(Inode::below(above, inputs, name, libc::S_IFDIR | 0o755, body))
}

impl Source for Level {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        if 0 < self.height && name == STEP.as_bytes() {
            let below =
                self.below.get_or_init(|| level(kernel, directory, &directory.volume, name, self.height - 1));
            return Some(Rc::clone(below));
        }
        let Some(real) = &self.real else {
            // Link to the entry of the host's root, if there is one.
            super::paths::child(kernel, &kernel.io.root(), name)?;
            let link = Body::Link([b"/", name].concat());
            let inode = Inode::below(directory, &directory.volume, name, libc::S_IFLNK | 0o777, link);
            return Some(Rc::new(inode));
        };
        real.find(kernel, directory, name)
    }

    fn names(&self, kernel: &mut Kernel) -> Vec<Name> {
        match &self.real {
            Some(real) if is_tmp(&kernel.io.real_files.absolute(&real.path)) => Vec::new(),
            Some(real) => real.names(kernel),
            None if kernel.machine.has_writable_root => Vec::new(),
            None => RealFolder::new(kernel.machine.root.clone(), &kernel.io.root().volume).names(kernel),
        }
    }
}

/// The inode that replaces `found` if `name` lies on the real path to the system file's folder.
///
/// Commands may use that real path even if a read-only root or one of the host's own folders hides it. These inodes
/// appear in no listing, so other runs don't depend on the real path.
pub(super) fn on_real_path(
    kernel: &Kernel,
    directory: &Rc<Inode>,
    name: &[u8],
    found: Option<&Rc<Inode>>,
) -> Option<Rc<Inode>> {
    let folder = &kernel.io.real_files.folder;
    let is_covered = || {
        !kernel.machine.has_writable_root
            && (kernel.machine.root != Path::new("/")
                || ["/run", "/dev"].iter().any(|own| folder.starts_with(own)))
    };
    if !folder.iter().any(|part| part.as_bytes() == name) || !is_covered() || folder.starts_with("/data") {
        return None;
    }
    let path = Path::new(OsStr::from_bytes(&directory.path())).join(OsStr::from_bytes(name));
    let (mode, body) = if path == *folder && found.is_none_or(|found| !found.volume.is_writable()) {
        (libc::S_IFLNK | 0o777, Body::Link(shown_folder::path_of(folder, &kernel.machine.root).into()))
    } else if folder.starts_with(&path) && found.is_none_or(|found| !found.is_directory()) {
        (libc::S_IFDIR | 0o755, Body::Directory(Directory::default()))
    } else {
        return None;
    };
    Some(Rc::new(Inode::below(directory, &kernel.io.root().volume, name, mode, body)))
}

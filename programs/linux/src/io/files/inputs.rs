//! Shows the real machine's files to programs as read-only inputs.
//!
//! A program sees their names, contents and links, and whether they are private or executable. It doesn't see their
//! inode numbers, owners or times, nor any device, pipe or socket.

use super::inode::{Body, Inode, Input, Name, Source, Times};
use super::volume::Volume;
use crate::io::end_if_unsupported;
use crate::kernel::Kernel;
use crate::outcome::{Result, unsupported};
use seaworthy_wire::inputs::Entry;
use std::cell::{OnceCell, RefCell};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::PathBuf;
use std::rc::Rc;

pub(in crate::io) struct RealFolder {
    /// The folder's path, which is absolute or relative to the system file's folder.
    pub(super) path: PathBuf,
    volume: Rc<Volume>,
    /// The names that were already looked up, so that the real machine is asked only once about each.
    asked: RefCell<BTreeSet<Name>>,
}

impl RealFolder {
    pub(in crate::io) fn new(path: PathBuf, volume: &Rc<Volume>) -> Self {
        Self { path, volume: Rc::clone(volume), asked: RefCell::default() }
    }
}

impl Source for RealFolder {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        if !self.asked.borrow_mut().insert(name.to_vec()) {
            return None;
        }
        let path = self.path.join(OsStr::from_bytes(name));
        let entry = kernel.io.real_files.entry(&path).map_err(|stop| end_if_unsupported(kernel, Err(stop)));
        let (mode, time, body) = match entry.ok()? {
            Entry::Missing => return None,
            Entry::Folder => {
                (libc::S_IFDIR | 0o755, None, Body::directory_of(RealFolder::new(path, &self.volume)))
            }
            Entry::Link(target) => {
                kernel.io.wanted_in_tmp.add(&target);
                (libc::S_IFLNK | 0o777, None, Body::Link(target.into_os_string().into_vec()))
            }
            Entry::File { mode, size, time } => {
                (libc::S_IFREG | mode & 0o755, time, Body::Input(Input::new(path, size)))
            }
        };
        let inode = Inode::below(directory, &self.volume, name, mode, body);
        // A private file belongs to the user, because servers insist that they own their key files.
        if mode & 0o004 == 0 {
            inode.owner.set(kernel.users.first.owner());
        }
        if let Some(seconds) = time {
            inode.times.set(Times::all(i64::from(seconds) * 1_000_000_000));
        }
        let inode = Rc::new(inode);
        directory.attach(name, &inode);
        Some(inode)
    }

    fn names(&self, kernel: &mut Kernel) -> Vec<Name> {
        let names = kernel.io.real_files.names(&self.path);
        names.map_err(|stop| end_if_unsupported(kernel, Err(stop))).unwrap_or_default()
    }
}

impl Input {
    pub(super) fn new(path: PathBuf, size: u64) -> Self {
        Self { path, size, real: RefCell::default(), copy: OnceCell::new() }
    }

    pub(in crate::io) fn open(&self, kernel: &mut Kernel) -> Result<Rc<OwnedFd>> {
        if let Some(real) = self.real.borrow().upgrade() {
            return Ok(real);
        }
        let real = Rc::new(kernel.io.real_files.open(&self.path)?);
        self.real.replace(Rc::downgrade(&real));
        Ok(real)
    }

    pub(in crate::io) fn read(&self, kernel: &mut Kernel, offset: u64, most: usize) -> Result<Vec<u8>> {
        let length = self.size.saturating_sub(offset).min(most as u64) as usize;
        super::content::read_exactly(&*self.open(kernel)?, offset, length).ok_or_else(|| {
            let path = kernel.io.real_files.absolute(&self.path);
            unsupported(format!("the input {} has changed during the run", path.display()))
        })
    }
}

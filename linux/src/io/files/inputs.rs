//! The files of the real machine. A program sees their names, bytes and links, and whether they are private or can be executed.
//! It does not see their numbers, owners or times, and it sees no device, pipe or socket.

use super::inode::{Body, Inode, Input, Name, Source, Times};
use super::volume::{Volume, VolumeKind};
use crate::kernel::Kernel;
use crate::machine::USER;
use crate::outcome::{Errno, Result, unsupported};
use rustix::fs::{Mode, OFlags};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::Metadata;
use std::io::Read;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The real files that programs have opened, and the real folders that they have listed.
#[derive(Default)]
pub(in crate::io) struct InputRecord {
    all: BTreeSet<PathBuf>,
    pub(in crate::io) unreported: Vec<PathBuf>,
    /// The folder of the system file.
    pub(in crate::io) own_folder: PathBuf,
}

impl InputRecord {
    fn add(&mut self, path: &Path) {
        if !self.all.contains(path) {
            self.all.insert(path.to_owned());
            self.unreported.push(path.to_owned());
        }
    }
}

/// Ends the run if a program creates a file in or over `inode`, and that is a leftover in the real `/tmp`. The error of a read-only file
/// would look like the program's own failure. A folder with inputs is no leftover.
pub(super) fn refuse_leftover(kernel: &Kernel, inode: &Rc<Inode>) -> Result<()> {
    let ancestors = std::iter::successors(Some(Rc::clone(inode)), |inode| inode.place.borrow().0.clone());
    let mut inputs = ancestors.take_while(|inode| inode.volume.kind == VolumeKind::Inputs);
    let Some(top) = inputs.find(|inode| inode.parent().volume.is_writable()) else { return Ok(()) };
    let (path, record) = (top.path(), &kernel.io.inputs);
    let real = kernel.machine.root.join(OsStr::from_bytes(&path[1..]));
    if record.own_folder.starts_with(OsStr::from_bytes(&path))
        || top.is_directory() && record.all.iter().any(|input| input.starts_with(&real))
    {
        return Ok(());
    }
    Err(unsupported(format!(
        "a write to {}, which exists on the real machine: remove it there, or use a path in /run",
        real.display()
    )))
}

pub(in crate::io) struct RealFolder {
    path: PathBuf,
    volume: Rc<Volume>,
    /// The real machine is asked about a name only once.
    asked: RefCell<BTreeSet<Name>>,
    /// Otherwise an entry can only be found by its name.
    is_listed: bool,
}

impl RealFolder {
    pub(in crate::io) fn new(path: PathBuf, volume: &Rc<Volume>) -> Self {
        Self { path, volume: Rc::clone(volume), asked: RefCell::default(), is_listed: true }
    }

    pub(in crate::io) fn unlisted(self) -> Self {
        Self { is_listed: false, ..self }
    }
}

impl Source for RealFolder {
    fn find(&self, _: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        if !self.asked.borrow_mut().insert(name.to_vec()) {
            return None;
        }
        let path = self.path.join(OsStr::from_bytes(name));
        let real = path.symlink_metadata().ok()?;
        let compiled_time = time_in_bytecode(&path, &real);
        let (mode, body) = match real.mode() & libc::S_IFMT {
            libc::S_IFDIR => (libc::S_IFDIR | 0o755, Body::directory_of(RealFolder::new(path, &self.volume))),
            libc::S_IFLNK => {
                (libc::S_IFLNK | 0o777, Body::Link(path.read_link().ok()?.into_os_string().into_vec()))
            }
            libc::S_IFREG => {
                let input = Input { path, size: real.len(), real: RefCell::default() };
                (real.mode() & (libc::S_IFMT | 0o755), Body::Input(input))
            }
            _ => return None,
        };
        let mut inode = Inode::below(directory, &self.volume, name, mode, body);
        // Servers demand that a file with a key is private, and their own.
        if mode & 0o004 == 0 {
            inode.owner = USER;
        }
        if let Some(seconds) = compiled_time {
            inode.times.set(Times::all(seconds * 1_000_000_000));
        }
        let inode = Rc::new(inode);
        directory.attach(name, &inode);
        Some(inode)
    }

    fn names(&self, kernel: &mut Kernel) -> Vec<Name> {
        if !self.is_listed {
            return Vec::new();
        }
        kernel.io.inputs.add(&self.path);
        let entries = self.path.read_dir().into_iter().flatten().flatten();
        // The simulator saves failures there, which must not change the runs after them.
        entries.map(|entry| entry.file_name().into_vec()).filter(|name| name != b"seaworthy.out").collect()
    }
}

/// The time of a Python source, if its cached bytecode records that time. With any other time, Python would compile each module at each
/// start. The program learns nothing that is not in the bytes of an input.
fn time_in_bytecode(path: &Path, real: &Metadata) -> Option<i64> {
    let stem = path.file_name()?.to_str()?.strip_suffix(".py")?;
    let cache = path.with_file_name("__pycache__");
    let records_time = |minor: u32| {
        let mut header = [0; 12];
        let file = std::fs::File::open(cache.join(format!("{stem}.cpython-3{minor}.pyc")));
        file.and_then(|mut file| file.read_exact(&mut header)).is_ok()
            && header[8..] == (real.mtime() as u32).to_le_bytes()
    };
    (cache.is_dir() && (8..20).any(records_time)).then(|| i64::from(real.mtime() as u32))
}

impl Input {
    pub(in crate::io) fn open(&self, kernel: &mut Kernel) -> Result<Rc<OwnedFd>> {
        if let Some(real) = self.real.borrow().upgrade() {
            return Ok(real);
        }
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let real = match rustix::fs::open(&self.path, flags, Mode::empty()) {
            Ok(real) => Rc::new(real),
            Err(Errno::ACCESS) => return Err(Errno::ACCESS.into()),
            Err(error) => {
                return Err(unsupported(format!("cannot open the input {}: {error}", self.path.display())));
            }
        };
        self.real.replace(Rc::downgrade(&real));
        kernel.io.inputs.add(&self.path);
        Ok(real)
    }

    pub(in crate::io) fn read(&self, kernel: &mut Kernel, offset: u64, most: usize) -> Result<Vec<u8>> {
        let length = self.size.saturating_sub(offset).min(most as u64) as usize;
        super::content::read_exactly(&*self.open(kernel)?, offset, length).ok_or_else(|| {
            unsupported(format!("the input {} has changed during the run", self.path.display()))
        })
    }
}

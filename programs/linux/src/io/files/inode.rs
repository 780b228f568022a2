//! Defines the inode, which represents a file of any kind: a regular file, directory, link, pipe, device or generated
//! file.

use super::content::Content;
use super::volume::{Volume, VolumeKind};
use crate::io::pipe::Pipe;
use crate::kernel::Kernel;
use crate::machine::USER;
use crate::outcome::{Errno, Result};
use crate::users::Owner;
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::rc::{Rc, Weak};

/// The time of all files that are not written during a run: the start of the year 2020, in nanoseconds.
const FIXED_TIME: i64 = 1_577_836_800_000_000_000;

/// An [id](Inode::id) has the volume's device number above this many bits of inode number.
const NUMBER_BITS: u32 = 48;

pub(in crate::io) type Name = Vec<u8>;

pub(in crate::io) struct Inode {
    pub(in crate::io) volume: Rc<Volume>,
    /// A number that is unique within the volume during this start.
    pub(in crate::io) number: u64,
    /// The number that programs see as `st_ino`.
    pub(in crate::io) shown_number: u64,
    /// The number under which the simulator stores the file. If it is `None`, changes aren't reported.
    pub(in crate::io) stored: Cell<Option<u64>>,
    /// The file's type and permissions.
    pub(in crate::io) mode: Cell<u32>,
    pub(in crate::io) owner: Cell<Owner>,
    /// Where the file comes from, if it belongs to a [layer](super::layers).
    pub(in crate::io) origin: Option<Origin>,
    /// The mount's access, if this is a writable root or the top of one of its mounts.
    pub(in crate::io) mounted: Cell<Option<MountAccess>>,
    /// How many names it has.
    pub(in crate::io) names: Cell<u64>,
    pub(in crate::io) times: Cell<Times>,
    pub(in crate::io) place: RefCell<Location>,
    pub(in crate::io) body: Body,
}

/// The directory and name that a file received most recently. The root has neither, and an anonymous pipe or socket has
/// only a name.
#[derive(Clone, Default)]
pub(in crate::io) struct Location {
    pub(in crate::io) directory: Option<Rc<Inode>>,
    pub(in crate::io) name: Name,
}

pub(in crate::io) struct Origin {
    /// The name of the layer, and the path in it.
    pub(in crate::io) path: String,
    /// `Some` for a hard link in an image. As on overlayfs, changing the file separates this name from the others.
    pub(in crate::io) linked: Cell<Option<HardLink>>,
}

/// What `stat` shows for all names of one file in an image.
#[derive(Clone, Copy)]
pub(in crate::io) struct HardLink {
    pub(in crate::io) shown_number: u64,
    pub(in crate::io) links: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::io) enum MountAccess {
    Writable,
    ReadOnly,
}

/// A file's timestamps, in nanoseconds since 1970.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::io) struct Times {
    pub(in crate::io) accessed: i64,
    pub(in crate::io) modified: i64,
    pub(in crate::io) changed: i64,
    pub(in crate::io) created: i64,
}

pub(in crate::io) enum Body {
    File(RefCell<Content>),
    Input(Input),
    Text(Box<dyn Text>),
    Directory(Directory),
    Link(Vec<u8>),
    /// A link in `/proc` that leads to a file even if that file has no name.
    Shortcut(Rc<Inode>),
    Pipe(Rc<Pipe>),
    Device(Device),
    /// A socket, or another thing that cannot be opened by its name.
    Other,
}

/// A file from the real machine.
pub(in crate::io) struct Input {
    pub(in crate::io) path: PathBuf,
    pub(in crate::io) size: u64,
    /// The real descriptor, which all descriptions and mappings share.
    pub(in crate::io) real: RefCell<Weak<OwnedFd>>,
    /// A copy that replaces the real file once a program can write to it.
    pub(in crate::io) copy: OnceCell<RefCell<Content>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::io) enum Device {
    Null,
    Zero,
    Full,
    Random,
    /// The log of the host, which looks like a pipe.
    Log,
    /// `/proc/seaworthy`, which takes assertions and marks.
    Statements,
    /// A file that receives Antithesis SDK messages.
    SdkMessages,
}

#[derive(Default)]
pub(in crate::io) struct Directory {
    pub(in crate::io) entries: RefCell<BTreeMap<Name, Rc<Inode>>>,
    pub(in crate::io) source: Option<Box<dyn Source>>,
}

/// A file in `/proc` or `/sys`, whose text is generated when it is read.
pub(in crate::io) trait Text {
    fn read(&self, kernel: &mut Kernel) -> Vec<u8>;

    /// Handles a write. Only a few files have write permission.
    fn write(&self, _: &mut Kernel, _: &[u8]) {}
}

impl<F: Fn(&mut Kernel) -> String> Text for F {
    fn read(&self, kernel: &mut Kernel) -> Vec<u8> {
        self(kernel).into_bytes()
    }
}

/// Supplies additional directory entries on demand.
pub(in crate::io) trait Source {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>>;

    /// The names that a listing shows, if `find` finds them.
    fn names(&self, kernel: &mut Kernel) -> Vec<Name>;
}

/// Turns a hash into an inode number that fits into [`NUMBER_BITS`], and is neither 0 nor the top directory's 1.
pub(super) fn number_from_hash(hash: u64) -> u64 {
    (hash >> (u64::BITS - NUMBER_BITS + 1)) + 2
}

impl Times {
    pub(in crate::io) fn all(time: i64) -> Self {
        Self { accessed: time, modified: time, changed: time, created: time }
    }
}

impl Body {
    pub(in crate::io) fn empty_file(volume: &Volume) -> Self {
        Self::File(RefCell::new(Content::new(&volume.usage)))
    }

    pub(in crate::io) fn directory_of(source: impl Source + 'static) -> Self {
        Self::Directory(Directory { entries: RefCell::default(), source: Some(Box::new(source)) })
    }
}

impl Inode {
    /// Creates an inode that belongs to the user, and has no name yet.
    pub(in crate::io) fn new(volume: &Rc<Volume>, number: u64, mode: u32, body: Body) -> Self {
        Self {
            volume: Rc::clone(volume),
            number,
            shown_number: number,
            stored: Cell::new(None),
            mode: Cell::new(mode),
            owner: Cell::new([USER; 2]),
            origin: None,
            mounted: Cell::new(None),
            names: Cell::new(0),
            times: Cell::new(Times::all(FIXED_TIME)),
            place: RefCell::default(),
            body,
        }
    }

    /// The empty top directory of a new volume.
    pub(in crate::io) fn top_of(volume: &Rc<Volume>) -> Rc<Self> {
        let body = Body::Directory(Directory::default());
        Rc::new(Self::new(volume, volume.take_number(), libc::S_IFDIR | 0o755, body))
    }

    /// The number under which the simulator knows a file of the disk.
    pub(in crate::io) fn on_disk(&self) -> Option<u64> {
        let file = self.stored.get()?;
        // While the calls of `install` are held back, the simulator knows none of the files.
        let is_known = self.volume.kind == VolumeKind::Disk && self.volume.held_calls.borrow().is_none();
        is_known.then_some(file)
    }

    /// Creates an inode whose number is a hash of its place, so that it doesn't depend on which other files were looked
    /// up.
    pub(in crate::io) fn below(
        directory: &Rc<Self>,
        volume: &Rc<Volume>,
        name: &[u8],
        mode: u32,
        body: Body,
    ) -> Self {
        let number = number_from_hash(xxhash_rust::xxh3::xxh3_64_with_seed(name, directory.number));
        let place = RefCell::new(Location { directory: Some(Rc::clone(directory)), name: name.to_vec() });
        Self { place, owner: Cell::new([0; 2]), ..Self::new(volume, number, mode, body) }
    }

    /// An id that is unique among all files of the host.
    pub(in crate::io) fn id(&self) -> u64 {
        self.volume.device << NUMBER_BITS | self.number
    }

    /// The file type, such as `S_IFREG`.
    pub(in crate::io) fn kind(&self) -> u32 {
        self.mode.get() & libc::S_IFMT
    }

    pub(in crate::io) fn is_directory(&self) -> bool {
        matches!(self.body, Body::Directory(_))
    }

    pub(in crate::io) fn is_removed(&self) -> bool {
        self.names.get() == 0 && self.volume.is_writable()
    }

    pub(in crate::io) fn directory(&self) -> Result<&Directory> {
        match &self.body {
            Body::Directory(directory) => Ok(directory),
            _ => Err(Errno::NOTDIR.into()),
        }
    }

    pub(in crate::io) fn content(&self) -> Result<&RefCell<Content>> {
        match &self.body {
            Body::File(content) => Ok(content),
            Body::Input(input) => input.copy.get().ok_or(Errno::INVAL.into()),
            _ => Err(Errno::INVAL.into()),
        }
    }

    pub(in crate::io) fn size(&self) -> u64 {
        match &self.body {
            Body::File(content) => content.borrow().size(),
            Body::Input(input) => input.copy.get().map_or(input.size, |copy| copy.borrow().size()),
            Body::Directory(_) => super::content::BLOCK,
            Body::Link(target) => target.len() as u64,
            _ => 0,
        }
    }

    /// The root is its own parent.
    pub(in crate::io) fn parent(self: &Rc<Self>) -> Rc<Self> {
        Rc::clone(self.place.borrow().directory.as_ref().unwrap_or(self))
    }

    pub(in crate::io) fn path(&self) -> Vec<u8> {
        let Location { directory, name } = &*self.place.borrow();
        match directory {
            None if name.is_empty() => b"/".to_vec(),
            None => name.clone(),
            Some(directory) => {
                let path = directory.path();
                [path.strip_suffix(b"/").unwrap_or(&path), name].join(&b'/')
            }
        }
    }

    /// An id for the mount that contains the file, and the access that the mount allows.
    pub(in crate::io) fn mount(&self) -> (u64, MountAccess) {
        match (self.mounted.get(), &self.place.borrow().directory) {
            (Some(access), _) => (self.id(), access),
            (None, Some(directory)) if Rc::ptr_eq(&directory.volume, &self.volume) => directory.mount(),
            _ => (self.volume.device << NUMBER_BITS, MountAccess::Writable),
        }
    }

    /// The real file that holds this file's bytes.
    pub(in crate::io) fn input(&self) -> Option<&Input> {
        match &self.body {
            Body::Input(input) if input.copy.get().is_none() => Some(input),
            _ => None,
        }
    }

    /// Gives `child` a name in this directory.
    pub(in crate::io) fn attach(self: &Rc<Self>, name: &[u8], child: &Rc<Self>) {
        if let Body::Directory(directory) = &self.body {
            child.names.update(|names| names + 1);
            child.place.replace(Location { directory: Some(Rc::clone(self)), name: name.to_vec() });
            if let Some(replaced) = directory.entries.borrow_mut().insert(name.to_vec(), Rc::clone(child)) {
                replaced.names.update(|names| names - 1);
            }
        }
    }

    /// Frees all files below this one. A directory and its entries refer to each other, so they would never be dropped.
    pub(in crate::io) fn dismantle(self: Rc<Self>) {
        let mut pending = vec![self];
        while let Some(inode) = pending.pop() {
            inode.place.take();
            if let Ok(directory) = inode.directory() {
                pending.extend(directory.entries.take().into_values());
            }
        }
    }

    pub(in crate::io) fn detach(&self, name: &[u8]) {
        if let Body::Directory(directory) = &self.body
            && let Some(child) = directory.entries.borrow_mut().remove(name)
        {
            child.names.update(|names| names - 1);
        }
    }
}

//! Provides the read-only layers under a writable root, which come from an image or a real folder.
//!
//! A layer's file isn't on the disk until it or its name is about to change. At that point it is *stored*: it is put on
//! the disk as if it had always been there, and the layer stops showing it. A removal therefore needs no whiteout, and
//! syncs and power losses treat it like any other file. Its bytes are copied only when it is opened for writing.

use super::changes::check_data_limit;
use super::content::Content;
use super::inode::{Body, HardLink, Inode, Input, Location, Name, Origin, Source, Times, number_from_hash};
use super::reports::{PART_SIZE, report_attributes, report_content, report_name};
use super::volume::VolumeKind;
use crate::io::end_if_unsupported;
use crate::io::pipe::Pipe;
use crate::kernel::Kernel;
use crate::outcome::{Result, unsupported};
use seaworthy_wire::host::machine::MachineChange;
use seaworthy_wire::host::{Call, FileKind, StoredFile};
use seaworthy_wire::images::{ImageFile, Listing, bytes_of, text_of};
use seaworthy_wire::inputs::Entry;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::PathBuf;
use std::rc::Rc;

/// The name of the root's layer.
pub(in crate::io) const ROOT_LAYER: &str = "root";

#[derive(Default)]
pub(in crate::io) struct Layers {
    /// The top of each layer, by its name in the disk's top directory. The path of each [`Origin`] begins with that
    /// name.
    pub(in crate::io) tops: BTreeMap<String, LayerFile>,
    /// The folder that holds the unpacked image's files, without subfolders.
    pub(in crate::io) image: PathBuf,
    listings: BTreeMap<String, Rc<Listing>>,
    /// The origins that received an inode in this start, or were stored in an earlier one.
    taken: BTreeSet<String>,
    /// The origins that were stored in an earlier start, by file number.
    stored: BTreeMap<u64, String>,
}

#[derive(Clone)]
pub(in crate::io) enum LayerFile {
    OfImage(ImageFile),
    Real(PathBuf, Entry),
}

impl Layers {
    pub(in crate::io) fn add_stored(&mut self, origins: &BTreeMap<String, u64>) {
        self.taken.extend(origins.keys().cloned());
        self.stored.extend(origins.iter().map(|(path, file)| (*file, path.clone())));
    }
}

impl LayerFile {
    fn mode(&self) -> u32 {
        match self {
            Self::OfImage(file) => file.mode,
            Self::Real(_, Entry::File { mode, .. }) => libc::S_IFREG | mode,
            Self::Real(_, Entry::Link(_)) => libc::S_IFLNK | 0o777,
            Self::Real(..) => libc::S_IFDIR | 0o755,
        }
    }

    fn child(&self, kernel: &mut Kernel, name: &[u8]) -> Result<Option<Self>> {
        if self.mode() & libc::S_IFMT != libc::S_IFDIR {
            return Ok(None);
        }
        Ok(match self {
            Self::OfImage(file) => listing(kernel, file)?.get(&text_of(name)).cloned().map(Self::OfImage),
            // Hide the real machine's own `/data`.
            Self::Real(path, _) if path == "/" && name == b"data" => None,
            Self::Real(path, _) => {
                let path = path.join(OsStr::from_bytes(name));
                let entry = kernel.io.real_files.entry(&path)?;
                (entry != Entry::Missing).then_some(Self::Real(path, entry))
            }
        })
    }

    /// `Some` for a regular file that has several names in its image.
    fn hard_link(&self) -> Option<HardLink> {
        let Self::OfImage(file) = self else { return None };
        let is_linked = 1 < file.links && file.mode & libc::S_IFMT == libc::S_IFREG;
        is_linked.then(|| HardLink { shown_number: number_of(&file.content), links: file.links })
    }

    fn into_body(self, kernel: &mut Kernel) -> Body {
        match (self.mode() & libc::S_IFMT, self) {
            (libc::S_IFDIR, directory) => Body::directory_of(directory),
            (libc::S_IFIFO, _) => Body::Pipe(Pipe::new(kernel)),
            (libc::S_IFLNK, Self::OfImage(file)) => Body::Link(bytes_of(&file.content)),
            (_, Self::OfImage(file)) => {
                Body::Input(Input::new(kernel.io.layers.image.join(file.content), file.size))
            }
            (_, Self::Real(_, Entry::Link(target))) => Body::Link(target.into_os_string().into_vec()),
            (_, Self::Real(path, Entry::File { size, .. })) => Body::Input(Input::new(path, size)),
            (_, Self::Real(..)) => unreachable!("all others are directories"),
        }
    }

    /// Creates the file's inode and links it into `directory`. `path` is its path within the layers.
    pub(in crate::io) fn attach(
        self,
        kernel: &mut Kernel,
        directory: &Rc<Inode>,
        name: &[u8],
        path: String,
    ) -> Rc<Inode> {
        let mut mode = self.mode();
        let owner = match &self {
            Self::OfImage(file) => file.owner,
            // Make up all owners, and the permissions of folders, because a run must not depend on the real ones.
            Self::Real(_, entry) => {
                let in_root = path.strip_prefix(ROOT_LAYER);
                if matches!(in_root, Some("/tmp" | "/var/tmp" | "/run")) && *entry == Entry::Folder {
                    mode |= 0o1777;
                }
                let is_private = mode & libc::S_IROTH == 0;
                let belongs_to_user = matches!(in_root, None | Some("/data")) || is_private;
                if belongs_to_user { kernel.users.first.owner() } else { [0; 2] }
            }
        };
        let time = match &self {
            Self::OfImage(file) => Some(file.time),
            Self::Real(_, Entry::File { time, .. }) => *time,
            Self::Real(..) => None,
        };
        let linked = self.hard_link();
        let mut inode = Inode::new(&directory.volume, number_of(&path), mode, self.into_body(kernel));
        inode.origin = Some(Origin { path, linked: Cell::new(linked) });
        inode.owner.set(owner);
        if let Some(seconds) = time {
            inode.times.set(Times::all(i64::from(seconds) * 1_000_000_000));
        }
        let inode = Rc::new(inode);
        directory.attach(name, &inode);
        inode
    }
}

/// An inode number that depends only on `text`.
fn number_of(text: &str) -> u64 {
    number_from_hash(xxhash_rust::xxh3::xxh3_64(text.as_bytes()))
}

impl Source for LayerFile {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        let path = format!("{}/{}", directory.origin.as_ref()?.path, text_of(name));
        // The layer gives out each file only once, so a removed or renamed one doesn't come back.
        let is_first_lookup = kernel.io.layers.taken.insert(path.clone());
        if !is_first_lookup {
            return None;
        }
        match self.child(kernel, name) {
            Ok(child) => Some(child?.attach(kernel, directory, name, path)),
            Err(stop) => {
                end_if_unsupported(kernel, Err(stop));
                None
            }
        }
    }

    fn names(&self, kernel: &mut Kernel) -> Vec<Name> {
        let names = match self {
            Self::OfImage(file) => {
                listing(kernel, file).map(|all| all.keys().map(|name| bytes_of(name)).collect())
            }
            Self::Real(path, _) => kernel.io.real_files.names(path),
        };
        names.map_err(|stop| end_if_unsupported(kernel, Err(stop))).unwrap_or_default()
    }
}

fn listing(kernel: &mut Kernel, directory: &ImageFile) -> Result<Rc<Listing>> {
    if let Some(known) = kernel.io.layers.listings.get(&directory.content) {
        return Ok(Rc::clone(known));
    }
    let folder = &kernel.io.layers.image;
    let file = std::fs::File::from(kernel.io.real_files.open(&folder.join(&directory.content))?);
    let parsed =
        std::io::read_to_string(file).ok().and_then(|text| serde_json::from_str::<Listing>(&text).ok());
    let listing = parsed
        .ok_or_else(|| unsupported(format!("a damaged unpacked image: remove {}", folder.display())))?;
    Ok(Rc::clone(kernel.io.layers.listings.entry(directory.content.clone()).or_insert(Rc::new(listing))))
}

/// Reconnects a file that an earlier start stored to whatever remains in its layer: its bytes, or further directory
/// entries.
pub(super) fn reconnect(kernel: &mut Kernel, inode: &mut Inode, stored: &StoredFile) -> Result<()> {
    let Some(path) = inode.on_disk().and_then(|file| kernel.io.layers.stored.remove(&file)) else {
        return Ok(());
    };
    let has_bytes_in_layer = stored.attributes.is_some_and(|attributes| attributes.has_bytes_of_origin);
    if stored.kind == FileKind::Directory || has_bytes_in_layer {
        let mut names = path.split('/');
        let mut found = names.next().and_then(|top| kernel.io.layers.tops.get(top)).cloned();
        while let (Some(directory), Some(name)) = (&found, names.next()) {
            found = directory.child(kernel, &bytes_of(name))?;
        }
        // Keep the stored body if the layer no longer has such a file, as after an upgrade of the image.
        if let Some(file) = found.filter(|file| file.mode() & libc::S_IFMT == inode.kind()) {
            inode.body = file.into_body(kernel);
        }
    }
    inode.origin = Some(Origin { path, linked: Cell::new(None) });
    Ok(())
}

/// Puts a layer's file on the disk, without its bytes. It must be called before any change to the file or its entries.
pub(in crate::io) fn store(kernel: &mut Kernel, inode: &Inode) -> Result<()> {
    let Some(origin) = &inode.origin else { return Ok(()) };
    let volume = &inode.volume;
    origin.linked.set(None);
    if inode.stored.get().is_some() || volume.kind != VolumeKind::Disk {
        return Ok(());
    }
    let Location { directory, name } = inode.place.borrow().clone();
    let directory = directory.expect("the top of a layer is stored at the start");
    store(kernel, &directory)?;
    let file = volume.take_number();
    // The directory's entry provides the `Rc` of `inode`.
    if let Some(entry) = directory.directory()?.entries.borrow().get(&name) {
        kernel.io.shared_volumes.add(file, entry);
    }
    let directory = directory.stored.get().expect("it has just been stored");
    volume.as_preexisting(|| report_name(kernel, directory, &name, inode, || file))?;
    let change = MachineChange::Origin { file, path: origin.path.clone() };
    volume.report(kernel, Call::Machine { change });
    Ok(())
}

/// Copies a layer's file to the disk with its bytes. It must be called before they change.
pub(in crate::io) fn store_bytes(kernel: &mut Kernel, inode: &Inode) -> Result<()> {
    let Some(input) = inode.input() else { return Ok(()) };
    store(kernel, inode)?;
    kernel.io.linker_names.note_change_of(inode);
    let content = copy_of(kernel, inode, input)?;
    let content = input.copy.get_or_init(|| content);
    inode.volume.as_preexisting(|| report_content(kernel, inode, &content.borrow()))?;
    report_attributes(kernel, inode);
    Ok(())
}

pub(in crate::io) fn copy_of(kernel: &mut Kernel, inode: &Inode, input: &Input) -> Result<RefCell<Content>> {
    let mut content = Content::new(&inode.volume.usage);
    for offset in (0..input.size).step_by(PART_SIZE) {
        content.write(offset, &input.read(kernel, offset, PART_SIZE)?)?;
        check_data_limit(kernel, inode)?;
    }
    Ok(RefCell::new(content))
}

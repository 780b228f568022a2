//! Simulates the files and directories of a server. It keeps both what the process sees and what is durable.
//!
//! Each change gets a number. Unsynced data waits in its file, sector by sector, while unsynced names, sizes and modes
//! wait in one journal. A sync covers the changes made before it started, and each sync ends separately. `power_loss`
//! decides which of the remaining changes survive.

mod content;
pub mod extent_store;
mod syncs;
mod own_names;
mod power_loss;
mod damage;
mod machine;
mod volumes;

#[cfg(test)]
mod tests;

pub(crate) use damage::FindValues;
pub(crate) use power_loss::{Losses, Tear};
pub(crate) use volumes::SharedVolume;

use content::{Content, SECTOR, Sector, SharedPart};
use machine::Machine;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::time::Time;
use seaworthy_wire::host::machine::FileAttributes;
use seaworthy_wire::host::{Call, FileKind, ROOT, StoredFile};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

/// The number of bytes that Linux copies and writes back together.
pub(crate) const PAGE: u64 = 4_096;

/// The size of the largest file, as on ext4.
const SIZE_MAX: u64 = 16 << 40;

/// The most names that a path in a report has.
const PATH_DEPTH_MAX: usize = 64;

/// The file number with which a program syncs all files.
pub(crate) const ALL_FILES: u64 = 0;

/// A file, and the number of one of its changes.
pub(crate) type FileChange = (u64, u64);

/// One disk.
#[derive(Clone, Debug)]
pub(crate) struct ServerFiles {
    inodes: BTreeMap<u64, Inode>,
    next_file: u64,
    /// The prefix of each path in a report.
    mount: String,
    /// Overrides `mount` for everything below one of these files.
    pub(crate) mounted: BTreeMap<u64, String>,
    /// The changes of names, sizes and modes that are not durable yet, in order.
    journal: VecDeque<Entry>,
    /// The number of the last change.
    changes: u64,
    /// Whether a name needs a sync of its directory. Otherwise the journal becomes durable in order, as on ext4.
    posix_names: bool,
    /// Whether the disk belongs to a Linux program. Only those see every state that a real file system can produce,
    /// because runs on the other kernels must keep their fingerprints.
    is_for_linux: bool,
    /// The host faults that the scenario enables.
    faults: Vec<HostFault>,
    /// The host faults that have had an effect. The caller takes them from here.
    pub(crate) effects: Vec<HostFault>,
    /// The durable renames whose files may still lack their data.
    early_renames: Vec<Entry>,
    /// How the coming power loss tears the last write, if it does.
    pub(crate) tear: Option<Tear>,
    /// The attributes of each file, by its number. The file need not exist yet.
    pub(crate) attributes: BTreeMap<u64, FileAttributes>,
    /// The machine that has this disk.
    pub(crate) machine: Machine,
    /// The parts in the extent store that the running process may read, whatever it has written since its start.
    lent: Vec<SharedPart>,
}

#[derive(Clone, Debug, Default)]
struct Inode {
    kind: FileKind,
    mode: u32,
    /// The directory and the name that the file got most recently.
    place: (u64, String),
    cached: Version,
    durable: Version,
    /// The sectors that are not durable, in the order of their writes. A sector can appear several times.
    dirty: VecDeque<DirtySector>,
    /// The pages that have a place on the disk, so that a write to them changes no metadata.
    allocated: BTreeSet<u64>,
    /// Whether the file was put there at installation, and the server has not changed it.
    is_installed: bool,
}

/// The content of a file or the entries of a directory, either in the cache or on the disk.
#[derive(Clone, Debug, Default)]
struct Version {
    content: Content,
    entries: BTreeMap<String, u64>,
}

/// A write to one sector that is not durable yet.
#[derive(Clone, Debug)]
struct DirtySector {
    change: u64,
    at: Time,
    number: u64,
    /// The bytes of the file that this write has changed.
    written: Range<u64>,
    bytes: Sector,
    /// Where the bytes of the file end in this sector.
    end: u64,
}

/// An entry of the journal.
#[derive(Clone, Debug)]
struct Entry {
    change: u64,
    at: Time,
    file: u64,
    what: Change,
}

#[derive(Clone, Debug)]
enum Change {
    Size(u64),
    /// The mode that the file had before.
    Mode(u32),
    /// A name is added or removed, or both in a rename. Each is a directory and a name in it.
    Name {
        removed: Option<(u64, String)>,
        added: Option<(u64, String)>,
        /// The file that had the added name.
        replaced: Option<u64>,
    },
}

impl ServerFiles {
    /// A disk with an empty root directory.
    pub(crate) fn new(posix_names: bool, faults: &[HostFault]) -> Self {
        let root = Inode { kind: FileKind::Directory, mode: 0o755, ..Inode::default() };
        let inodes = tree_of([(ROOT, root)]);
        Self {
            inodes,
            next_file: ROOT + 1,
            mount: String::new(),
            mounted: BTreeMap::new(),
            journal: VecDeque::new(),
            changes: 0,
            posix_names,
            is_for_linux: false,
            faults: faults.to_vec(),
            effects: Vec::new(),
            early_renames: Vec::new(),
            tear: None,
            attributes: BTreeMap::new(),
            machine: Machine::default(),
            lent: Vec::new(),
        }
    }

    /// An empty disk of the same kind.
    pub(crate) fn blank(&self) -> Self {
        Self::new(self.posix_names, &self.faults).mounted_at(&self.mount).for_linux(self.is_for_linux)
    }

    pub(crate) fn for_linux(self, is_for_linux: bool) -> Self {
        Self { is_for_linux, ..self }
    }

    pub(crate) fn mounted_at(self, path: &str) -> Self {
        Self { mount: path.to_owned(), ..self }
    }

    /// Carries out a call that changes a file or a name. The error says why it makes no sense.
    pub(crate) fn change(&mut self, now: Time, call: &Call) -> Result<(), String> {
        self.changes += 1;
        match call {
            Call::Create { directory, name, file, kind, mode } => {
                if *file < self.next_file || *file == u64::MAX {
                    return Err(format!("a new file needs a number from {} on", self.next_file));
                }
                self.next_file = file + 1;
                self.inodes.insert(*file, Inode { kind: *kind, mode: *mode, ..Inode::default() });
                self.change_name(now, *file, None, Some((*directory, name)))
            }
            Call::Link { directory, name, file } => {
                self.change_name(now, *file, None, Some((*directory, name)))
            }
            Call::Rename { directory, name, to_directory, to_name } => {
                let file = self.find(*directory, name)?;
                self.change_name(now, file, Some((*directory, name)), Some((*to_directory, to_name)))
            }
            Call::Remove { directory, name } => {
                self.change_name(now, self.find(*directory, name)?, Some((*directory, name)), None)
            }
            Call::Write { file, offset, data } => {
                let change = self.changes;
                let inode = self.writable(*file, offset.saturating_add(data.len() as u64))?;
                inode.cached.content.write(*offset, data, |written, bytes, end| {
                    let number = written.start / SECTOR;
                    inode.dirty.push_back(DirtySector { change, at: now, number, written, bytes, end });
                });
                // The target of a symbolic link is stored with its name.
                if inode.kind == FileKind::Symlink {
                    inode.write_back(change);
                }
                Ok(())
            }
            Call::Resize { file, size } => {
                self.writable(*file, *size)?.cached.content.resize(*size);
                let entry = Entry { change: self.changes, at: now, file: *file, what: Change::Size(*size) };
                self.journal.push_back(entry);
                Ok(())
            }
            Call::SetMode { file, mode } => {
                let old = std::mem::replace(&mut self.inode(*file)?.mode, *mode);
                if self.is_for_linux && old != *mode {
                    self.journal.push_back(Entry {
                        change: self.changes,
                        at: now,
                        file: *file,
                        what: Change::Mode(old),
                    });
                }
                Ok(())
            }
            Call::Install => {
                self.sync(ALL_FILES, self.changes, None);
                self.inodes.values_mut().for_each(|inode| inode.is_installed = true);
                Ok(())
            }
            _ => Err("it changes no file and no name".into()),
        }
    }

    /// Like [`change`](Self::change), but this change alone is durable at once.
    pub(crate) fn add_preexisting(&mut self, now: Time, call: &Call) -> Result<(), String> {
        self.change(now, call)?;
        let change = self.changes;
        if let Some(entry) = self.journal.pop_back_if(|entry| entry.change == change) {
            self.commit(&entry);
        }
        if let Call::Write { file, .. } = call {
            let inode = self.known(*file);
            inode.write_back(change);
            inode.is_installed = true;
        }
        Ok(())
    }

    pub(crate) fn is_directory(&self, file: u64) -> bool {
        self.inodes.get(&file).is_some_and(|inode| inode.kind == FileKind::Directory)
    }

    /// The size of a file as its process sees it, or 0 if there is no such file.
    pub(crate) fn size(&self, file: u64) -> u64 {
        self.inodes.get(&file).map_or(0, |inode| inode.cached.content.size)
    }

    /// Whether a resize has made a file larger than it is on the disk.
    pub(crate) fn has_grown(&self, file: u64) -> bool {
        let is_larger = |size| self.inodes[&file].durable.content.size < size;
        self.journal
            .iter()
            .any(|entry| entry.file == file && matches!(entry.what, Change::Size(size) if is_larger(size)))
    }

    /// Estimates the disk's memory use. Each version of a sector, each file, each name and each journal entry counts as
    /// one sector.
    pub(crate) fn held_bytes(&self) -> u64 {
        let sectors = |Inode { durable, dirty, .. }: &Inode| {
            1 + durable.content.written_sectors().len() + durable.entries.len() + dirty.len()
        };
        (self.journal.len() + self.inodes.values().map(sectors).sum::<usize>()) as u64 * SECTOR
    }

    /// The number of the latest change.
    pub(crate) fn last_change(&self) -> u64 {
        self.changes
    }

    /// The regular file with this name in a directory.
    pub(crate) fn file_named(&self, directory: u64, name: &str) -> Option<u64> {
        self.find(directory, name).ok().filter(|file| self.inodes[file].kind == FileKind::File)
    }

    /// The directory and the name that a file got most recently.
    pub(crate) fn place(&self, file: u64) -> Option<(u64, &str)> {
        let (directory, name) = &self.inodes.get(&file)?.place;
        Some((*directory, name.as_str()))
    }

    /// Reads a range of a file as its process sees it, stopping at the file's end.
    pub(crate) fn read(&self, file: u64, offset: u64, length: u64) -> Vec<u8> {
        self.inodes.get(&file).map_or_else(Vec::new, |inode| inode.cached.content.read(offset, length))
    }

    pub(crate) fn next_file(&self) -> u64 {
        self.next_file
    }

    /// Lists the files as a new process sees them. With `shares`, the bytes of regular files are references into the
    /// extent store, which stay valid until the next call.
    pub(crate) fn list(&mut self, shares: bool) -> Vec<StoredFile> {
        let named = self.named_files();
        let mut lent = Vec::new();
        let stored = |file: u64| {
            let attributes = self.attributes.get(&file).copied();
            let Inode { kind, mode, cached: Version { content, entries }, .. } = self.known(file);
            let mut stored = StoredFile::empty(file, *kind, *mode);
            stored.size = content.size;
            stored.entries = entries.clone();
            stored.attributes = attributes;
            if shares
                && *kind == FileKind::File
                && let Some(parts) = content.share()
            {
                for part in parts {
                    stored.shared_extents.extend(part.iter().map(|(extent, _)| *extent));
                    lent.push(part.clone());
                }
                if let Some(last) = stored.shared_extents.last_mut() {
                    last.length = last.length.min(stored.size - last.offset);
                }
            } else {
                stored.extents = content.extents();
            }
            stored
        };
        let listed = named.into_iter().map(stored).collect();
        self.lent = lent;
        listed
    }

    /// The last path of a file, for reports.
    pub(crate) fn path(&self, mut file: u64) -> String {
        let mut names = Vec::new();
        // Walk up to the root or to a mount point.
        while file != ROOT
            && !self.mounted.contains_key(&file)
            && names.len() < PATH_DEPTH_MAX
            && let Some(Inode { place: (directory, name), .. }) = self.inodes.get(&file)
        {
            names.push(name);
            file = *directory;
        }
        let top = self.mounted.get(&file).unwrap_or(&self.mount).trim_end_matches('/');
        let path = names.iter().rev().fold(top.to_owned(), |path, name| format!("{path}/{name}"));
        if path.is_empty() { "/".into() } else { path }
    }

    pub(crate) fn path_in(&self, directory: u64, name: &str) -> String {
        format!("{}/{name}", self.path(directory).trim_end_matches('/'))
    }

    /// Whether a file has these bytes at an offset. The first answer is for the cache, and the second for the disk.
    pub(crate) fn has_bytes(&self, file: u64, offset: u64, bytes: &[u8]) -> [bool; 2] {
        let has = |Version { content, .. }: &Version| {
            offset + bytes.len() as u64 <= content.size
                && (offset..).zip(bytes).all(|(offset, byte)| content.byte(offset) == *byte)
        };
        self.inodes.get(&file).map_or([false; 2], |inode| [&inode.cached, &inode.durable].map(has))
    }

    /// The files that the process can reach from the root.
    pub(crate) fn named_files(&self) -> BTreeSet<u64> {
        let mut named = BTreeSet::new();
        let mut next = vec![ROOT];
        while let Some(file) = next.pop() {
            if named.insert(file) {
                next.extend(self.inodes[&file].cached.entries.values());
            }
        }
        named
    }

    /// Drops the files without a name, which nothing can reach while no process runs.
    fn forget_unnamed(&mut self) {
        let named = self.named_files();
        self.inodes.retain(|file, _| named.contains(file));
        self.attributes.retain(|file, _| named.contains(file));
    }

    fn inode(&mut self, file: u64) -> Result<&mut Inode, String> {
        self.inodes.get_mut(&file).ok_or_else(|| format!("there is no file {file}"))
    }

    /// The inode of a file that is about to be changed up to the offset `end`. It no longer counts as installed.
    fn writable(&mut self, file: u64, end: u64) -> Result<&mut Inode, String> {
        let inode = self.inode(file)?;
        if inode.kind == FileKind::Directory || SIZE_MAX < end {
            return Err(format!("file {file} is a directory, or would have more than 16 TiB"));
        }
        inode.is_installed = false;
        Ok(inode)
    }

    fn find(&self, directory: u64, name: &str) -> Result<u64, String> {
        let found = self.inodes.get(&directory).and_then(|inode| inode.cached.entries.get(name));
        found.copied().ok_or_else(|| format!("directory {directory} has no name {name:?}"))
    }

    fn change_name(
        &mut self,
        now: Time,
        file: u64,
        removed: Option<(u64, &String)>,
        added: Option<(u64, &String)>,
    ) -> Result<(), String> {
        let [removed, added] = [removed, added].map(|place| place.map(|(at, name)| (at, name.clone())));
        let mut replaced = None;
        if let Some((directory, name)) = &added {
            if !self.is_directory(*directory) {
                return Err(format!("there is no directory {directory}"));
            }
            replaced = self.find(*directory, name).ok();
            self.inode(file)?.place = (*directory, name.clone());
        }
        let what = Change::Name { removed, added, replaced };
        let entry = Entry { change: self.changes, at: now, file, what };
        self.apply_name(&entry, |inode| &mut inode.cached);
        self.journal.push_back(entry);
        Ok(())
    }

    /// Applies a change of names to one `version` of its directories: the cached or the durable one.
    fn apply_name(&mut self, entry: &Entry, version: fn(&mut Inode) -> &mut Version) {
        let Change::Name { removed, added, .. } = &entry.what else { return };
        if let Some((directory, name)) = removed {
            let entries = &mut version(self.known(*directory)).entries;
            if entries.get(name) == Some(&entry.file) {
                entries.remove(name);
            }
        }
        if let Some((directory, name)) = added {
            version(self.known(*directory)).entries.insert(name.clone(), entry.file);
        }
    }

    fn known(&mut self, file: u64) -> &mut Inode {
        self.inodes.get_mut(&file).expect("the journal names only files that exist")
    }
}

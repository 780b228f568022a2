//! The volumes of a disk, each of which is a directory in its top directory.

use super::{Inode, PAGE, SECTOR, ServerFiles};
use crate::interface::host::{Call, ROOT};
use std::collections::BTreeMap;

/// The names from the top directory on, which are the same on each disk that has the volume. An empty name at the end stands for
/// the list of a directory's names.
pub(crate) type VolumePath = Vec<String>;

/// The bits of a mode that only a socket or a pipe has on a disk.
const SPECIAL_KINDS: u32 = 0o170_000;

impl ServerFiles {
    pub(crate) fn top_names(&self) -> impl Iterator<Item = &String> {
        self.inodes[&ROOT].cached.entries.keys()
    }

    /// That of a name in a directory. Without a name, that of the content of a file or a directory.
    pub(crate) fn volume_path(&self, mut file: u64, name: Option<&str>) -> VolumePath {
        let mut names = Vec::from_iter(name.or(self.is_directory(file).then_some("")).map(str::to_owned));
        while let Some(inode) =
            self.inodes.get(&file).filter(|_| file != ROOT && names.len() <= self.inodes.len())
        {
            names.push(inode.place.1.clone());
            file = inode.place.0;
        }
        names.reverse();
        names
    }

    /// What a call is going to change.
    pub(crate) fn changed_by(&self, call: &Call) -> Vec<VolumePath> {
        let of_name = |directory: &u64, name: &str| {
            vec![self.volume_path(*directory, Some(name)), self.volume_path(*directory, None)]
        };
        match call {
            Call::Create { directory, name, .. }
            | Call::Link { directory, name, .. }
            | Call::Remove { directory, name } => of_name(directory, name),
            Call::Rename { directory, name, to_directory, to_name } => {
                [of_name(directory, name), of_name(to_directory, to_name)].concat()
            }
            Call::SetMode { file, mode }
                if self.inodes.get(file).is_some_and(|inode| inode.mode == *mode) =>
            {
                Vec::new()
            }
            Call::Write { file, .. } | Call::Resize { file, .. } | Call::SetMode { file, .. } => {
                vec![self.volume_path(*file, None)]
            }
            _ => Vec::new(),
        }
    }

    /// Adds a durable copy of a volume, as the programs of the other disk see it. Returns its sockets and pipes, whose copies lead nowhere.
    pub(crate) fn copy_volume(&mut self, other: &Self, directory: &str) -> Vec<VolumePath> {
        let (mut copies, mut special) = (BTreeMap::new(), Vec::new());
        let mut open = Vec::from_iter(other.find(ROOT, directory).map(|top| (ROOT, directory, top)));
        while let Some((parent, name, original)) = open.pop() {
            let Inode { kind, mode, cached, .. } = &other.inodes[&original];
            let file = *copies.entry(original).or_insert(self.next_file);
            if file == self.next_file {
                self.next_file += 1;
                let mut copy = Inode {
                    kind: *kind,
                    mode: *mode,
                    place: (parent, name.into()),
                    is_installed: true,
                    ..Inode::default()
                };
                (copy.cached.content, copy.durable.content) =
                    (cached.content.clone(), cached.content.clone());
                copy.allocated.extend(cached.content.written_sectors().map(|sector| sector * SECTOR / PAGE));
                self.inodes.insert(file, copy);
                self.attributes.extend(other.attributes.get(&original).map(|attributes| (file, *attributes)));
                open.extend(cached.entries.iter().map(|(name, child)| (file, name.as_str(), *child)));
            }
            self.known(parent).cached.entries.insert(name.into(), file);
            self.known(parent).durable.entries.insert(name.into(), file);
            special.extend((mode & SPECIAL_KINDS != 0).then(|| self.volume_path(parent, Some(name))));
        }
        special
    }
}

//! Volumes, which are disks that several nodes mount at once.

use super::ServerFiles;
use seaworthy_engine::base::time::Time;
use seaworthy_wire::host::shared_volumes::FileLock;
use seaworthy_wire::host::{Call, FileKind, ROOT, StoredFile};

pub(crate) struct SharedVolume {
    pub(crate) name: &'static str,
    pub(crate) files: ServerFiles,
    /// The positions of the nodes that have mounted it.
    pub(crate) nodes: Vec<usize>,
    /// The locks that programs on any node hold or are waiting for.
    pub(crate) locks: Vec<FileLock>,
    /// Whether a program has ever watched one of its files with inotify.
    pub(crate) is_watched: bool,
}

impl ServerFiles {
    /// An empty volume with the same settings as this disk. `top` is the number of the hidden directory that holds its
    /// files.
    pub(crate) fn blank_volume(&self, top: u64) -> Self {
        let mut volume = self.blank();
        let kind = FileKind::Directory;
        let call = Call::Create { directory: ROOT, name: "shared".into(), file: top, kind, mode: 0o755 };
        volume.add_preexisting(Time::ZERO, &call).expect("a blank disk takes any directory");
        volume
    }

    /// Like [`list`](Self::list), starting at the hidden directory. The shared bytes stay valid until the next listing
    /// of `disk`.
    pub(crate) fn list_volume(&mut self, shares: bool, disk: &mut Self) -> Vec<StoredFile> {
        let mut listed = self.list(shares);
        disk.lent.append(&mut self.lent);
        listed.retain(|stored| stored.file != ROOT);
        listed
    }

    /// Lists the files of this disk, with each of the volumes in its top directory.
    pub(crate) fn list_with_volumes<'a>(&self, volumes: impl Iterator<Item = &'a Self>) -> Vec<StoredFile> {
        // This lists copies, because a listing would invalidate the extents that the running process still reads.
        let mut disk = self.clone();
        let mut listed = disk.list(false);
        for volume in volumes {
            let mut files = volume.clone().list_volume(false, &mut disk);
            listed[0].entries.extend(files.remove(0).entries);
            listed.append(&mut files);
        }
        listed
    }
}

//! Disks that can lose power and run full: file systems in image files, each mounted in the mount namespace of its
//! server.
//!
//! `xfs_io -c shutdown` makes a file system discard everything that was not synced, as a power failure does. Afterwards
//! all its operations fail. Requires root, loop devices, `mkfs.ext4` and `xfs_io`.

use super::namespace::{Namespace, NamespaceKind};
use super::run;
use crate::storage::SPARE_SUFFIX;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The size of a disk in bytes. It is small, so that the disk fills quickly.
const SIZE: u64 = 96 << 20;

/// The name of the file that fills a disk.
const FILLER: &str = "filler";

/// A mounted file system. It is removed when this value is dropped and its server has ended.
#[derive(Debug)]
pub(crate) struct LoopDisk {
    namespace: Namespace,
    image: PathBuf,
    mount: PathBuf,
}

impl LoopDisk {
    /// Creates an image file in `root`, and mounts it.
    pub(crate) fn create(root: &Path, name: &str) -> io::Result<Self> {
        let image = root.join(format!("{name}.image"));
        let mount = root.join(name);
        let disk = Self { namespace: Namespace::open(NamespaceKind::Mounts)?, image, mount };
        File::create(&disk.image)?.set_len(SIZE)?;
        fs::create_dir(&disk.mount)?;
        run(Command::new("mkfs.ext4").arg("-qF").arg(&disk.image))?;
        disk.mount()?;
        // Try a power cut now: an unsupported machine must not fail in the middle of a test.
        disk.cut_power()?;
        disk.remount()?;
        Ok(disk)
    }

    /// The path of the mounted disk, inside its namespace.
    pub(crate) fn path(&self) -> &Path {
        &self.mount
    }

    /// The mount namespace in which the disk is visible.
    pub(super) fn namespace(&self) -> &Namespace {
        &self.namespace
    }

    /// Makes all data on the disk durable.
    pub(crate) fn sync_all(&self) -> io::Result<()> {
        self.namespace.run(Command::new("xfs_io").args(["-x", "-c", "syncfs"]).arg(&self.mount))
    }

    /// Discards all data that was not synced. All operations fail until [`remount`](Self::remount).
    pub(crate) fn cut_power(&self) -> io::Result<()> {
        self.namespace.run(Command::new("xfs_io").args(["-x", "-c", "shutdown"]).arg(&self.mount))
    }

    /// Mounts the disk again after a power cut. Its server must have ended.
    pub(crate) fn remount(&self) -> io::Result<()> {
        self.namespace.run(Command::new("umount").arg(&self.mount))?;
        self.mount()
    }

    /// Fills the disk, including any space that has become free since the last call. It also takes the space of the
    /// server's spare files, with which the server could otherwise keep going.
    pub(crate) fn fill(&self) -> io::Result<()> {
        self.delete_spare_files()?;
        let mut filler = File::options().create(true).append(true).open(self.filler())?;
        for size in [1 << 20, 4 << 10] {
            let block = vec![1; size];
            while filler.write_all(&block).and_then(|()| filler.sync_data()).is_ok() {}
        }
        Ok(())
    }

    fn delete_spare_files(&self) -> io::Result<()> {
        let directories = fs::read_dir(self.namespace.path_from_outside(&self.mount))?.flatten();
        let files =
            directories.filter_map(|directory| fs::read_dir(directory.path()).ok()).flatten().flatten();
        for spare in files.filter(|file| file.file_name().to_string_lossy().ends_with(SPARE_SUFFIX)) {
            // The server may reuse the file until it is deleted, and may keep it open afterwards.
            if let Ok(file) = File::options().write(true).open(spare.path())
                && fs::remove_file(spare.path()).is_ok()
            {
                file.set_len(0)?;
            }
        }
        Ok(())
    }

    /// Deletes the file that fills the disk.
    pub(crate) fn free_space(&self) -> io::Result<()> {
        fs::remove_file(self.filler())
    }

    fn filler(&self) -> PathBuf {
        self.namespace.path_from_outside(&self.mount.join(FILLER))
    }

    fn mount(&self) -> io::Result<()> {
        self.namespace.run(Command::new("mount").args(["-o", "loop"]).arg(&self.image).arg(&self.mount))
    }
}

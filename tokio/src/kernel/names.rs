//! The simulated kernel's operations on paths, such as opening, linking, renaming and removing files.
//!
//! If several errors apply, an operation returns the same one as Linux. The working directory is `/`.

use super::disk::{Inode, Status};
use super::{Kernel, fail};
use seaworthy_sim::host::{Call, FileKind, ROOT};
use std::io;
use std::path::Path;

const NAME_MAX: usize = 255;

/// The result of resolving a path.
struct Place {
    /// The directories along the path, from the root to the one that contains `name`.
    directories: Vec<u64>,
    /// The last component, or `None` if the path is the root or ends with `.` or `..`.
    name: Option<String>,
    /// The file that the path refers to, if it exists.
    file: Option<u64>,
    ends_with_slash: bool,
}

impl Place {
    fn directory(&self) -> u64 {
        *self.directories.last().expect("it begins with the root")
    }

    fn existing(&self) -> io::Result<u64> {
        self.file.map_or_else(|| fail(libc::ENOENT), Ok)
    }

    /// Returns the parent directory and the name, for an operation that changes that directory entry.
    fn entry(&self) -> io::Result<(u64, String)> {
        self.name.clone().map_or_else(|| fail(libc::EBUSY), |name| Ok((self.directory(), name)))
    }
}

impl Kernel {
    /// Creates `/data` and `/tmp` on a blank disk.
    pub(super) fn install_directories(&mut self) {
        for name in ["data", "tmp"] {
            self.create(ROOT, name.to_owned(), FileKind::Directory);
        }
        self.calls.push(Call::Install);
    }

    /// Opens a file with the flags of the system call `open`. Returns its number, which the caller must
    /// [release](Self::release).
    pub(crate) fn open(&mut self, path: &Path, flags: i32) -> io::Result<u64> {
        if path.starts_with("/dev") && self.resolve(path).is_err() {
            crate::environment::refuse_device(&path.to_string_lossy());
        }
        let place = self.resolve(path)?;
        let has = |flag| flags & flag != 0;
        let file = match place.file {
            _ if has(libc::O_CREAT) && place.ends_with_slash => return fail(libc::EISDIR),
            Some(_) if has(libc::O_EXCL) => return fail(libc::EEXIST),
            None if has(libc::O_CREAT) => {
                let (directory, name) = place.entry()?;
                self.create(directory, name, FileKind::File)
            }
            _ => place.existing()?,
        };
        if self.is_directory(file) && has(libc::O_WRONLY | libc::O_RDWR) {
            return fail(libc::EISDIR);
        }
        if has(libc::O_TRUNC) {
            self.resize_file(file, 0)?;
        }
        self.disk.inode(file).references += 1;
        Ok(file)
    }

    pub(crate) fn status_at(&mut self, path: &Path) -> io::Result<Status> {
        let file = self.resolve(path)?.existing()?;
        Ok(self.status(file))
    }

    /// The names in a directory, each with whether it is a directory.
    pub(crate) fn list(&mut self, path: &Path) -> io::Result<Vec<(String, bool)>> {
        let directory = self.resolve(path)?.existing()?;
        if !self.is_directory(directory) {
            return fail(libc::ENOTDIR);
        }
        let entries = &self.disk.files[&directory].entries;
        Ok(entries.iter().map(|(name, file)| (name.clone(), self.is_directory(*file))).collect())
    }

    pub(crate) fn make_directory(&mut self, path: &Path) -> io::Result<()> {
        let place = self.resolve(path)?;
        if place.file.is_some() {
            return fail(libc::EEXIST);
        }
        if self.disk.free_blocks() == 0 {
            return fail(libc::ENOSPC);
        }
        let (directory, name) = place.entry()?;
        self.create(directory, name, FileKind::Directory);
        Ok(())
    }

    pub(crate) fn link(&mut self, original: &Path, link: &Path) -> io::Result<()> {
        let file = self.resolve(original)?.existing()?;
        let place = self.resolve(link)?;
        if place.file.is_some() {
            return fail(libc::EEXIST);
        } else if place.ends_with_slash {
            return fail(libc::ENOENT);
        } else if self.is_directory(file) {
            return fail(libc::EPERM);
        }
        let (directory, name) = place.entry()?;
        self.attach(directory, &name, file);
        self.calls.push(Call::Link { directory, name, file });
        Ok(())
    }

    /// Removes a name, which must refer to a file of this `kind`.
    pub(crate) fn remove(&mut self, path: &Path, kind: FileKind) -> io::Result<()> {
        let wants_directory = kind == FileKind::Directory;
        let place = self.resolve(path)?;
        let file = place.existing()?;
        let ends_with_dot = || path.to_string_lossy().trim_end_matches('/').rsplit('/').next() == Some(".");
        if wants_directory && ends_with_dot() {
            return fail(libc::EINVAL);
        }
        self.check_removable(file, wants_directory)?;
        let (directory, name) = place.entry()?;
        self.detach(directory, &name);
        self.calls.push(Call::Remove { directory, name });
        Ok(())
    }

    pub(crate) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let from = self.resolve(from)?;
        let to = self.resolve(to)?;
        let (directory, name) = from.entry()?;
        let (to_directory, to_name) = to.entry()?;
        let file = from.existing()?;
        match to.file {
            _ if to.ends_with_slash && !self.is_directory(file) => return fail(libc::ENOTDIR),
            // A directory can't move into itself.
            _ if to.directories.contains(&file) => return fail(libc::EINVAL),
            Some(old) if old == file => return Ok(()),
            // The directory to replace contains the source.
            Some(old) if from.directories.contains(&old) => return fail(libc::ENOTEMPTY),
            Some(old) => self.check_removable(old, self.is_directory(file))?,
            None => {}
        }
        self.detach(to_directory, &to_name);
        self.attach(to_directory, &to_name, file);
        self.detach(directory, &name);
        self.calls.push(Call::Rename { directory, name, to_directory, to_name });
        Ok(())
    }

    fn check_removable(&self, file: u64, wants_directory: bool) -> io::Result<()> {
        match (self.is_directory(file), wants_directory) {
            (true, false) => fail(libc::EISDIR),
            (false, true) => fail(libc::ENOTDIR),
            _ if !self.disk.files[&file].entries.is_empty() => fail(libc::ENOTEMPTY),
            _ => Ok(()),
        }
    }

    /// Follows a path from the root. Only its last component may be missing.
    fn resolve(&self, path: &Path) -> io::Result<Place> {
        let Some(path) = path.to_str().filter(|path| !path.contains('\0')) else { return fail(libc::EINVAL) };
        if path.is_empty() {
            return fail(libc::ENOENT);
        }
        let ends_with_slash = path.ends_with('/');
        let mut place = Place { directories: vec![ROOT], name: None, file: Some(ROOT), ends_with_slash };
        for name in path.split('/').filter(|name| !name.is_empty()) {
            let directory = place.existing()?;
            if !self.is_directory(directory) {
                return fail(libc::ENOTDIR);
            }
            if NAME_MAX < name.len() {
                return fail(libc::ENAMETOOLONG);
            }
            // Enter the directory that the previous component named. After `.` or `..`, it is in the list already.
            if place.name.is_some() {
                place.directories.push(directory);
            }
            if name == ".." && directory != ROOT {
                place.directories.pop();
            }
            if name == "." || name == ".." {
                place.name = None;
                place.file = Some(place.directory());
            } else {
                place.name = Some(name.to_owned());
                place.file = self.disk.files[&directory].entries.get(name).copied();
            }
        }
        match place.file {
            Some(file) if ends_with_slash && !self.is_directory(file) => fail(libc::ENOTDIR),
            _ => Ok(place),
        }
    }

    fn is_directory(&self, file: u64) -> bool {
        self.disk.files[&file].is_directory
    }

    fn create(&mut self, directory: u64, name: String, kind: FileKind) -> u64 {
        let file = self.disk.next_file;
        let is_directory = kind == FileKind::Directory;
        self.disk.next_file += 1;
        self.disk.files.insert(file, Inode::new(is_directory));
        self.attach(directory, &name, file);
        let mode = if is_directory { 0o755 } else { 0o644 };
        self.calls.push(Call::Create { directory, name, file, kind, mode });
        file
    }

    fn attach(&mut self, directory: u64, name: &str, file: u64) {
        self.disk.inode(directory).entries.insert(name.to_owned(), file);
        self.disk.inode(file).references += 1;
    }

    fn detach(&mut self, directory: u64, name: &str) {
        if let Some(file) = self.disk.inode(directory).entries.remove(name) {
            self.release(file);
        }
    }
}

//! Writes the disk of a node as a real folder.
//!
//! Each name is created anew in a directory that was created here, so nothing is written through a symbolic link. A
//! link's target first goes up through such directories and then only down, so no chain of links leads out of the
//! folder.

use seaworthy_wire::host::{FileKind, ROOT, StoredFile};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, PermissionsExt, symlink};
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

/// The path at which a host mounts its disk.
const MOUNT: &str = "/data";
/// The bits of a mode that make a file a pipe or a socket.
const SPECIAL_KINDS: u32 = 0o170_000;

/// Writes the `disk` into the new folder `top`. Returns a line for each name that was left out.
pub fn write(disk: &[StoredFile], top: &Path) -> io::Result<Vec<String>> {
    let files = BTreeMap::from_iter(disk.iter().map(|stored| (stored.file, stored)));
    let mut written = BTreeMap::new();
    let mut left_out = Vec::new();
    let mut pending = vec![(PathBuf::new(), ROOT)];
    while let Some((name, number)) = pending.pop() {
        let stored = files[&number];
        let shown = Path::new(MOUNT).join(&name);
        let refusal = match create(stored, top, &name, written.get(&number)) {
            Err(error) if error.kind() == io::ErrorKind::InvalidFilename => {
                Some("has a path that is too long".into())
            }
            result => result?,
        };
        if let Some(reason) = refusal {
            left_out.push(format!("{shown:?} {reason}"));
            continue;
        }
        for (entry, file) in stored.entries.iter().rev().filter(|_| stored.kind == FileKind::Directory) {
            if Path::new(entry).file_name() == Some(OsStr::new(entry)) {
                pending.push((name.join(entry), *file));
            } else {
                left_out.push(format!("{entry:?} in {shown:?} is not a valid name"));
            }
        }
        written.insert(number, top.join(name));
    }
    Ok(left_out)
}

/// Creates one file, directory or link. `first` is the path at which the same file was already written, if any. Returns
/// the reason if it is left out.
fn create(
    stored: &StoredFile,
    top: &Path,
    name: &Path,
    first: Option<&PathBuf>,
) -> io::Result<Option<String>> {
    let path = top.join(name);
    // The user must be able to read and remove everything, and no file may be setuid.
    let permissions = |least: u32| Permissions::from_mode(stored.mode & 0o755 | least);
    match (stored.kind, first) {
        (FileKind::Symlink, _) => {
            let bytes = Vec::from_iter(stored.extents.iter().flat_map(|extent| extent.data.iter().copied()));
            let target = Path::new(OsStr::from_bytes(&bytes));
            let is_valid_path = !bytes.is_empty() && !bytes.contains(&0);
            match confined(name, target) {
                Some(target) if is_valid_path => symlink(target, path)?,
                _ => return Ok(Some(format!("is a link to {target:?}, which is not in {MOUNT}"))),
            }
        }
        // A power loss can keep both names of a renamed directory.
        (FileKind::Directory, Some(first)) => return Ok(Some(format!("is the same directory as {first:?}"))),
        (FileKind::Directory, None) => {
            fs::create_dir(&path)?;
            fs::set_permissions(&path, permissions(0o700))?;
        }
        _ if stored.mode & SPECIAL_KINDS != 0 => return Ok(Some("is a socket or a pipe".into())),
        _ if stored.attributes.is_some_and(|attributes| attributes.has_bytes_of_origin) => {
            return Ok(Some("still has its original content from the root or a mount".into()));
        }
        (_, Some(first)) => fs::hard_link(first, path)?,
        (_, None) => {
            let file = File::create_new(path)?;
            file.set_permissions(permissions(0o400))?;
            stored.extents.iter().try_for_each(|extent| file.write_all_at(&extent.data, extent.offset))?;
            file.set_len(stored.size)?;
            if let Some([_, modified @ 0..=i64::MAX, ..]) =
                stored.attributes.map(|attributes| attributes.times)
            {
                file.set_modified(UNIX_EPOCH + Duration::from_nanos(modified as u64))?;
            }
        }
    }
    Ok(None)
}

/// The shortest relative form of the target of the link `name`. `None` if it is not on the disk.
fn confined(name: &Path, target: &Path) -> Option<PathBuf> {
    let directory = name.parent()?;
    let mut whole = PathBuf::new();
    for part in Path::new(MOUNT).join(directory).join(target).components() {
        if part == Component::ParentDir {
            whole.pop();
        } else {
            whole.push(part);
        }
    }
    let inside = whole.strip_prefix(MOUNT).ok()?;
    let shared = directory.iter().zip(inside).take_while(|(one, other)| one == other).count();
    let up = directory.iter().skip(shared).map(|_| OsStr::new(".."));
    let relative = PathBuf::from_iter(up.chain(inside.iter().skip(shared)));
    Some(if relative.as_os_str().is_empty() { ".".into() } else { relative })
}

//! Decides who may read an output.
//!
//! Any output can quote any input: a page shows a history, and a trace shows whatever a server printed about its configuration. So
//! once this process has read a private file, only the user can read what it writes.

#[cfg(unix)]
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

static HAS_PRIVATE_INPUT: AtomicBool = AtomicBool::new(false);

/// Who may read a file or enter a folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Readers {
    /// Everyone whom the user's umask allows.
    Anyone,
    Owner,
}

impl Readers {
    /// The readers who are allowed to see every input that this process has read so far.
    pub fn of_inputs() -> Self {
        if HAS_PRIVATE_INPUT.load(Ordering::Relaxed) { Self::Owner } else { Self::Anyone }
    }

    /// Removes everyone else's permissions from a file or folder.
    pub fn restrict(self, path: &Path) -> io::Result<()> {
        #[cfg(unix)]
        if self == Self::Owner {
            use std::os::unix::fs::PermissionsExt;
            const GROUP_AND_OTHERS: u32 = 0o077;
            let mode = fs::metadata(path)?.permissions().mode();
            if mode & GROUP_AND_OTHERS != 0 {
                return fs::set_permissions(path, fs::Permissions::from_mode(mode & !GROUP_AND_OTHERS));
            }
        }
        // Only Unix uses the path.
        let _ = path;
        Ok(())
    }
}

/// Records that the outputs of this process may contain parts of this file.
pub fn note_input(path: &Path) {
    if Readers::of_inputs() == Readers::Anyone && private_part(path, Path::new(".")).is_some() {
        note_private_input();
    }
}

/// Records that the outputs of this process may contain something that other users must not read.
pub fn note_private_input() {
    HAS_PRIVATE_INPUT.store(true, Ordering::Relaxed);
}

/// Finds what keeps other users from reading a regular file: the outermost private folder that contains it, or else the
/// file itself. Returns `None` if anyone can read the file.
///
/// The user's home, the `project` folder and their parents don't count. They are often private, which says nothing about a
/// particular file in them.
#[allow(clippy::disallowed_methods, reason = "no run sees the home folder")]
pub fn private_part(file: &Path, project: &Path) -> Option<PathBuf> {
    const OTHERS_READ: u32 = 0o004;
    const OTHERS_ENTER: u32 = 0o001;
    let file = file.canonicalize().ok().filter(|file| file.is_file())?;
    let is_exempt = |folder: &Path| {
        let places = [Some(project.to_owned()), std::env::home_dir()].into_iter().flatten();
        places.filter_map(|place| place.canonicalize().ok()).any(|place| place.starts_with(folder))
    };
    let private_folders = file
        .ancestors()
        .skip(1)
        .filter(|folder| lacks_permission(folder, OTHERS_ENTER) && !is_exempt(folder));
    let outermost_folder = private_folders.last();
    let private_file = lacks_permission(&file, OTHERS_READ).then_some(file.as_path());
    outermost_folder.or(private_file).map(Path::to_owned)
}

#[cfg(unix)]
fn lacks_permission(path: &Path, permission: u32) -> bool {
    use std::os::unix::fs::MetadataExt;
    fs::metadata(path).is_ok_and(|metadata| metadata.mode() & permission == 0)
}

/// On Windows, a new file inherits the access rules of its folder.
#[cfg(not(unix))]
fn lacks_permission(_: &Path, _: u32) -> bool {
    false
}

//! Writes a file or a folder under a temporary name, and gives it its real name once it is complete.

use super::Readers;
use super::unfinished::temporary_folder;
use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::{Path, PathBuf};

/// Linux follows at most this many symbolic links in a row.
const LINKS_MAX: usize = 40;

/// Creates a file. Fails with [`ErrorKind::AlreadyExists`] if its name is taken.
pub fn create(path: &Path, content: &[u8]) -> io::Result<()> {
    with_draft(path, |draft| {
        write_draft(draft, |file| file.write_all(content))?;
        rename_to_new(draft, path)
    })
}

/// Creates a file, or replaces one that the caller knows to be expendable. If `path` is a symbolic link, the link stays and its target
/// is written. A replaced file keeps its permissions, unless they are too wide for the new content.
pub fn replace(path: &Path, content: &[u8]) -> io::Result<()> {
    let follow = |link: &PathBuf| Some(link.with_file_name("").join(link.read_link().ok()?));
    let links = std::iter::successors(Some(path.to_owned()), follow).take(LINKS_MAX);
    let path = links.last().expect("it begins with the path itself");
    with_draft(&path, |draft| {
        write_draft(draft, |file| file.write_all(content))?;
        if let Ok(old) = path.metadata() {
            fs::set_permissions(draft, old.permissions())?;
            Readers::of_inputs().restrict(draft)?;
        }
        fs::rename(draft, &path)
    })
}

/// Makes sure that a file has this content, and returns its path: `path` itself, or a [`numbered`] one if another file is in the way.
pub fn save_once(path: &Path, content: &[u8]) -> io::Result<PathBuf> {
    fs::create_dir_all(path.with_file_name(""))?;
    for path in numbered(path) {
        let has_content = || fs::read(&path).is_ok_and(|saved| saved == content);
        let created = if has_content() { Ok(()) } else { create(&path, content) };
        match created {
            // Another process may have just saved the same content.
            Err(error) if error.kind() == ErrorKind::AlreadyExists && has_content() => return Ok(path),
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            created => return created.map(|()| path),
        }
    }
    unreachable!("a folder does not hold endlessly many files")
}

/// Creates a folder whose files `fill` writes. Fails with [`ErrorKind::AlreadyExists`] if its name is taken.
pub fn create_folder(path: &Path, fill: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<()> {
    with_draft(path, |draft| {
        fs::create_dir(draft)?;
        fill(draft)?;
        Readers::of_inputs().restrict(draft)?;
        rename_unless_taken(draft, path)
    })
}

/// Yields candidate names without end: `NAME.EXTENSION`, then `NAME-2.EXTENSION`, and so on.
pub fn numbered(path: &Path) -> impl Iterator<Item = PathBuf> {
    let with_number = |number: u64| {
        let mut name = path.file_stem().unwrap_or_default().to_owned();
        name.push(format!("-{number}"));
        path.with_file_name(name).with_added_extension(path.extension().unwrap_or_default())
    };
    [path.to_owned()].into_iter().chain((2..).map(with_number))
}

/// Creates a file inside a [`temporary_folder`], and returns once it is durable.
pub fn write_draft(path: &Path, fill: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    let mut file = BufWriter::new(File::create(path)?);
    fill(&mut file)?;
    file.into_inner().map_err(io::IntoInnerError::into_error)?.sync_all()?;
    Readers::of_inputs().restrict(path)
}

/// Gives a file in a [`temporary_folder`] its real name. Fails with [`ErrorKind::AlreadyExists`] if that is taken.
pub fn rename_to_new(draft: &Path, path: &Path) -> io::Result<()> {
    // Unlike a rename, a link never replaces a file that another process has just created. Not every file system has links.
    fs::hard_link(draft, path).or_else(|_| rename_unless_taken(draft, path))
}

fn rename_unless_taken(draft: &Path, path: &Path) -> io::Result<()> {
    if path.symlink_metadata().is_ok() {
        return Err(ErrorKind::AlreadyExists.into());
    }
    fs::rename(draft, path)
}

/// Calls `write` with an unused path on the same file system as `path`. Whatever is still there afterwards is removed.
fn with_draft(path: &Path, write: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<()> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    write(&temporary_folder(parent)?.as_ref().join("draft"))
}

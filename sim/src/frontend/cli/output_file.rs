//! Writes the output files that options such as `--html` name. An existing file is only replaced if it is an unedited
//! output of the same kind, and never if it is one of the command's inputs.

use super::Error;
use seaworthy_search::files;
pub(super) use seaworthy_search::files::OutputKind;
use seaworthy_search::output::artifact::find_artifact;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Checks and writes the files of an [`OutputKind`].
pub(super) trait OutputFile {
    /// Refuses a path that must not or cannot be written. `inputs` are the arguments that the command reads.
    fn check(self, path: &Path, inputs: &[String]) -> Result<(), Error>;

    /// Writes the file. The path is checked again, because the command may have saved a failure there in the meantime.
    fn write(self, path: &Path, text: &str) -> Result<(), Error>;
}

impl OutputFile for OutputKind {
    fn check(self, path: &Path, inputs: &[String]) -> Result<(), Error> {
        let refusal = |why: &str| {
            Err(Error::Input(format!("{} {why}, and was not changed: name another file", path.display())))
        };
        let metadata = match path.metadata() {
            Ok(metadata) => metadata,
            Err(error) if error.kind() == ErrorKind::NotFound && path.with_file_name(".").is_dir() => {
                return can_create(path).map_err(|error| cannot_write(path, &error));
            }
            Err(error) => return Err(cannot_write(path, &error)),
        };
        if metadata.is_dir() {
            return Err(cannot_write(path, &ErrorKind::IsADirectory.into()));
        }
        // A terminal or a pipe has no content to lose.
        if !metadata.is_file() {
            return Ok(());
        }
        if inputs.iter().any(|input| is_read_by(path, input)) {
            return refusal("is an input of this command");
        }
        if path.canonicalize().is_ok_and(|path| find_artifact(&path).is_some()) {
            return refusal("belongs to a saved failure");
        }
        if self.may_replace(path).map_err(|error| cannot_write(path, &error))? {
            return path
                .canonicalize()
                .and_then(|path| can_create(&path))
                .map_err(|error| cannot_write(path, &error));
        }
        refusal(match self {
            Self::Page => "is not an unedited page from --html",
            Self::ShrunkScenario => "is not an unedited result of `shrink` or `harm`",
            Self::Lcov => "is not an unedited file from --lcov",
        })
    }

    fn write(self, path: &Path, text: &str) -> Result<(), Error> {
        let is_stdout = is_same_file(path, Path::new("/dev/stdout"));
        if !is_stdout {
            self.check(path, &[])?;
        }
        let written = if is_stdout || is_stream(path) {
            fs::write(path, text)
        } else {
            files::replace(path, self.stamped(text).as_bytes())
        };
        written.map_err(|error| cannot_write(path, &error))
    }
}

/// Whether the path leads to a terminal, a pipe or an open descriptor, none of which can be replaced by a new file.
pub(super) fn is_stream(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| !file.is_file())
        || path.parent().is_some_and(|parent| parent == "/dev" || parent == "/dev/fd")
}

/// Tests whether a new file can be created in the folder of `path`.
fn can_create(path: &Path) -> io::Result<()> {
    if path.to_string_lossy().ends_with(std::path::is_separator) {
        return Err(ErrorKind::IsADirectory.into());
    }
    tempfile::tempfile_in(path.with_file_name(".")).map(drop).map_err(|error| error.kind().into())
}

/// Fails if `path` exists. Commands that never replace a file call this before they do their work.
pub(super) fn check_new(path: &Path) -> Result<(), Error> {
    if path.symlink_metadata().is_ok() {
        return Err(cannot_create(path, &ErrorKind::AlreadyExists.into()));
    }
    Ok(())
}

pub(super) fn cannot_create(path: &Path, error: &io::Error) -> Error {
    Error::Input(match error.kind() {
        ErrorKind::AlreadyExists => format!("{} already exists, and was not changed", path.display()),
        _ => format!("cannot create {}: {error}", path.display()),
    })
}

pub(super) fn cannot_write(path: &Path, error: &io::Error) -> Error {
    Error::Input(format!("cannot write {}: {error}", path.display()))
}

/// Whether `argument` names this file, perhaps with `#inject=BUG` after it.
fn is_read_by(path: &Path, argument: &str) -> bool {
    let names = argument.match_indices('#').map(|(end, _)| &argument[..end]).chain([argument]);
    names
        .map(|name| if name == "-" { "/dev/stdin" } else { name })
        .any(|name| is_same_file(path, Path::new(name)))
}

/// Whether both paths lead to one file, also through links.
fn is_same_file(one: &Path, other: &Path) -> bool {
    #[cfg(unix)]
    let identity = |path: &Path| {
        use std::os::unix::fs::MetadataExt;
        path.metadata().ok().map(|file| (file.dev(), file.ino()))
    };
    #[cfg(not(unix))]
    let identity = |path: &Path| path.canonicalize().ok();
    identity(one).is_some_and(|one| Some(one) == identity(other))
}

//! The files that options name as outputs. One replaces only an older output of its kind, and never an input.

use super::Error;
use super::formats::sweep_page::is_sweep_page;
use crate::output::artifact::{find_artifact, is_same_file};
use crate::output::viewer::is_page;
use serde_json::Value;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// The most bytes that are read to tell the kind of a file.
const READ_MAX: u64 = 16 << 20;

/// The first line of a file of `--lcov`, which names its test.
pub(super) const LCOV_START: &str = "TN:seaworthy\n";

#[derive(Clone, Copy)]
pub(super) enum OutputKind {
    Page,
    ShrunkScenario,
    Lcov,
}

impl OutputKind {
    /// Refuses a path that must not or cannot be written. `inputs` are the arguments that the command reads.
    pub(super) fn check(self, path: &Path, inputs: &[String]) -> Result<(), Error> {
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
        let mut content = Vec::new();
        let file = File::options().read(true).write(true).open(path);
        file.and_then(|file| file.take(READ_MAX).read_to_end(&mut content))
            .map_err(|error| cannot_write(path, &error))?;
        match self {
            _ if content.is_empty() => Ok(()),
            Self::Page if !is_page(&content) && !is_sweep_page(&content) => {
                refusal("is not a page written by --html")
            }
            Self::ShrunkScenario if !is_shrunk_scenario(&content) => refusal("is no result of `shrink`"),
            Self::Lcov if !content.starts_with(LCOV_START.as_bytes()) => {
                refusal("is not a file written by --lcov")
            }
            Self::Page | Self::ShrunkScenario | Self::Lcov => Ok(()),
        }
    }

    /// Writes the file. It is checked again, because the command may have saved a failure there meanwhile.
    pub(super) fn write(self, path: &Path, text: &str) -> Result<(), Error> {
        if !is_same_file(path, Path::new("/dev/stdout")) {
            self.check(path, &[])?;
        }
        fs::write(path, text).map_err(|error| cannot_write(path, &error))
    }
}

/// Tries whether the folder of a file that does not exist takes a new one.
fn can_create(path: &Path) -> io::Result<()> {
    if path.to_string_lossy().ends_with(std::path::is_separator) {
        return Err(ErrorKind::IsADirectory.into());
    }
    tempfile::tempfile_in(path.with_file_name(".")).map(drop).map_err(|error| error.kind().into())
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

/// A shrunk scenario has one expectation: that of its violation, or one that it misses at its only seed.
fn is_shrunk_scenario(content: &[u8]) -> bool {
    let json: Value = serde_json::from_slice(content).unwrap_or_default();
    let has_one = |key: &str| json[key].as_array().is_some_and(|list| list.len() == 1);
    json["claim"].is_string()
        && has_one("expect")
        && (has_one("seeds") || !json["expect"][0]["that"]["violated"].is_null())
}

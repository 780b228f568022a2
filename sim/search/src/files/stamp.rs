//! Stamps an output with its own checksum, so that a later command can tell that Seaworthy wrote it and that nobody has edited it.

use super::whole::{numbered, replace};
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64;

/// The key that holds the stamp of a scenario. It is not a comment, because other tools must be able to read the file as JSON.
pub const CHECKSUM_KEY: &str = "$checksum";

/// No output is larger than this.
const BYTES_MAX: u64 = 1 << 30;

/// An output that replaces an older one of the same kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutputKind {
    Page,
    ShrunkScenario,
    Lcov,
}

impl OutputKind {
    /// Returns `text` with its checksum inserted, ready to be written to a file.
    pub fn stamped(self, text: &str) -> String {
        let (before, after) = text.split_at(self.position(text.len()));
        [before, &self.stamp(xxh3_64(text.as_bytes())), after].concat()
    }

    /// Whether writing to `path` would lose nothing: the file is missing, empty, or an unedited output of this kind.
    pub fn may_replace(self, path: &Path) -> io::Result<bool> {
        let mut content = Vec::new();
        // Opening it for writing respects a file that the user has made read-only.
        match File::options().read(true).write(true).open(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(true),
            file => file?.take(BYTES_MAX).read_to_end(&mut content)?,
        };
        Ok(content.is_empty() || self.is_intact(content))
    }

    /// Saves `text` at `path`, or under a numbered name if the user has edited the file there. Returns the path that it has used.
    pub fn save(self, path: &Path, text: &str) -> io::Result<PathBuf> {
        let is_free = |path: &PathBuf| !path.exists() || self.may_replace(path).unwrap_or(false);
        let path = numbered(path).find(is_free).expect("the names do not end");
        replace(&path, self.stamped(text).as_bytes())?;
        Ok(path)
    }

    /// Whether `content` carries a stamp that matches the rest of it.
    fn is_intact(self, mut content: Vec<u8>) -> bool {
        let length = self.stamp(0).len();
        let Some(text_length) = content.len().checked_sub(length) else { return false };
        let start = self.position(text_length);
        let stamp = Vec::from_iter(content.drain(start..start + length));
        stamp == self.stamp(xxh3_64(&content)).as_bytes()
    }

    /// Formats a checksum in the syntax of this kind of file. All stamps of one kind have the same length.
    fn stamp(self, checksum: u64) -> String {
        match self {
            Self::Page => format!("<!-- seaworthy checksum {checksum:016x} -->\n"),
            Self::ShrunkScenario => format!("\n  \"{CHECKSUM_KEY}\": \"{checksum:016x}\","),
            // Older readers of this format don't know comments, but they accept a test without any records.
            Self::Lcov => format!("TN:seaworthy_checksum_{checksum:016x}\n"),
        }
    }

    /// Where the stamp goes in a text of this length.
    fn position(self, length: usize) -> usize {
        match self {
            // After the opening brace.
            Self::ShrunkScenario => length.min(1),
            Self::Page | Self::Lcov => length,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_edit_of_an_output_breaks_its_stamp() {
        let kinds = [OutputKind::Page, OutputKind::ShrunkScenario, OutputKind::Lcov];
        for kind in kinds {
            let content = kind.stamped("{\n  \"name\": \"a\"\n}\n").into_bytes();
            for reader in kinds {
                assert_eq!(reader.is_intact(content.clone()), reader == kind);
            }
            for position in 0..content.len() {
                let (before, after) = content.split_at(position);
                for edited in
                    [before.to_vec(), [before, b"~", after].concat(), [before, b"~", &after[1..]].concat()]
                {
                    assert!(!kind.is_intact(edited), "{kind:?} at {position}");
                }
            }
        }
    }
}

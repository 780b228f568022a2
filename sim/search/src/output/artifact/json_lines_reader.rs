//! Reads a file of JSON lines as a stream. Limits protect against damaged and malicious files.

use super::{ArtifactError, at};
use serde::de::DeserializeOwned;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::marker::PhantomData;
use std::path::{Path, PathBuf};

/// Size limit of a file after decompression, in bytes.
pub(super) const TEXT_MAX: u64 = 1 << 30;

/// Size limit of a line, in bytes.
const LINE_MAX: u64 = 1 << 20;

/// An iterator over the records in a JSON Lines file. It stops after the first error.
pub struct JsonLines<T> {
    path: PathBuf,
    reader: Box<dyn BufRead>,
    /// The number of lines read so far.
    line: u64,
    bytes_left: u64,
    has_ended: bool,
    record: PhantomData<fn() -> T>,
}

impl<T: DeserializeOwned> JsonLines<T> {
    /// Opens a plain file.
    pub fn plain(path: &Path) -> Result<Self, ArtifactError> {
        let file = File::open(path).map_err(at(path))?;
        Ok(Self::new(path, Box::new(BufReader::new(file))))
    }

    /// Opens a file that is compressed with zstd.
    pub fn compressed(path: &Path) -> Result<Self, ArtifactError> {
        let file = File::open(path).map_err(at(path))?;
        let decoder = super::platform::decompress(file).map_err(at(path))?;
        Ok(Self::new(path, Box::new(BufReader::new(decoder))))
    }

    /// Reads `bytes` as if they were a plain file.
    pub fn of_bytes(bytes: Vec<u8>) -> Self {
        Self::new(Path::new("bytes"), Box::new(std::io::Cursor::new(bytes)))
    }

    fn new(path: &Path, reader: Box<dyn BufRead>) -> Self {
        Self {
            path: path.to_owned(),
            reader,
            line: 0,
            bytes_left: TEXT_MAX,
            has_ended: false,
            record: PhantomData,
        }
    }

    fn read(&mut self) -> Result<Option<T>, ArtifactError> {
        let mut bytes = Vec::new();
        let limit = LINE_MAX.min(self.bytes_left);
        let bytes_read =
            (&mut self.reader).take(limit).read_until(b'\n', &mut bytes).map_err(at(&self.path))?;
        let is_end_of_file = bytes_read == 0 && limit > 0;
        if is_end_of_file {
            return Ok(None);
        }
        self.line += 1;
        self.bytes_left -= bytes_read as u64;
        if bytes.last() != Some(&b'\n') {
            return Err(if bytes_read as u64 != limit {
                self.malformed("the file ends in the middle of a line".to_owned())
            } else if self.bytes_left == 0 {
                ArtifactError::TooBig { path: self.path.clone(), limit: TEXT_MAX }
            } else {
                self.malformed(format!("the line is longer than {LINE_MAX} bytes"))
            });
        }
        serde_json::from_slice(&bytes).map(Some).map_err(|error| self.malformed(error.to_string()))
    }

    /// Builds an error about the line that was read last.
    pub(super) fn malformed(&self, reason: String) -> ArtifactError {
        ArtifactError::Malformed { path: self.path.clone(), line: self.line, reason }
    }
}

impl<T: DeserializeOwned> Iterator for JsonLines<T> {
    type Item = Result<T, ArtifactError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return None;
        }
        let next = self.read().transpose();
        self.has_ended = !matches!(next, Some(Ok(_)));
        next
    }
}

//! Reads the files of a saved container image, from a folder or a tar file, and the entries of its layers. The archive
//! is untrusted, so every size is limited.

use super::{BYTES_MAX, ENTRIES_MAX, ImageError, Result};
use sha2::{Digest, Sha256};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::path::{Component, Path, PathBuf};

/// The most bytes of a manifest or a configuration, and of the headers of one entry. All are read into memory.
const METADATA_MAX: u64 = 8 << 20;

// The first bytes of compressed files.
const GZIP: &[u8] = b"\x1f\x8b";
const ZSTD: &[u8] = b"\x28\xb5\x2f\xfd";

pub(super) enum Archive {
    Folder(PathBuf),
    /// A file without compression, and its members.
    Tar(File, BTreeMap<PathBuf, Extent>),
}

/// Where the bytes of a member are in a tar file.
#[derive(Clone, Copy)]
pub(super) struct Extent {
    position: u64,
    size: u64,
}

pub(super) type LayerEntry<'a, 'b> = tar::Entry<'a, &'b mut dyn Read>;

impl Archive {
    /// Opens a folder or a tar file. A compressed file is decompressed into `cache`, where it takes space until it is
    /// dropped.
    pub(super) fn open(path: &Path, cache: &Path) -> Result<Self> {
        if path.is_dir() {
            return Ok(Self::Folder(path.to_owned()));
        }
        let mut file = File::open(path).map_err(ImageError::Unreadable)?;
        let mut start = Vec::new();
        (&file).take(ZSTD.len() as u64).read_to_end(&mut start)?;
        file.rewind()?;
        if start.starts_with(GZIP) || start == ZSTD {
            file = without_compression(file, cache)?;
        }
        let members = members_of(&file)?;
        Ok(Self::Tar(file, members))
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.member(name).is_ok()
    }

    fn member(&self, name: &str) -> Result<io::Take<File>> {
        let path = normal(name.as_ref());
        let missing = || ImageError::Damaged(format!("{name} is missing"));
        match self {
            Self::Folder(folder) => {
                let path = Some(folder.join(path)).filter(|path| path.is_file()).ok_or_else(missing)?;
                Ok(File::open(path).map_err(ImageError::Unreadable)?.take(u64::MAX))
            }
            Self::Tar(file, members) => {
                let mut file = file.try_clone()?;
                let Extent { position, size } = *members.get(&path).ok_or_else(missing)?;
                file.seek(SeekFrom::Start(position))?;
                Ok(file.take(size))
            }
        }
    }

    /// Parses a member as JSON, and also returns its SHA-256. If the member is named after a checksum, that must match.
    pub(super) fn json<T: serde::de::DeserializeOwned>(&self, name: &str) -> Result<(T, String)> {
        let mut bytes = Vec::new();
        let left = Cell::new(METADATA_MAX);
        let mut reader = Metered::new(self.member(name)?, &left);
        reader.read_to_end(&mut bytes)?;
        let digest = const_hex::encode(reader.hash.finalize());
        if Path::new(name).file_stem().is_some_and(|stem| stem.len() == digest.len() && *stem != *digest) {
            return Err(ImageError::Damaged(format!("{name} has the wrong checksum")));
        }
        let value = serde_json::from_slice(&bytes)
            .map_err(|error| ImageError::Damaged(format!("{name}: {error}")))?;
        Ok((value, digest))
    }

    /// Passes each entry of a layer to `take`, and checks the `digest` of the decompressed layer.
    pub(super) fn read_layer(
        &self,
        name: &str,
        digest: &str,
        take: &mut dyn FnMut(&mut LayerEntry<'_, '_>) -> Result<()>,
    ) -> Result<()> {
        let left = Cell::new(METADATA_MAX);
        let mut reader = Metered::new(decoder(self.member(name)?)?, &left);
        // Append zeros, because some tools do not pad the last entry of a layer.
        let read = read_entries(&mut (&mut reader).chain(&[0_u8; 1024][..]), &left, take);
        let problem = match read {
            Ok(()) if format!("sha256:{}", const_hex::encode(reader.hash.finalize())) == digest => {
                return Ok(());
            }
            Ok(()) => "its checksum is wrong".to_owned(),
            Err(ImageError::Damaged(text)) => text,
            Err(other) => return Err(other),
        };
        Err(ImageError::Damaged(format!("the layer {name}: {problem}")))
    }
}

/// Reads a tar file to its end.
fn read_entries(
    reader: &mut dyn Read,
    left: &Cell<u64>,
    take: &mut dyn FnMut(&mut LayerEntry<'_, '_>) -> Result<()>,
) -> Result<()> {
    let mut archive = tar::Archive::new(reader);
    let mut bytes = 0_u64;
    for (count, entry) in archive.entries()?.enumerate() {
        let mut entry = entry?;
        bytes = bytes.saturating_add(entry.size());
        if BYTES_MAX < bytes || ENTRIES_MAX <= count {
            return Err(ImageError::TooLarge);
        }
        left.set(entry.size() + METADATA_MAX);
        take(&mut entry)?;
    }
    io::copy(archive.into_inner(), &mut io::sink())?;
    Ok(())
}

/// Decompresses an archive into a temporary file. The entries are read along the way, so that an oversized one is
/// refused before it is written.
fn without_compression(file: File, cache: &Path) -> Result<File> {
    let mut plain = tempfile::tempfile_in(cache).map_err(ImageError::Cache)?;
    let left = Cell::new(METADATA_MAX);
    let mut reader = Metered { copy: Some(&plain), ..Metered::new(decoder(file)?, &left) };
    read_entries(&mut reader, &left, &mut |_| Ok(()))?;
    plain.rewind()?;
    Ok(plain)
}

/// Finds the position and the size of each member of a tar file. A link gets those of its target.
fn members_of(file: &File) -> Result<BTreeMap<PathBuf, Extent>> {
    let length = file.metadata()?.len();
    let left = Cell::new(METADATA_MAX);
    let mut members = BTreeMap::new();
    let mut links = Vec::new();
    for (count, entry) in tar::Archive::new(Metered::new(file, &left)).entries_with_seek()?.enumerate() {
        let entry = entry
            .map_err(|_| ImageError::Damaged("it is not a complete tar file (plain, gzip or zstd)".into()))?;
        let path = normal(&entry.path()?);
        let position = entry.raw_file_position();
        left.set(METADATA_MAX);
        if BYTES_MAX < length.max(entry.size()) || ENTRIES_MAX <= count {
            return Err(ImageError::TooLarge);
        } else if length < position + entry.size() {
            return Err(ImageError::Damaged(format!("it ends in the middle of {}", path.display())));
        }
        // Docker stores a layer once, even if several images have it.
        match entry.link_name()? {
            Some(target) if entry.header().entry_type().is_symlink() => {
                links.push((normal(&path.with_file_name(&*target)), path));
            }
            Some(target) => links.push((normal(&target), path)),
            None => {
                members.insert(path, Extent { position, size: entry.size() });
            }
        }
    }
    for (target, path) in links {
        if let Some(&extent) = members.get(&target) {
            members.insert(path, extent);
        }
    }
    Ok(members)
}

/// A relative path without `.` and `..`.
fn normal(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => normal.push(name),
            Component::ParentDir => {
                normal.pop();
            }
            _ => {}
        }
    }
    normal
}

fn decoder(bytes: impl Read + 'static) -> io::Result<Box<dyn Read>> {
    let mut bytes = BufReader::with_capacity(1 << 16, bytes);
    let start = bytes.fill_buf()?;
    if start.starts_with(GZIP) {
        Ok(Box::new(flate2::bufread::MultiGzDecoder::new(bytes)))
    } else if start.starts_with(ZSTD) {
        Ok(Box::new(zstd::Decoder::with_buffer(bytes)?))
    } else {
        Ok(Box::new(bytes))
    }
}

/// A reader that fails once it has read more bytes than are `left`. It writes what it reads to `copy` if there is one,
/// and otherwise hashes it.
struct Metered<'a, R> {
    bytes: R,
    left: &'a Cell<u64>,
    hash: Sha256,
    copy: Option<&'a File>,
}

impl<'a, R> Metered<'a, R> {
    fn new(bytes: R, left: &'a Cell<u64>) -> Self {
        Self { bytes, left, hash: Sha256::new(), copy: None }
    }
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.bytes.read(buffer)?;
        let excess = || {
            io::Error::other(format!(
                "a manifest, a header or padding is larger than {} MiB",
                METADATA_MAX >> 20
            ))
        };
        self.left.set(self.left.get().checked_sub(count as u64).ok_or_else(excess)?);
        match &mut self.copy {
            Some(copy) => copy
                .write_all(&buffer[..count])
                .map_err(|error| io::Error::other(ImageError::Cache(error)))?,
            None => self.hash.update(&buffer[..count]),
        }
        Ok(count)
    }
}

impl<R: Seek> Seek for Metered<'_, R> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.bytes.seek(position)
    }
}

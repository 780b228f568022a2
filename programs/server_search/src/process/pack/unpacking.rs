//! Unpacks a pack into a temporary folder. Nothing in the file is trusted: each entry must be the regular file that comes next.

use super::{
    BYTES_MAX, Checks, EXTENSION, FORMAT, INDEX, INDEX_BYTES_MAX, Index, LIMITS, PackedSystem, SAVED,
};
use crate::process::system_file::PackedFile;
use seaworthy_log_parsers::printable;
use seaworthy_wire::inputs::Entry;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;
use tempfile::TempDir;

/// The most padding that may follow the last entry. A tar archive ends with zeros.
const PADDING_MAX: u64 = 64 << 10;

#[derive(Debug)]
pub struct Unpacked {
    /// The unpacked failure, with its inputs next to its usual files.
    pub folder: TempDir,
    pub system: PackedFile,
    pub old_system: Option<PackedFile>,
    pub checks: Checks,
}

/// Whether a file has the name or the beginning of a pack.
pub fn is_pack(path: &Path) -> bool {
    let mut name = [0; INDEX.len()];
    let mut read_name = || zstd::Decoder::new(File::open(path)?)?.read_exact(&mut name);
    if !path.is_file() {
        return false;
    }
    let has_extension = path.extension().is_some_and(|extension| extension == EXTENSION);
    // A tar archive begins with the name of its first entry.
    has_extension || (read_name().is_ok() && name == INDEX.as_bytes())
}

impl Unpacked {
    pub fn open(path: &Path) -> Result<Self, String> {
        seaworthy_search::files::note_input(path);
        Self::read(path).map_err(|error| {
            let reason = printable(&error.to_string(), 300);
            match error.kind() {
                io::ErrorKind::Other | io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => {
                    format!("{} is damaged or is not a pack: {reason}", path.display())
                }
                _ => format!("cannot unpack {}: {reason}", path.display()),
            }
        })
    }

    fn read(path: &Path) -> io::Result<Self> {
        let mut archive = tar::Archive::new(zstd::Decoder::new(File::open(path)?)?);
        let mut entries = archive.entries()?.raw(true);
        let mut next = |name: &str, bytes_max: u64| match entries.next().transpose()? {
            Some(entry) if bytes_max < entry.size() => Err(too_large()),
            Some(entry)
                if entry.header().entry_type().is_file() && *entry.path_bytes() == *name.as_bytes() =>
            {
                Ok(entry)
            }
            _ => Err(io::Error::other(format!("its next entry is not the file {name}"))),
        };
        let index = Index::read(&io::read_to_string(next(INDEX, INDEX_BYTES_MAX)?)?)?;
        let mut builder = tempfile::Builder::new();
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let folder = builder.prefix("seaworthy-pack-").tempdir()?;
        let mut bytes_left = BYTES_MAX;
        let inputs = index.sizes.iter().enumerate().map(|(number, size)| (number.to_string(), Some(*size)));
        for (name, size) in SAVED.map(|name| (name.to_owned(), None)).into_iter().chain(inputs) {
            let mut entry = next(&name, bytes_left)?;
            bytes_left -= entry.size();
            if size.is_some_and(|size| size != entry.size())
                || io::copy(&mut entry, &mut File::create_new(folder.path().join(&name))?)? != entry.size()
            {
                return Err(io::Error::other(format!("its file {name} has the wrong size")));
            }
        }
        // Reading to the end also makes the decoder verify its checksum.
        if entries.next().transpose()?.is_some()
            || io::copy(&mut archive.into_inner().take(PADDING_MAX), &mut io::sink())? == PADDING_MAX
        {
            return Err(io::Error::other("it contains more entries than its index lists"));
        }
        let for_hosts = |system: PackedSystem, name: &str| {
            let inputs = std::path::absolute(folder.path().join(name))?;
            fs::write(&inputs, serde_json::to_vec(&system.inputs)?)?;
            io::Result::Ok(PackedFile {
                text: system.text,
                pack: path.to_string_lossy().into_owned(),
                path: system.path,
                inputs,
                secrets: system.secrets,
            })
        };
        let system = for_hosts(index.system, "new.json")?;
        let old_system = index.old_system.map(|old| for_hosts(old, "old.json")).transpose()?;
        Ok(Self { folder, system, old_system, checks: index.checks })
    }
}

impl Index {
    /// Parses the index, and checks its format, its limits and its sizes.
    fn read(json: &str) -> io::Result<Self> {
        #[derive(serde::Deserialize)]
        struct Format {
            format: u64,
        }
        if FORMAT < serde_json::from_str::<Format>(json)?.format {
            return Err(io::Error::new(
                io::ErrorKind::Unsupported,
                "its format needs a newer version of Seaworthy",
            ));
        }
        let index: Self = serde_json::from_str(json)?;
        if !index.is_within_limits() {
            return Err(too_large());
        }
        for PackedSystem { inputs, .. } in index.systems() {
            for (path, number) in &inputs.contents {
                let Some(number) = number else { continue };
                let has_listed_size = match inputs.entries.get(path) {
                    Some(Entry::File { size, .. }) => index.sizes.get(*number) == Some(size),
                    _ => false,
                };
                if !has_listed_size {
                    return Err(io::Error::other(format!("its index contradicts itself about {path}")));
                }
            }
        }
        Ok(index)
    }
}

fn too_large() -> io::Error {
    io::Error::new(io::ErrorKind::FileTooLarge, LIMITS)
}

//! Unpacks saved container images into a cache, once per image. `docs/compose.md#images` is the guide.
#![allow(clippy::disallowed_methods, reason = "the environment names the cache; no run sees it")]

mod archive;
mod manifests;
mod tree;

use archive::Archive;
use manifests::Manifest;
use seaworthy_wire::images::Image;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use tree::Tree;

/// The cache's path below the user's cache folder. The number is the version of its format.
const CACHE: &str = "seaworthy/images-1";

/// The most bytes of a decompressed archive, and of all layers of one image.
const BYTES_MAX: u64 = 32 << 30;
/// The most entries of an archive, and of all layers of one image.
const ENTRIES_MAX: usize = 2_000_000;

/// Why an image can't be used. Each message is printed after the path of the archive.
#[derive(Debug, thiserror::Error)]
pub(super) enum ImageError {
    #[error("is not a saved image: it contains neither manifest.json nor index.json")]
    NoImage,
    #[error("is damaged or is not a saved image: {0}")]
    Damaged(String),
    #[error("is too large: the limits are {} GiB and {ENTRIES_MAX} files", BYTES_MAX >> 30)]
    TooLarge,
    #[error(
        "contains paths that are nested too deeply: they imply far more folders than its layers have entries"
    )]
    TooDeep,
    /// This error and the next one contain the names of the archive's images.
    #[error("contains several images: {0}")]
    Ambiguous(String),
    #[error("contains no image with this name; it contains: {0}")]
    UnknownName(String),
    #[error("contains this image only for {0}")]
    Platform(String),
    #[error("cannot be read: {0}")]
    Unreadable(io::Error),
    #[error("cannot be unpacked into the cache: {0}")]
    Cache(io::Error),
}

type Result<T> = std::result::Result<T, ImageError>;

impl ImageError {
    pub(super) fn remedy(&self) -> &'static str {
        match self {
            Self::NoImage | Self::Damaged(_) => {
                "save it again, for example with `docker save -o images.tar NAME`"
            }
            Self::TooLarge | Self::TooDeep => "leave out what the test does not need",
            Self::Ambiguous(_) | Self::UnknownName(_) => "set `image` to one of them",
            Self::Platform(_) if cfg!(all(target_os = "linux", target_arch = "x86_64")) => {
                "pull or build the image on an x86-64 machine, and save it again"
            }
            Self::Platform(_) => {
                "servers need Linux on x86-64, without an emulator: pull or build the image on such a machine, and test it there"
            }
            Self::Unreadable(_) => "check its permissions",
            Self::Cache(_) => {
                "set XDG_CACHE_HOME to the absolute path of a writable folder with enough space"
            }
        }
    }
}

impl From<io::Error> for ImageError {
    fn from(error: io::Error) -> Self {
        error.downcast().unwrap_or_else(|error| Self::Damaged(error.to_string()))
    }
}

/// Opens each archive once, however many roles name it.
#[derive(Default)]
pub(super) struct Images {
    archives: BTreeMap<PathBuf, Archive>,
}

impl Images {
    /// Returns the image with this `name` at `path`, unpacking it if necessary. Returns `None` if the path is a plain
    /// folder.
    pub(super) fn unpacked(&mut self, path: &Path, name: Option<&str>) -> Result<Option<Image>> {
        let Some(index) = manifests::index_of(path) else { return Ok(None) };
        let cache = cache().map_err(ImageError::Cache)?;
        let record = cache.join(record_name(&index, name).map_err(ImageError::Unreadable)?);
        if let Some(image) = recorded(&record) {
            return Ok(Some(image));
        }
        let lock = File::create(cache.join("lock")).map_err(ImageError::Cache)?;
        lock.lock().map_err(ImageError::Cache)?;
        // Another process may have unpacked the image while this one waited for the lock.
        if let Some(image) = recorded(&record) {
            return Ok(Some(image));
        }
        if !self.archives.contains_key(path) {
            self.archives.insert(path.to_owned(), Archive::open(path, &cache)?);
        }
        let archive = &self.archives[path];
        let image = unpack(archive, manifests::select(archive, name)?, &cache)?;
        let text = serde_json::to_vec(&image).map_err(io::Error::from);
        text.and_then(|text| fs::write(record, text)).map_err(ImageError::Cache)?;
        Ok(Some(image))
    }
}

/// Creates the cache folder if necessary. Only the user can enter it, because an image may hold secrets.
fn cache() -> io::Result<PathBuf> {
    let folder_in =
        |variable| std::env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    let top = folder_in("XDG_CACHE_HOME").or_else(|| Some(folder_in("HOME")?.join(".cache")));
    let cache = top.ok_or_else(|| io::Error::other("HOME is not set"))?.join(CACHE);
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(&cache).map(|()| cache)
}

/// The name of the record that remembers which image an archive holds under `name`. It depends on the archive's
/// metadata, so an unchanged archive is not read again.
fn record_name(index: &Path, name: Option<&str>) -> io::Result<String> {
    let real = index.metadata()?;
    #[cfg(unix)]
    let change = {
        use std::os::unix::fs::MetadataExt;
        (real.ino(), real.ctime(), real.ctime_nsec())
    };
    #[cfg(not(unix))]
    let change = real.modified()?;
    // Another version may keep other fields of the configuration.
    let state = format!("{:?}", (env!("CARGO_PKG_VERSION"), index, name, real.len(), change));
    Ok(format!("{:032x}.json", xxhash_rust::xxh3::xxh3_128(state.as_bytes())))
}

fn recorded(record: &Path) -> Option<Image> {
    let image: Image = serde_json::from_slice(&fs::read(record).ok()?).ok()?;
    image.folder.is_dir().then_some(image)
}

/// Unpacks an image into its folder, which appears atomically. If the folder already exists, the archive is only
/// verified. The caller must hold the lock.
fn unpack(archive: &Archive, manifest: Manifest, cache: &Path) -> Result<Image> {
    let folder = cache.join(&manifest.id);
    let partial = cache.join("partial");
    let is_new = !folder.is_dir();
    let write = || -> Result<_> {
        let mut tree = Tree::new(is_new.then_some(partial.as_path()));
        for (name, digest) in &manifest.layers {
            archive.read_layer(name, digest, &mut |entry| tree.add(entry))?;
            tree.end_layer();
        }
        let top = tree.finish().map_err(ImageError::Cache)?;
        if is_new {
            fs::rename(&partial, &folder).map_err(ImageError::Cache)?;
        }
        Ok(top)
    };
    // A process that was killed may have left a partial folder behind.
    let _ = fs::remove_dir_all(&partial);
    let top = fs::create_dir(&partial).map_err(ImageError::Cache).and_then(|()| write());
    let _ = fs::remove_dir_all(&partial);
    Ok(Image { top: top?, folder, config: manifest.config })
}

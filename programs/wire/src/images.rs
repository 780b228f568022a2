//! The format in which the simulator unpacks a container image for its hosts. It is a single flat folder, with one file
//! for the contents of each regular file, and one for each directory's [`Listing`].
//!
//! The image's paths, links, owners and modes are never applied to the real file system, so unpacking needs no
//! privileges and can't escape the folder.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// An unpacked image, with the defaults that it has for its containers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Image {
    /// The absolute path of the flat folder.
    pub folder: PathBuf,
    /// The image's root directory.
    pub top: ImageFile,
    /// The field `config` of its configuration.
    pub config: Config,
}

/// An image's configuration, as the OCI Image Format Specification defines it. An empty field counts as missing.
#[allow(missing_docs)]
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Config {
    pub entrypoint: Option<Vec<String>>,
    pub cmd: Option<Vec<String>>,
    pub env: Option<Vec<String>>,
    pub user: Option<String>,
    pub working_dir: Option<String>,
    pub stop_signal: Option<String>,
    pub healthcheck: Option<Healthcheck>,
    pub volumes: Option<BTreeMap<String, serde_json::Value>>,
}

/// Docker's addition to a [`Config`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Healthcheck {
    /// The check's command, which starts with `CMD`, `CMD-SHELL` or `NONE`.
    pub test: Option<Vec<String>>,
    /// The check's timeout in nanoseconds, or 0 for the default.
    pub timeout: Option<i64>,
}

/// The entries of a directory. Each name is in the form of [`text_of`].
pub type Listing = BTreeMap<String, ImageFile>;

/// A file of any kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImageFile {
    /// The file's type and permissions, as in `st_mode`.
    pub mode: u32,
    /// The file's user and group.
    pub owner: [u32; 2],
    /// When the file was modified, in seconds since 1970.
    pub time: u32,
    /// The size of a regular file, in bytes.
    pub size: u64,
    /// The number of hard links to the file.
    pub links: u64,
    /// The name of the file in the flat folder that holds its contents or its listing. For a symbolic link, this is the
    /// target, encoded with [`text_of`].
    pub content: String,
}

/// Encodes a name as one character per byte, because names need not be UTF-8.
pub fn text_of(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

/// The inverse of [`text_of`].
pub fn bytes_of(text: &str) -> Vec<u8> {
    text.chars().map(|character| character as u8).collect()
}

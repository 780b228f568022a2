//! The sources of the SDKs, which are embedded in the program so that their users don't need a package registry.

use std::path::Path;
use std::{fs, io};

/// The path below `sdk/LANGUAGE` and the text of each file.
pub(super) type SdkFiles = &'static [(&'static str, &'static str)];

macro_rules! listed_in {
    ($list:literal) => {
        include!(concat!(env!("OUT_DIR"), "/", $list, ".rs"))
    };
}

/// The text of a file outside this crate, by its path in the repository. It needs a link in `included/`; `build.rs` says why.
macro_rules! included {
    ($path:literal) => {
        include_str!(concat!(env!("SEAWORTHY_INCLUDED"), "/", $path))
    };
}
pub(super) use included;

pub(super) static PYTHON: SdkFiles = listed_in!("python-files");
pub(super) static TYPESCRIPT: SdkFiles = listed_in!("typescript-files");
pub(super) static JAVA: SdkFiles = listed_in!("java-files");
pub(super) static GO: SdkFiles = listed_in!("go-files");
/// What `seaworthy go` needs besides [`GO`].
#[cfg(unix)]
pub(super) static GO_TOOL: SdkFiles = listed_in!("go-tool-files");

pub(super) const SYSTEM_SCHEMA: &str = included!("programs/linux/system.schema.json");

/// The starter with a system file.
pub(super) static PROGRAM_STARTER: SdkFiles = &[
    ("seaworthy.toml", included!("programs/linux/starter/seaworthy.toml")),
    ("server.py", included!("programs/linux/starter/server.py")),
    ("client.py", included!("programs/linux/starter/client.py")),
    ("system.schema.json", SYSTEM_SCHEMA),
    (".gitignore", "/seaworthy.out\n"),
];

/// Writes each text to its path below `folder`.
pub(super) fn write<S: AsRef<str>>(folder: &Path, files: &[(S, S)]) -> io::Result<()> {
    for (path, text) in files {
        let path = folder.join(path.as_ref());
        fs::create_dir_all(path.parent().unwrap_or(folder))?;
        fs::write(&path, text.as_ref())?;
    }
    Ok(())
}

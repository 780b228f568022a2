//! `seaworthy go`: builds the tool in `sdk/go/cmd/seaworthy-go` once, and hands over to it.

use super::sdk_files::{self, GO, GO_TOOL};
use crate::frontend::cli::{Error, Exit};
use seaworthy_engine::base::text::program::program;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};
use xxhash_rust::xxh3::Xxh3;

const TOOL: &str = "seaworthy-go";

/// Replaces this process with the Go tool. It only returns if that fails.
pub(crate) fn go() -> Result<Exit, Error> {
    let mut arguments = env::args_os().skip(1);
    if arguments.next() != Some(OsString::from("go")) {
        return Err(Error::Input(
            "`go` must be the first argument; put other options after its folder".to_owned(),
        ));
    }
    let sdk = cached_sdk()?;
    if !sdk.join(TOOL).exists() {
        install(&sdk)?;
    }
    let error = Command::new(sdk.join(TOOL))
        .args(arguments)
        .env("SEAWORTHY", env::current_exe()?)
        .env("SEAWORTHY_COMMAND", program())
        .env("SEAWORTHY_GO_SDK", &sdk)
        .exec();
    Err(Error::Input(format!("cannot start {}: {error}", sdk.join(TOOL).display())))
}

/// The cache folder for the Go sources that are embedded in this program. Its name includes their hash.
fn cached_sdk() -> Result<PathBuf, Error> {
    let folder_in = |variable| env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    let cache = folder_in("XDG_CACHE_HOME")
        .or_else(|| Some(folder_in("HOME")?.join(".cache")))
        .ok_or_else(|| Error::Input("`go` needs a cache: set HOME or XDG_CACHE_HOME".to_owned()))?;
    let mut hash = Xxh3::new();
    for (path, text) in GO.iter().chain(GO_TOOL) {
        hash.update(path.as_bytes());
        hash.update(text.as_bytes());
    }
    Ok(cache.join(format!("seaworthy/go-sdk-{:016x}", hash.digest())))
}

/// Builds the tool in a temporary folder and then renames it, because other processes may be installing it too.
fn install(sdk: &Path) -> Result<(), Error> {
    let cannot_write = |error| Error::Input(format!("cannot write the cache {}: {error}", sdk.display()));
    let cache = sdk.parent().expect("it is in the cache");
    let draft = fs::create_dir_all(cache).and_then(|()| tempfile::tempdir_in(cache)).map_err(cannot_write)?;
    sdk_files::write(draft.path(), &[GO, GO_TOOL].concat()).map_err(cannot_write)?;
    let built = Command::new("go")
        .args(["build", "-o", TOOL, &format!("./cmd/{TOOL}")])
        .envs([
            ("GOWORK", "off"),
            ("GOFLAGS", "-buildvcs=false"),
            ("GO111MODULE", "on"),
            ("GOOS", ""),
            ("GOARCH", ""),
        ])
        .current_dir(&draft)
        .output()
        .map_err(|error| Error::Input(format!("cannot run `go`: {error}; install Go 1.27")))?;
    if !built.status.success() {
        let printed = String::from_utf8_lossy(&built.stderr);
        return Err(Error::Input(format!("this needs Go 1.27; `go build` failed:\n{}", printed.trim_end())));
    }
    match fs::rename(&draft, sdk) {
        Err(error) if !sdk.join(TOOL).exists() => Err(cannot_write(error)),
        _ => Ok(()),
    }
}

//! What a test does if the machine lacks something that it needs. The original is `tests/skip.rs`. Published packages
//! contain a copy, which `INSTA_UPDATE=always cargo test --test source_rules copies` updates.

#![allow(dead_code, reason = "each test program uses a part of this module")]

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

/// The variable that names a folder in place of `shared/data/histories`.
const HISTORIES: &str = "SEAWORTHY_PUBLIC_HISTORIES";

/// Says that the calling test is skipped, in whole or in part, for lack of root or a tool.
///
/// # Panics
/// If the environment variable `FAIL_ON_SKIP` is set, as in `.ci/run`.
#[track_caller]
pub(crate) fn needs(what: &str) {
    assert!(std::env::var_os("FAIL_ON_SKIP").is_none(), "FAIL_ON_SKIP is set, and this test needs {what}");
    announce(what);
}

/// A folder of test data from other projects, in `shared/data` beside the checkout. Without `shared/data`, says that the
/// calling test is skipped, and returns `None`.
///
/// # Panics
/// If `shared/data` exists, but this folder is missing, unreadable or empty.
#[track_caller]
pub(crate) fn shared_data(name: &str) -> Option<PathBuf> {
    if let (Ok(below), Some(histories)) =
        (Path::new(name).strip_prefix("histories"), std::env::var_os(HISTORIES))
    {
        assert!(Path::new(&histories).is_dir(), "{HISTORIES} must be the absolute path of a folder");
        return folder_in(histories.as_ref(), &below.to_string_lossy());
    }
    let mut folders = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    let checkout =
        folders.find(|folder| folder.join("Cargo.lock").exists()).expect("cargo writes a lock file");
    folder_in(&checkout.join("../shared/data"), name)
}

/// Like [`shared_data`], with `data` in place of `shared/data`.
#[track_caller]
pub(crate) fn folder_in(data: &Path, name: &str) -> Option<PathBuf> {
    if data.symlink_metadata().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
        announce(&format!("../shared/data/{name}"));
        return None;
    }
    let folder = data.join(name);
    let mut entries = folder.read_dir().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    assert!(entries.next().is_some(), "{} is empty", folder.display());
    Some(folder)
}

/// Writes to the stream itself, because the test harness hides what `eprintln!` prints in a test that passes.
fn announce(what: &str) {
    let line = format!("SKIPPED {}: it needs {what}\n", std::thread::current().name().unwrap_or("a test"));
    io::stderr().write_all(line.as_bytes()).expect("stderr is open");
}

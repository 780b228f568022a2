//! Test data from other projects, which is not in this repository. A test that reads it is ignored, and has
//! `public_data` in its name, so that the gate can leave it out where the data is missing.

use std::path::{Path, PathBuf};

/// A folder in `shared/data` beside the checkout.
///
/// # Panics
/// If the folder is missing, unreadable or empty.
#[track_caller]
pub fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/data").join(name);
    assert!(
        folder.read_dir().is_ok_and(|mut entries| entries.next().is_some()),
        "{} has no test data; add it as tests/README.md describes, or pass `--skip public_data`",
        folder.display()
    );
    folder
}

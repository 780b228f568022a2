//! The file that names the application of a data directory. A directory of the key-value store has none.

use super::directory::Directory;
use super::{StorageError, is_state};
use crate::application_name::ApplicationName;
use std::path::Path;

const RECORD: &str = "application";

/// Checks that a data directory belongs to the application. A missing or unused directory belongs to it from now on. Call
/// it before the state of a server is created or opened.
///
/// # Errors
/// The directory belongs to another application, or cannot be used.
pub fn claim_directory(path: &Path, application: ApplicationName) -> Result<(), StorageError> {
    let directory = Directory::create(path)?;
    let is_unused = directory.names(|name| name == RECORD || is_state(name))?.is_empty();
    if is_unused && application != ApplicationName::STORE {
        return directory.replace_file(RECORD, application.as_str().as_bytes());
    }
    check(&directory, application)
}

/// Checks like [`claim_directory`], but changes nothing.
pub(crate) fn check_application(path: &Path, application: ApplicationName) -> Result<(), StorageError> {
    let directory = Directory::open(path)?;
    if directory.names(is_state)?.is_empty() {
        return Err(StorageError::Vacant(directory.path().to_owned()));
    }
    check(&directory, application)
}

fn check(directory: &Directory, application: ApplicationName) -> Result<(), StorageError> {
    let (_, found) = directory.read(|name| name == RECORD)?.pop().unwrap_or_default();
    let checked = application.check("the directory", String::from_utf8_lossy(&found).trim_end());
    checked.map_err(|source| StorageError::OtherApplication { path: directory.path().to_owned(), source })
}

//! The checksums of a saved failure's files, which show whether the user has edited one.

use crate::files::tested::hash;
use crate::files::write_draft;
use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

pub(super) const CHECKSUMS: &str = ".checksums.json";

/// Records the checksums of these files in their folder.
pub(super) fn write(folder: &Path, names: &[&str]) -> io::Result<()> {
    let checksums = names.iter().map(|name| Ok((*name, hash(&folder.join(name))?)));
    let checksums = checksums.collect::<io::Result<BTreeMap<_, _>>>()?;
    write_draft(&folder.join(CHECKSUMS), |file| Ok(serde_json::to_writer(file, &checksums)?))
}

/// Whether replacing these files would lose nothing, because each is missing, empty, or as Seaworthy wrote it. A folder from a release
/// without checksums may have been edited.
pub(super) fn are_unedited(folder: &Path, names: &[&str]) -> bool {
    let recorded = fs::read(folder.join(CHECKSUMS)).unwrap_or_default();
    let recorded: BTreeMap<String, String> = serde_json::from_slice(&recorded).unwrap_or_default();
    names.iter().all(|name| {
        let path = folder.join(name);
        let has_content = path.metadata().is_ok_and(|file| 0 < file.len());
        !has_content || hash(&path).is_ok_and(|now| recorded.get(*name) == Some(&now))
    })
}

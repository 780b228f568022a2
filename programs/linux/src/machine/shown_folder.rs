//! Defines the fixed path at which programs see the system file's folder, so that runs are the same in every checkout.
//!
//! Programs resolve `..` by editing the text of a path, so each ancestor folder needs a fixed name too.

use std::path::Path;

pub(crate) const TOP: &str = "/_seaworthy";
/// The name of each folder below [`TOP`].
pub(crate) const STEP: &str = "_";
/// How many levels of `..` lead to the real ancestor folders.
pub(crate) const LEVELS: usize = 12;

/// Whether `path` is one of the host's temporary folders, which are in memory but show programs from the real machine.
pub(crate) fn is_tmp(path: &Path) -> bool {
    path == "/tmp" || path == "/var/tmp"
}

/// The path at which commands start. If the system file is directly in `/tmp`, the folder keeps its real path, because
/// commands can write to it there.
pub(crate) fn path_of(real: &Path, root: &Path) -> String {
    if is_tmp(real) && root == "/" {
        real.display().to_string()
    } else {
        format!("{TOP}{}", format!("/{STEP}").repeat(LEVELS))
    }
}

/// Appends JSON that contains text for people, replacing each shown path with the real one.
pub(crate) fn append_with_real_paths(line: &mut Vec<u8>, mut json: &[u8], real: &Path) {
    let ends_name =
        |rest: &&[u8]| rest.first().is_none_or(|next| !next.is_ascii_alphanumeric() && *next != b'_');
    while let Some(start) = memchr::memmem::find(json, TOP.as_bytes()) {
        line.extend_from_slice(&json[..start]);
        let rests = std::iter::successors(Some(&json[start + TOP.len()..]), |rest| {
            rest.strip_prefix(b"/")?.strip_prefix(STEP.as_bytes()).filter(ends_name)
        });
        let (steps, rest) = rests.take(LEVELS + 1).enumerate().last().expect("there is a first one");
        let folder = match real.ancestors().nth(LEVELS - steps).filter(|folder| *folder != "/") {
            _ if !ends_name(&rest) => TOP.into(),
            Some(folder) => folder.to_string_lossy(),
            None => if rest.starts_with(b"/") { "" } else { "/" }.into(),
        };
        let quoted = serde_json::to_vec(&folder).expect("a string is JSON");
        line.extend_from_slice(&quoted[1..quoted.len() - 1]);
        json = rest;
    }
    line.extend_from_slice(json);
}

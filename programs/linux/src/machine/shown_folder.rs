//! The path at which programs see the folder of the system file. It is the same for each checkout.
//!
//! Programs remove `..` from the text of a path, so each folder above it needs a name too.

use std::path::Path;

pub(crate) const TOP: &str = "/_seaworthy";
/// The name of each folder below [`TOP`].
pub(crate) const STEP: &str = "_";
/// How often `..` leads to the real folder above.
pub(crate) const LEVELS: usize = 12;

/// Whether a host has a folder in memory at this path, through which programs of the real machine show.
pub(crate) fn is_tmp(path: &Path) -> bool {
    path == "/tmp" || path == "/var/tmp"
}

/// Where commands start. A system file that lies directly in `/tmp` can write to its folder, which therefore keeps its path.
pub(crate) fn path_of(real: &Path, root: &Path) -> String {
    if is_tmp(real) && root == "/" {
        real.display().to_string()
    } else {
        format!("{TOP}{}", format!("/{STEP}").repeat(LEVELS))
    }
}

/// Appends JSON with text for people, in which each shown path becomes the real one.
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

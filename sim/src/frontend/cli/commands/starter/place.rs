//! Determines where a new project is, relative to a clone of Seaworthy. Every folder in the clone's `mine/` is a member
//! of its workspace, so a crate there reuses the clone's build.

use std::path::{Component, Path, PathBuf};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// Directly inside `mine/`.
    Member,
    /// Deeper in `mine/`, below a folder that does not exist yet. Cargo would reject that folder, and with it the whole clone.
    InNewFolderOfMine,
    ElsewhereInClone,
    OutsideClone,
}

impl Place {
    /// Recognizes a clone by its files, because the running program may have been built from another one.
    pub(super) fn of(folder: &Path) -> Self {
        let folder = resolved(folder);
        let is_clone = |ancestor: &&Path| ancestor.join("sim/shared-build/Cargo.toml").is_file();
        let Some(clone) = folder.ancestors().find(is_clone) else { return Self::OutsideClone };
        let mine = clone.join("mine");
        match folder.ancestors().find(|ancestor| ancestor.parent() == Some(&mine)) {
            Some(member) if member == folder => Self::Member,
            Some(member) if !member.exists() => Self::InNewFolderOfMine,
            _ => Self::ElsewhereInClone,
        }
    }
}

/// The absolute path, without links and `..`. Its last components need not exist.
fn resolved(path: &Path) -> PathBuf {
    let mut resolved = PathBuf::new();
    for component in std::path::absolute(path).as_deref().unwrap_or(path).components() {
        match component {
            Component::ParentDir => _ = resolved.pop(),
            // On Windows, a drive without the root that follows it stands for that drive's current folder.
            Component::Prefix(_) => resolved.push(component),
            _ => {
                resolved.push(component);
                resolved = resolved.canonicalize().unwrap_or(resolved);
            }
        }
    }
    resolved
}

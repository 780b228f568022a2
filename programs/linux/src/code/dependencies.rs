//! Matches source files and Go packages against the dependencies that a system file asks to count as a program's own
//! code.

use super::lines::{is_generated, is_own_source};
use std::collections::{BTreeMap, BTreeSet};

/// The folders that contain packages. Each comes with the positions below it at which a package's name can be: Cargo puts the
/// registry's name first, and a Git checkout contains a folder for the revision, which may contain several crates.
const PACKAGE_FOLDERS: [(&[&str], &[usize]); 6] = [
    (&["registry", "src"], &[1]),
    (&["git", "checkouts"], &[0, 2]),
    (&["rust", "deps"], &[0]),
    (&["vendor"], &[0]),
    (&["third_party"], &[0]),
    (&["usr", "include"], &[0]),
];

/// Decides which code counts, and remembers which of the requested names have matched any.
#[derive(Default)]
pub(super) struct Dependencies {
    names: Vec<String>,
    matched: BTreeSet<String>,
    /// The answers of `counts_file`, which is called for every row of a line table.
    files: BTreeMap<String, bool>,
}

impl Dependencies {
    pub(super) fn new(names: &[String]) -> Self {
        Self { names: names.to_vec(), ..Self::default() }
    }

    pub(super) fn unmatched(self) -> Vec<String> {
        self.names.into_iter().filter(|name| !self.matched.contains(name)).collect()
    }

    /// Whether a Go package is requested, by its own path or by a path above it.
    pub(super) fn includes_package(&mut self, package: &str) -> bool {
        self.note_matches(|name| {
            let rest = package.strip_prefix(name.trim_end_matches('/'));
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        })
    }

    /// Whether a source file is the program's own, or belongs to a requested dependency.
    pub(super) fn counts_file(&mut self, file: &str) -> bool {
        if self.names.is_empty() || is_generated(file) {
            return is_own_source(file);
        }
        if let Some(counts) = self.files.get(file) {
            return *counts;
        }
        let parts = parts_of(file);
        let is_own = is_own_source(file);
        let is_requested = self.note_matches(|name| {
            let name = parts_of(name);
            // Naming code that counts anyway is unnecessary, but it isn't reported as a mistake.
            if is_own {
                (0..parts.len()).any(|start| begins_with(&parts[start..], &name))
            } else {
                is_in_package(&parts, &name)
            }
        });
        self.files.insert(file.to_owned(), is_own || is_requested);
        is_own || is_requested
    }

    /// Records which names match a function's crate. Without debug information, all dependencies count anyway, and only
    /// the function names show which crates a program contains.
    pub(super) fn note_function(&mut self, function: &str) {
        if let Some((scope, _)) = function.trim_start_matches('<').split_once("::") {
            self.note_matches(|name| name.replace('-', "_") == scope);
        }
    }

    /// Records the names that match, and returns whether there are any.
    fn note_matches(&mut self, matches: impl Fn(&str) -> bool) -> bool {
        let found = Vec::from_iter(self.names.iter().filter(|name| matches(name)));
        self.matched.extend(found.iter().copied().cloned());
        !found.is_empty()
    }
}

fn parts_of(path: &str) -> Vec<&str> {
    path.split('/').filter(|part| !["", "."].contains(part)).collect()
}

/// Whether a source file belongs to the package `name`. Both are split into path components.
///
/// The name must cover the package's own folder or the folder of all packages. Otherwise `time` would match `tokio/src/time`, and
/// `raft` would match everything that a project in `/home/me/raft` has vendored.
fn is_in_package(file: &[&str], name: &[&str]) -> bool {
    // Whether the name matches a run of the file's components that includes the one at `position`.
    let name_covers = |position: usize| {
        let mut starts = (position + 1).saturating_sub(name.len())..=position;
        starts.any(|start| file.get(start..).is_some_and(|rest| begins_with(rest, name)))
    };
    PACKAGE_FOLDERS.iter().any(|(folder, offsets)| {
        let mut ends = (folder.len()..file.len()).filter(|end| file[..*end].ends_with(folder));
        ends.any(|end| {
            let names_whole_folder = name.last() == folder.last() && name_covers(end - 1);
            names_whole_folder || offsets.iter().any(|offset| name_covers(end + offset))
        })
    })
}

fn begins_with(path: &[&str], name: &[&str]) -> bool {
    !name.is_empty()
        && name.len() <= path.len()
        && path.iter().zip(name).all(|(part, name)| is_named(part, name))
}

/// Cargo appends a version or a hash to a crate's folder, and Rust code spells a crate's hyphens as underscores.
fn is_named(folder: &str, name: &str) -> bool {
    let is_version = |text: &str| text.split_once('.').is_some_and(|(major, _)| major.parse::<u32>().is_ok());
    let is_hash = |text: &str| text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    match folder.replace('_', "-").strip_prefix(&name.replace('_', "-")) {
        Some("") => true,
        Some(rest) => rest.strip_prefix('-').is_some_and(|suffix| is_version(suffix) || is_hash(suffix)),
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_selects_its_own_package_and_no_other() {
        let registry =
            |path| format!("/home/raft/.cargo/registry/src/index.crates.io-1949cf8c6b5b557f/{path}");
        let checkout = |path| format!("/root/.cargo/git/checkouts/raft-rs-42b8049ef2e3af07/0d01b20/{path}");
        for (name, file, expected) in [
            ("raft", registry("raft-0.7.0/src/raft.rs"), true),
            ("raft", registry("raft-proto-0.7.0/src/lib.rs"), false),
            ("raft_proto", registry("raft-proto-0.7.0/src/lib.rs"), true),
            ("time", registry("tokio-1.40.0/src/time/sleep.rs"), false),
            ("tokio/src/time", registry("tokio-1.40.0/src/time/sleep.rs"), true),
            ("raft-rs", checkout("src/raft.rs"), true),
            ("harness", checkout("harness/src/lib.rs"), true),
            ("raft", "/home/raft/vendor/zlib/inflate.c".into(), false),
            ("raft", "/src/vendor/raft/log.c".into(), true),
            ("third_party/raft/", "/src/./third_party/raft/log.c".into(), true),
            ("vendor", "/src/vendor/pack.c".into(), true),
            ("vendor/pack.c", "/src/vendor/pack.c".into(), true),
            ("raft", "/src/vendor/raft/raft.pb.cc".into(), false),
            ("", "/src/vendor/pack.c".into(), false),
        ] {
            let mut dependencies = Dependencies::new(&[name.to_owned()]);
            assert_eq!(dependencies.counts_file(&file), expected, "{name} in {file}");
            assert_eq!(dependencies.unmatched().is_empty(), expected, "{name} in {file}");
        }
    }

    #[test]
    fn a_go_module_includes_its_packages_and_major_versions() {
        let mut dependencies = Dependencies::new(&["go.etcd.io/raft".into(), "go.etcd.io/bolt".into()]);
        assert!(dependencies.includes_package("go.etcd.io/raft/v3/tracker"));
        assert!(!dependencies.includes_package("go.etcd.io/boltdb"));
        assert_eq!(dependencies.unmatched(), ["go.etcd.io/bolt"]);
    }
}

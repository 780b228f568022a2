//! Tracks the real files that one program has used, so that a sweep notices if they change. Each file is hashed once,
//! and again only if its [`Stamp`] changes.

use super::command::{Word, words_and_modules};
use super::real_state::{RealTime, Stamp, hash, state_at};
use seaworthy_search::files::tested::{FileState, Part, TestedFiles, TestedProgram};
use seaworthy_wire::inputs::{Lookup, names_in, real_path};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

/// Installing any package changes this file. The libraries that it lists are inputs of their own.
const LINKER_CACHE: &str = "/etc/ld.so.cache";

/// Python's bytecode records when its source was modified, so it differs between checkouts.
const BYTECODE_FOLDER: &str = "__pycache__";

/// Whether a file is tracked by its content, or only by what kind of entry it is.
const WITH_HASH: bool = true;
const WITHOUT_HASH: bool = false;

pub(crate) struct ProgramFiles {
    /// Where relative names start.
    folder: PathBuf,
    /// What identifies the program: the words of its command, or its system file. A file that may turn out to be a log
    /// comes with its stamp.
    parts: Vec<(Part, Option<Stamp>)>,
    /// Whether the files in `seen` are only those of `parts`.
    is_command: bool,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    files: BTreeMap<String, SeenFile>,
    /// The lookups that were already noted. Most runs repeat those of earlier ones.
    lookups: BTreeSet<Lookup>,
    /// The names in each listed folder. Most are no part of the system, but a new one can still make two runs differ.
    listings: BTreeMap<PathBuf, BTreeSet<OsString>>,
    /// The files that have changed. A file stays in this set even if it gets its old content back.
    changed: BTreeSet<String>,
}

struct SeenFile {
    path: PathBuf,
    state: FileState,
    stamp: Option<Stamp>,
}

impl ProgramFiles {
    /// Starts tracking a system file or a pack. Seaworthy reads that only once, so a later edit cannot affect the runs.
    pub(crate) fn of_file(name: &str, folder: &Path) -> Self {
        let part = Part { name: name.to_owned(), hash: hash(Path::new(name)).ok() };
        Self {
            folder: folder.to_owned(),
            parts: vec![(part, None)],
            is_command: false,
            seen: Mutex::default(),
        }
    }

    /// Starts tracking a command whose first process was started at `start` and has answered. It may have built its
    /// program meanwhile.
    pub(crate) fn of_command(command: &str, start: RealTime) -> Self {
        let folder = fs::canonicalize(".").unwrap_or_default();
        let mut files = Self { folder, parts: Vec::new(), is_command: true, seen: Mutex::default() };
        for word in words_and_modules(command) {
            let part = match word {
                Word::Text(name) => (Part { name, hash: None }, None),
                Word::Data(path) => {
                    let stamp = Stamp::at(&path);
                    // A file that was written since the start is an output, so its content doesn't identify the program.
                    let hash = if start.precedes(stamp) { None } else { hash(&path).ok() };
                    (Part { name: path.display().to_string(), hash }, stamp)
                }
                Word::Code(path) => {
                    let name = files.name_of(&fs::canonicalize(&path).unwrap_or(path));
                    let state = files.note(&mut files.seen(), name.clone(), WITH_HASH, None);
                    let hash = if let FileState::File(hash) = state { hash } else { None };
                    (Part { name, hash }, None)
                }
            };
            files.parts.push(part);
        }
        files
    }

    /// Notes the lookups of a run that began at `start`. Images are compared by their ids, so their files are left out.
    pub(crate) fn note_run(&self, lookups: &[&Lookup], start: RealTime, is_in_image: impl Fn(&Path) -> bool) {
        let mut seen = self.seen();
        let mut listed = BTreeSet::new();
        for lookup in lookups {
            if let Lookup::Listing(path) = lookup {
                listed.insert(Path::new(path));
            }
        }
        for &lookup in lookups {
            let (Lookup::Entry(text) | Lookup::Listing(text) | Lookup::Content(text)) = lookup else {
                continue;
            };
            if seen.lookups.contains(lookup) {
                continue;
            }
            seen.lookups.insert(lookup.clone());
            let path = Path::new(text);
            let real = real_path(&self.folder, path);
            if matches!(lookup, Lookup::Listing(_)) {
                seen.listings.insert(real.clone(), names_in(&real).into_iter().collect());
            }
            if self.folder.starts_with(&real) || path == LINKER_CACHE || is_in_image(path) {
                continue;
            }
            let is_listed = path.parent().is_some_and(|folder| listed.contains(folder));
            if let Some((name, with_hash)) = self.file_to_track(lookup, path, &real, is_listed) {
                self.note(&mut seen, name, with_hash, Some(start));
            }
        }
    }

    /// Decides which file a `lookup` of `path` makes part of the program, if any, and whether to hash it. `real` is the
    /// absolute path, and `is_listed` says that the run has also listed its folder.
    fn file_to_track(
        &self,
        lookup: &Lookup,
        path: &Path,
        real: &Path,
        is_listed: bool,
    ) -> Option<(String, bool)> {
        let name = self.name_of(path);
        if matches!(lookup, Lookup::Content(_)) {
            let name = source_of_bytecode(path).map_or(name, |source| self.name_of(&source));
            return Some((name, WITH_HASH));
        }
        if path.iter().any(|part| part == BYTECODE_FOLDER) {
            return None;
        }
        let is_in_project = Path::new(&name).is_relative();
        if matches!(lookup, Lookup::Listing(_)) {
            // Only the project's own folders are hashed. Results and logs appear in the current folder, and other packages
            // in the machine's folders.
            let holds_current_folder =
                || fs::canonicalize(".").is_ok_and(|current| current.starts_with(real));
            return Some((name, is_in_project && !holds_current_folder()));
        }
        // Skip the entries of a listed folder, apart from the project's links: a listing looks at all of them, whether the
        // program uses them or not.
        let is_mere_entry =
            is_listed && real.symlink_metadata().is_ok_and(|entry| !(is_in_project && entry.is_symlink()));
        if is_mere_entry { None } else { Some((name, WITHOUT_HASH)) }
    }

    /// Notes a file that Seaworthy itself has read for the program.
    pub(crate) fn note_file(&self, path: &Path) {
        self.note(&mut self.seen(), self.name_of(path), WITH_HASH, None);
    }

    /// Notes a file, and returns the state in which it was first seen. If it was modified after `start`, it counts as
    /// changed, because a run may have read something else.
    fn note(&self, seen: &mut Seen, name: String, with_hash: bool, start: Option<RealTime>) -> FileState {
        let known = seen.files.get(&name);
        if let Some(known) = known.filter(|known| !with_hash || known.state.has_hash()) {
            return known.state.clone();
        }
        let path = real_path(&self.folder, Path::new(&name));
        let stamp = Stamp::at(&path);
        let state = state_at(&path, &self.folder, with_hash);
        let is_modified =
            matches!(state, FileState::File(Some(_))) && start.is_some_and(|start| start.precedes(stamp));
        if is_modified || known.is_some_and(|known| known.state.contradicts(&state)) {
            seen.changed.insert(name.clone());
        }
        seen.files.insert(name, SeenFile { path, state: state.clone(), stamp });
        state
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().expect("nothing panics while it holds the lock")
    }
}

impl TestedFiles for ProgramFiles {
    fn include(&self, earlier: &TestedProgram) {
        for (name, state) in &earlier.files {
            self.note(&mut self.seen(), name.clone(), state.has_hash(), None);
        }
    }

    fn changed(&self) -> Vec<String> {
        let Seen { files, changed, .. } = &mut *self.seen();
        for (name, file) in files {
            let stamp = Stamp::at(&file.path);
            let has_new_stamp = std::mem::replace(&mut file.stamp, stamp) != stamp;
            if has_new_stamp && state_at(&file.path, &self.folder, file.state.has_hash()) != file.state {
                changed.insert(name.clone());
            }
        }
        changed.iter().cloned().collect()
    }

    fn blame_listings(&self) {
        let Seen { listings, changed, .. } = &mut *self.seen();
        for (folder, before) in listings {
            let names = BTreeSet::from_iter(names_in(folder));
            changed.extend(names.symmetric_difference(before).map(|name| self.name_of(&folder.join(name))));
        }
    }

    fn tested(&self) -> TestedProgram {
        let part = |(part, stamp): &(Part, Option<Stamp>)| {
            let is_output = stamp.is_some() && *stamp != Stamp::at(Path::new(&part.name));
            Part { name: part.name.clone(), hash: if is_output { None } else { part.hash.clone() } }
        };
        let seen = self.seen();
        let files = seen.files.iter().filter(|_| !self.is_command);
        TestedProgram {
            parts: self.parts.iter().map(part).collect(),
            files: files.map(|(name, file)| (name.clone(), file.state.clone())).collect(),
        }
    }

    fn counterpart_of(&self, earlier: &TestedProgram) -> TestedProgram {
        let mut present = self.tested();
        for (name, state) in &earlier.files {
            if present.files.get(name).is_none_or(|known| state.has_hash() && !known.has_hash()) {
                let state = state_at(&self.path_of(name), &self.folder, state.has_hash());
                present.files.insert(name.clone(), state);
            }
        }
        present
    }

    fn name_of(&self, path: &Path) -> String {
        let parts = path.strip_prefix(&self.folder).unwrap_or(path).iter().filter(|part| *part != ".");
        PathBuf::from_iter(parts).display().to_string()
    }

    fn path_of(&self, name: &str) -> PathBuf {
        real_path(&self.folder, Path::new(name))
    }
}

/// The source of a Python bytecode file. It must be tracked instead, because Python doesn't open a source whose
/// bytecode is up to date.
fn source_of_bytecode(path: &Path) -> Option<PathBuf> {
    let folder = path.parent().filter(|folder| folder.ends_with(BYTECODE_FOLDER))?;
    let (module, _) = path.file_name()?.to_str()?.split_once('.')?;
    Some(folder.with_file_name(format!("{module}.py")))
}

//! The real files that make up the system under test, with a hash of each.

use super::command::TestedSystem;
use crate::base::safe_text::portable_path;
use crate::output::artifact::hash_of_input;
use crate::search::sweep::{Batch, files_read_at_start};
use crate::simulator::Simulator;
use seaworthy_history::formats::decode_text;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{env, fs};

/// A larger file is taken for a program or an archive, whose text we don't search for the names of other files.
const SCRIPT_BYTES_MAX: u64 = 1 << 20;

/// Installing any package changes this file. The libraries that it lists are inputs of their own.
const LINKER_CACHE: &str = "/etc/ld.so.cache";

/// Besides whitespace, these characters separate the words of a shell command or a system file.
const SEPARATORS: &str = "'\"=;|&()<[]{},";

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct FileHashes {
    /// The running executable, if the system is linked into it.
    executable: Option<String>,
    /// Paths below the current folder are relative, so that a sweep can be resumed in another checkout.
    files: BTreeMap<String, String>,
}

#[derive(Default)]
pub(super) struct FileChanges {
    pub(super) changed: Vec<String>,
    pub(super) missing: Vec<String>,
}

impl FileHashes {
    /// The files that can be hashed before the first run, so that an edit during the sweep counts as a change. A command's files have
    /// to wait until it has shown which of them it writes.
    pub(super) fn of_system_files(tested: &TestedSystem) -> Self {
        let system_files = tested.arguments.iter().filter(|argument| is_system_file(argument));
        let mut hashes = Self::default();
        hashes.add(system_files.flat_map(|argument| files_of_system_file(Path::new(argument))));
        hashes
    }

    /// Adds the system's files that aren't listed yet.
    pub(super) fn complete(&mut self, simulator: &Simulator, tested: &TestedSystem, batches: &[Batch]) {
        if tested.arguments.is_empty() && self.executable.is_none() {
            self.executable = hash_of_executable();
        }
        let mut paths = named_files(tested);
        // A pack needs no run, because it contains all that its programs read.
        if tested.arguments.iter().any(|argument| is_system_file(argument)) {
            let read = files_read_at_start(simulator, batches).into_iter().map(PathBuf::from);
            // A listing changes when a result or a log appears beside the system, and an image is compared by its id.
            let is_in_image = |path: &Path| {
                simulator.system().images.iter().any(|image| path.iter().any(|part| *part == *image.id))
            };
            paths.extend(read.filter(|path| path.is_file() && path != LINKER_CACHE && !is_in_image(path)));
        }
        self.add(paths);
    }

    fn add(&mut self, paths: impl IntoIterator<Item = PathBuf>) {
        for path in paths {
            let name = stored_name(&path);
            if !self.files.contains_key(&name) {
                self.files.extend(hash_of_input(&path).ok().map(|hash| (name, hash)));
            }
        }
    }

    /// Compares the hashes with the present files. An upgrade always changes the running executable, so that does not count then.
    pub(super) fn compare(&self, tested: &TestedSystem, is_upgrade: bool) -> FileChanges {
        let mut changes = FileChanges::default();
        if !is_upgrade && self.executable.is_some() && self.executable != hash_of_executable() {
            changes
                .changed
                .push(env::current_exe().map_or_else(|_| "this program".into(), |path| stored_name(&path)));
        }
        // A wrapper may have built the same program into another temporary folder.
        let has_moved = |hash: &String| {
            named_files(tested).iter().any(|path| hash_of_input(path).is_ok_and(|now| now == *hash))
        };
        for (name, hash) in &self.files {
            match hash_of_input(Path::new(name)) {
                Ok(now) if now == *hash => {}
                // A `--system` command may name Seaworthy itself.
                Ok(now) if is_upgrade && Some(&now) == hash_of_executable().as_ref() => {}
                Ok(_) => changes.changed.push(name.clone()),
                Err(_) if has_moved(hash) => {}
                Err(_) => changes.missing.push(name.clone()),
            }
        }
        changes
    }
}

/// On Linux, this reads the running program even if a build has replaced its file.
fn hash_of_executable() -> Option<String> {
    hash_of_input(Path::new("/proc/self/exe")).or_else(|_| hash_of_input(&env::current_exe()?)).ok()
}

fn stored_name(path: &Path) -> String {
    let current = fs::canonicalize(".").unwrap_or_default();
    portable_path(PathBuf::from_iter(
        path.strip_prefix(current).unwrap_or(path).iter().filter(|part| *part != "."),
    ))
}

fn is_system_file(argument: &str) -> bool {
    argument.to_ascii_lowercase().ends_with(".toml") && Path::new(argument).is_file()
}

/// The files that `--system` and `--upgrade-from` name, directly or through a system file.
fn named_files(tested: &TestedSystem) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    for argument in &tested.arguments {
        if is_system_file(argument) {
            files.extend(files_of_system_file(Path::new(argument)));
        } else {
            // The command may also name a log that it writes.
            let is_input = |path: &PathBuf| {
                path.metadata().and_then(|it| it.modified()).is_ok_and(|time| time <= tested.selected_at)
            };
            files.extend(with_imports(files_of_command(argument)).into_iter().filter(is_input));
        }
    }
    files
}

/// The file itself, and the files beside it that it mentions. The start of a run doesn't read those of the operator's commands.
fn files_of_system_file(path: &Path) -> Vec<PathBuf> {
    let text = decode_text(&fs::read(path).unwrap_or_default()).unwrap_or_default();
    let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let relative = lines.flat_map(words).filter(|word| Path::new(word).is_relative());
    // Saving the same image again gives an archive with other bytes.
    let is_archive = |word: &&str| [".tar", ".tar.gz", ".tgz"].iter().any(|end| word.ends_with(end));
    let beside = relative.filter(|word| !is_archive(word)).map(|word| path.with_file_name(word));
    beside.filter(|path| path.is_file()).chain([path.to_owned()]).collect()
}

/// The program of a shell command, and the files among its other words.
fn files_of_command(command: &str) -> Vec<PathBuf> {
    let words = words(command);
    let entered = words.windows(2).filter(|pair| pair[0] == "cd").map(|pair| pair[1]);
    let folders = Vec::from_iter([""].into_iter().chain(entered).map(Path::new));
    // A quoted path may contain spaces.
    let candidates = words.iter().copied().chain(command.split(['\'', '"']));
    let mut files =
        Vec::from_iter(candidates.flat_map(|word| folders.iter().map(move |folder| folder.join(word))));
    let search_path = env::var_os("PATH").unwrap_or_default();
    let program = words.iter().find(|word| **word != "exec");
    files.extend(program.and_then(|name| {
        env::split_paths(&search_path).map(|folder| folder.join(name)).find(|path| path.is_file())
    }));
    files.retain(|path| path.is_file());
    files
}

/// Leaves out the target of a `>`, which the command writes.
fn words(text: &str) -> Vec<&str> {
    let all = text.split(|character: char| character.is_whitespace() || SEPARATORS.contains(character));
    let all = Vec::from_iter(all.filter(|word| !word.is_empty()));
    let is_written = |position: usize| 0 < position && all[position - 1].ends_with('>');
    (0..all.len()).filter(|position| !is_written(*position)).map(|position| all[position]).collect()
}

/// Adds the modules that scripts probably import: the files of the same kind beside them, whose names appear in their text.
fn with_imports(mut unread: Vec<PathBuf>) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    while let Some(path) = unread.pop() {
        let is_script =
            path.extension().is_some() && path.metadata().is_ok_and(|it| it.len() <= SCRIPT_BYTES_MAX);
        if !files.insert(path.clone()) || !is_script {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap_or_default();
        let names = BTreeSet::from_iter(
            text.split(|character: char| !character.is_alphanumeric() && !"_-".contains(character)),
        );
        let modules = names
            .into_iter()
            .filter(|name| !name.is_empty())
            .map(|name| path.with_file_name(name).with_extension(path.extension().unwrap_or_default()));
        unread.extend(modules.filter(|module| module.is_file()));
    }
    files
}

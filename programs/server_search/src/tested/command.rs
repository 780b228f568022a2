//! Guesses which files make up the program behind a shell command. Its process is not simulated, so its reads can't be
//! seen. Instead, this follows the names in the command and in its scripts.
#![allow(clippy::disallowed_methods, reason = "the search path names the program; no run sees it")]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// A larger file is taken for a program or an archive, whose text we don't search for the names of other files.
const SCRIPT_BYTES_MAX: u64 = 1 << 20;

/// Besides whitespace, these characters separate the words of a command and the items of a search path.
const SEPARATORS: &str = "=;:|&()<[]{},";

const CODE_EXTENSIONS: [&str; 14] =
    ["py", "js", "mjs", "cjs", "ts", "mts", "go", "java", "class", "jar", "rb", "sh", "so", "wasm"];

#[cfg(unix)]
const OWNER_MAY_EXECUTE: u32 = 0o100;

/// Limits how far we search a folder such as `.`.
const DEPTH_MAX: usize = 8;
const ENTRIES_MAX: usize = 2_000;

pub(super) enum Word {
    Text(String),
    /// A program, a script or a module.
    Code(PathBuf),
    /// Any other file, which may be a setting or a log.
    Data(PathBuf),
}

/// The words of a command. Each script is followed by its modules, and each folder by the code in it.
pub(super) fn words_and_modules(command: &str) -> Vec<Word> {
    let texts = words(command);
    let mut found = Vec::new();
    let mut folder = PathBuf::new();
    for (position, text) in texts.iter().enumerate() {
        let previous = position.checked_sub(1).map_or("", |previous| texts[previous]);
        let path = match previous {
            "" | "exec" if !text.contains('/') => in_search_path(text).unwrap_or_else(|| folder.join(text)),
            "-m" => python_module(&folder.join(text.replace('.', "/"))),
            _ => folder.join(text),
        };
        if previous == "cd" {
            folder = path;
        } else if path.is_dir() {
            // A folder such as `/tmp` is more likely a place for outputs.
            if path.is_relative() || env::current_dir().is_ok_and(|current| path.starts_with(current)) {
                found.extend(code_below(&path).into_iter().map(Word::Code));
            }
        } else if !path.is_file() {
            found.push(Word::Text((*text).to_owned()));
        } else if is_code(&path) {
            found.extend(with_modules(path).into_iter().map(Word::Code));
        } else {
            found.push(Word::Data(path));
        }
    }
    found
}

/// Splits a command into words. It leaves out redirections, whose targets are outputs.
fn words(command: &str) -> Vec<&str> {
    let mut all = Vec::new();
    for stretch in command.split(['\'', '"']) {
        // A quoted path may contain spaces.
        if Path::new(stretch).exists() {
            all.push(stretch);
        } else {
            all.extend(
                stretch.split(|character: char| character.is_whitespace() || SEPARATORS.contains(character)),
            );
        }
    }
    all.retain(|word| !word.is_empty());
    let is_redirection = |position: usize| {
        let follows_redirection = 0 < position && all[position - 1].ends_with('>');
        all[position].contains('>') || follows_redirection
    };
    (0..all.len()).filter(|position| !is_redirection(*position)).map(|position| all[position]).collect()
}

fn in_search_path(name: &str) -> Option<PathBuf> {
    env::split_paths(&env::var_os("PATH")?).map(|folder| folder.join(name)).find(|path| path.is_file())
}

fn python_module(path: &Path) -> PathBuf {
    if path.is_dir() { path.to_owned() } else { path.with_extension("py") }
}

fn has_code_extension(path: &Path) -> bool {
    path.extension().is_some_and(|extension| CODE_EXTENSIONS.iter().any(|code| extension == *code))
}

fn is_code(path: &Path) -> bool {
    #[cfg(unix)]
    if path.metadata().is_ok_and(|file| std::os::unix::fs::MetadataExt::mode(&file) & OWNER_MAY_EXECUTE != 0)
    {
        return true;
    }
    has_code_extension(path)
}

/// Whether a folder entry may belong to the program. Seaworthy's own SDKs and results don't, because they change with
/// an upgrade, which a sweep must survive.
fn is_searched(name: &str) -> bool {
    !name.starts_with('.') && !name.starts_with("seaworthy") && name != "node_modules"
}

/// The code files in and below a folder, sorted so that all machines agree. A folder with too many entries yields none.
fn code_below(folder: &Path) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    let mut unread = vec![(folder.to_owned(), 0)];
    let mut count = 0;
    while let Some((folder, depth)) = unread.pop() {
        let entries = folder.read_dir().into_iter().flatten().flatten();
        for entry in entries.filter(|entry| is_searched(&entry.file_name().to_string_lossy())) {
            count += 1;
            let path = entry.path();
            if ENTRIES_MAX < count {
                return BTreeSet::new();
            } else if path.is_dir() && depth < DEPTH_MAX {
                unread.push((path, depth + 1));
            } else if has_code_extension(&path) {
                files.insert(path);
            }
        }
    }
    files
}

/// A script, and the modules that it probably imports: the files of the same kind whose names appear in its text, beside it or in a
/// folder whose name appears there too.
fn with_modules(script: PathBuf) -> Vec<PathBuf> {
    let top = script.with_file_name("");
    let mut files = vec![script];
    // `files` is also the queue of scripts to read.
    let mut next = 0;
    while let Some(path) = files.get(next).cloned() {
        next += 1;
        let is_script = path.metadata().is_ok_and(|file| file.len() <= SCRIPT_BYTES_MAX);
        let Some(extension) = path.extension() else { continue };
        if !is_script {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap_or_default();
        let names = text.split(|character: char| !character.is_alphanumeric() && !"_-".contains(character));
        let mut names = BTreeSet::from_iter(names.filter(|name| !name.is_empty()));
        // Python and JavaScript load these modules of a folder without naming them.
        names.extend(["__init__", "index"]);
        let mut folders = vec![(top.clone(), 0), (path.with_file_name(""), 0)];
        while let Some((folder, depth)) = folders.pop() {
            for name in &names {
                let inner = folder.join(name);
                let module = inner.with_extension(extension);
                if module.is_file() && !files.contains(&module) {
                    files.push(module);
                }
                if depth < DEPTH_MAX
                    && is_searched(name)
                    && inner.symlink_metadata().is_ok_and(|it| it.is_dir())
                {
                    folders.push((inner, depth + 1));
                }
            }
        }
    }
    files
}

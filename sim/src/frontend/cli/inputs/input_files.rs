//! Finds the files that `check` and `merge` read, and decompresses them.

use crate::frontend::cli::Error;
use flate2::read::MultiGzDecoder;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::text::safe_text::portable_path;
use seaworthy_log_parsers::printable_character;
use seaworthy_search::output::artifact::{RESULT, TRACE};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Seek};
use std::path::{Path, PathBuf};
use walkdir::{DirEntry, WalkDir};

const BUFFER_BYTES: usize = 1 << 16;
const GZIP_MAGIC: &[u8] = b"\x1f\x8b";
const ZSTD_MAGIC: &[u8] = b"\x28\xb5\x2f\xfd";

/// A file that may contain a history, or the result of a shard.
pub(crate) struct InputFile {
    /// `None` for the standard input.
    path: Option<PathBuf>,
    /// Whether the file was found in a folder, which may also contain unrelated files.
    pub(crate) is_in_folder: bool,
    /// Whether the file belongs to a Jepsen run whose history is in another file.
    pub(crate) is_beside_history: bool,
}

/// The files that the arguments name, in their order. Those in a folder are sorted by path.
pub(crate) fn find_files(arguments: &[String]) -> Result<Vec<InputFile>, Error> {
    let mut found = Vec::new();
    for argument in arguments {
        let path = Path::new(argument);
        if argument == "-" {
            found.push(InputFile { path: None, is_in_folder: false, is_beside_history: false });
        } else if path.is_dir() {
            let before = found.len();
            add_folder(path, &mut found).map_err(|error| Error::Input(format!("{argument:?}: {error}")))?;
            if found.len() == before {
                return Err(Error::Input(format!("the folder {argument:?} is empty")));
            }
        } else {
            found.push(InputFile {
                path: Some(path.to_owned()),
                is_in_folder: false,
                is_beside_history: false,
            });
        }
    }
    Ok(found)
}

/// The files in which a Jepsen run stores its history, starting with the most exact one.
const RUN_HISTORIES: [&str; 3] = ["history.edn", "history.txt", "jepsen.log"];

/// The other files that only a Jepsen run has.
const RUN_RESULTS: [&str; 3] = ["results.edn", "test.fressian", "test.jepsen"];

/// Like [`find_files`], but marks the duplicates in a Jepsen run. Such a run stores its history in several files, and parts
/// of it in the `independent` folder, so only one of them counts. Files with other names may be separate histories.
pub(crate) fn find_histories(arguments: &[String]) -> Result<Vec<InputFile>, Error> {
    let mut files = find_files(arguments)?;
    let in_folders = files.iter().filter(|file| file.is_in_folder).filter_map(|file| file.path.clone());
    let paths: BTreeSet<PathBuf> = tree_of(in_folders);
    for file in files.iter_mut().filter(|file| file.is_in_folder) {
        let Some(path) = &file.path else { continue };
        file.is_beside_history = is_beside_history(path, &paths);
    }
    Ok(files)
}

/// Whether `path` belongs to a Jepsen run whose history is another of `all` the files.
fn is_beside_history(path: &Path, all: &BTreeSet<PathBuf>) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let name = name.trim_end_matches(".gz").trim_end_matches(".zst");
    if !RUN_HISTORIES.contains(&name) && !RUN_RESULTS.contains(&name) {
        return false;
    }
    // The file is either directly in the run's folder, or in `independent/KEY` below it.
    let independent = path.ancestors().nth(2).filter(|folder| folder.ends_with("independent"));
    let mut run_folders = path.parent().into_iter().chain(independent.and_then(Path::parent));
    run_folders.any(|folder| history_of_run(folder, all).is_some_and(|history| history != path))
}

/// The most exact history in `folder`, preferring one that isn't empty. Returns `None` if the folder is not a Jepsen run.
fn history_of_run<'a>(folder: &Path, all: &'a BTreeSet<PathBuf>) -> Option<&'a PathBuf> {
    let find = |name: &str| {
        ["", ".gz", ".zst"].into_iter().find_map(|ending| all.get(&folder.join([name, ending].concat())))
    };
    let is_run = 1 < RUN_HISTORIES.into_iter().chain(RUN_RESULTS).filter_map(find).count();
    if !is_run {
        return None;
    }
    let is_empty = |path: &&PathBuf| fs::metadata(path).is_ok_and(|file| file.len() == 0);
    RUN_HISTORIES.into_iter().filter_map(find).min_by_key(is_empty)
}

/// Adds the files below a folder. Symbolic links can lead to a folder again, as `latest` does in Jepsen's store, but it counts once.
fn add_folder(folder: &Path, found: &mut Vec<InputFile>) -> io::Result<()> {
    let mut visited = BTreeSet::new();
    let is_new =
        |entry: &DirEntry| !entry.file_type().is_dir() || visited.insert(fs::canonicalize(entry.path()).ok());
    for entry in WalkDir::new(folder).follow_links(true).sort_by_file_name().into_iter().filter_entry(is_new)
    {
        let path = match entry {
            Ok(entry) if entry.file_type().is_dir() => continue,
            Ok(entry) => entry.into_path(),
            Err(error) if error.loop_ancestor().is_some() => continue,
            // A broken link is reported when it is opened, so that the other files are still read.
            Err(error) => error.path().filter(|path| !path.is_dir()).map(Path::to_owned).ok_or(error)?,
        };
        found.push(InputFile { path: Some(path), is_in_folder: true, is_beside_history: false });
    }
    Ok(())
}

impl InputFile {
    /// The path as it is shown, without characters that could end a line or control a terminal.
    pub(crate) fn name(&self) -> String {
        let Some(path) = &self.path else { return "standard input".to_owned() };
        portable_path(path).chars().map(printable_character).collect()
    }

    /// A path that is the same for every name of the file, or `None` for standard input.
    pub(crate) fn canonical_path(&self) -> Option<PathBuf> {
        self.path.as_ref().map(|path| fs::canonicalize(path).unwrap_or_else(|_| path.clone()))
    }

    /// Whether the name suggests a history, as `run.csv.xz` and `history.json` do, but not `history.html` or `server.log`.
    pub(crate) fn is_named_like_history(&self) -> bool {
        const RECORDS: [&str; 5] = ["csv", "tsv", "edn", "jsonl", "ndjson"];
        const TEXTS: [&str; 3] = ["json", "txt", "log"];
        const READABLE_ARCHIVES: [&str; 2] = ["gz", "zst"];
        const OTHER_ARCHIVES: [&str; 11] =
            ["xz", "bz2", "lz4", "lzma", "br", "zip", "7z", "tar", "tgz", "txz", "rar"];
        let Some(path) = &self.path else { return false };
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
        let is_saved_trace = || name == TRACE && path.with_file_name(RESULT).exists();
        if name.starts_with('.') || is_saved_trace() {
            return false;
        }
        // Look past the ending of an archive, and the number that a rotated file ends in.
        let is_wrapper = |part: &&str| {
            READABLE_ARCHIVES.contains(part) || OTHER_ARCHIVES.contains(part) || part.parse::<u32>().is_ok()
        };
        let extension = name.split('.').skip(1).filter(|part| !is_wrapper(part)).last();
        let is_called_history = name.contains("histor") || name.starts_with("jepsen.");
        let is_unopened = OTHER_ARCHIVES.iter().any(|archive| name.rsplit('.').next() == Some(archive));
        match extension {
            Some(extension) if RECORDS.contains(&extension) => true,
            Some(extension) => {
                TEXTS.contains(&extension) && (is_called_history || (is_unopened && extension == "json"))
            }
            None => is_called_history,
        }
    }

    /// Whether this is a regular file, rather than standard input or another pipe.
    pub(crate) fn can_be_read_again(&self) -> bool {
        self.path.as_deref().is_some_and(Path::is_file)
    }

    /// Opens the file. If it is compressed with gzip or zstd, the reader returns the original bytes.
    pub(crate) fn open(&self) -> io::Result<Box<dyn Read>> {
        self.opener()()
    }

    /// Returns a function that opens the file for each of several passes. They all read the same file, even if it is replaced.
    pub(crate) fn opener(&self) -> impl FnMut() -> io::Result<Box<dyn Read>> {
        let mut opened: Option<File> = None;
        move || {
            seaworthy_search::files::note_input(self.path.as_deref().unwrap_or(Path::new("/dev/stdin")));
            let Some(path) = &self.path else { return Self::decompressed(Box::new(io::stdin())) };
            let file = match &mut opened {
                Some(file) => {
                    file.rewind()?;
                    file
                }
                None => opened.insert(File::open(path)?),
            };
            Self::decompressed(Box::new(file.try_clone()?))
        }
    }

    fn decompressed(file: Box<dyn Read>) -> io::Result<Box<dyn Read>> {
        let mut file = BufReader::with_capacity(BUFFER_BYTES, file);
        let start = file.fill_buf()?;
        if start.starts_with(GZIP_MAGIC) {
            return Ok(Box::new(MultiGzDecoder::new(file)));
        }
        if start.starts_with(ZSTD_MAGIC) {
            return Ok(Box::new(zstd::Decoder::with_buffer(file)?));
        }
        Ok(Box::new(file))
    }
}

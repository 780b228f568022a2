//! Reads and writes a sweep's progress file, and holds the lock that keeps two processes from writing it.
//!
//! The file has two lines of JSON: a small [`Header`], which other sweeps read too, and the [`SavedSweep`].

use super::command::{SweepCommand, TestedSystem};
use super::setup::Setup;
use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::commands::sweep::counted_runs::StoredRuns;
use crate::frontend::cli::formats::human_output::{counted, short_duration};
use seaworthy_engine::base::text::safe_text::portable_path;
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::engine::report::{Fingerprint, VERSION};
use seaworthy_log_parsers::printable;
use serde::{Deserialize, Serialize};
use std::fs::{self, File, TryLockError};
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::time::Duration;
use xxhash_rust::xxh3::xxh3_64;

/// The folder for progress files, below `--out`. It is hidden, so that `seaworthy.out/*` doesn't match it.
pub(crate) const PROGRESS_FOLDER: &str = ".progress";

const EXTENSION: &str = "sweep";

/// Raise this whenever an older version would misread a new file. Files in every earlier format must still be read.
const FORMAT: u32 = 1;

/// The maximum length of a version in a message, in characters.
const VERSION_LENGTH_MAX: usize = 40;

/// We try the lock several times, because the worker of a killed process holds it until it notices the kill.
const LOCK_ATTEMPTS: u32 = 20;
const LOCK_PAUSE: Duration = Duration::from_millis(50);

pub(crate) struct ProgressFile {
    path: PathBuf,
    command: SweepCommand,
    /// The operating system releases the lock when the process ends, even if it is killed.
    lock: Option<File>,
    /// The folders that didn't exist before we took the lock, the innermost first.
    created_folders: Vec<PathBuf>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    #[serde(flatten)]
    writer: Writer,
    command: SweepCommand,
    runs: u64,
    pub(super) wall_time: Duration,
    pub(super) is_complete: bool,
    /// A hash of the second line.
    checksum: Fingerprint,
}

/// The part of the header that every format must keep.
#[derive(Serialize, Deserialize)]
struct Writer {
    format: u32,
    version: String,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct SavedSweep {
    /// The version that wrote the file, unless it is this one.
    #[serde(skip)]
    pub(super) other_version: Option<String>,
    pub(crate) setup: Setup,
    pub(super) runs: StoredRuns,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum LockError {
    #[error("another process is running the same sweep")]
    Taken,
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl ProgressFile {
    pub(crate) fn of(tested: &TestedSystem, arguments: &SweepArguments) -> Self {
        let command = SweepCommand::of(tested, arguments);
        let folder = arguments.outcome.out.join(PROGRESS_FOLDER);
        let path_of = |command: &SweepCommand| folder.join(command.key()).with_extension(EXTENSION);
        let own = path_of(&command);
        let former = path_of(&command.with_former_branch_flag());
        let path = if !own.exists() && former.exists() { former } else { own };
        Self { path, command, lock: None, created_folders: Vec::new() }
    }

    pub(super) fn name(&self) -> String {
        portable_path(&self.path)
    }

    pub(super) fn refusal(&self, why: &str) -> Error {
        Error::Input(format!("cannot resume from {}: {why}", self.name()))
    }

    /// Like [`Self::refusal`], for a problem whose only remedy is to start the sweep from the beginning.
    pub(super) fn dead_end(&self, why: &str) -> Error {
        self.refusal(&format!("{why}\nTo start from the beginning, leave out --resume or delete that file."))
    }

    /// Does nothing if this process already holds the lock.
    pub(super) fn lock(&mut self) -> Result<(), LockError> {
        if self.lock.is_some() {
            return Ok(());
        }
        let missing = self
            .path
            .ancestors()
            .skip(1)
            .take_while(|folder| !folder.as_os_str().is_empty() && !folder.exists());
        self.created_folders = missing.map(Path::to_owned).collect();
        for _ in 0..LOCK_ATTEMPTS {
            fs::create_dir_all(self.folder())?;
            let file = match File::create(self.path.with_extension("lock")) {
                // Another sweep has just removed the empty folder.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                file => file?,
            };
            // Any other error counts as success: some network file systems have no locks, and saving without one is better
            // than not saving.
            let is_taken = matches!(file.try_lock(), Err(TryLockError::WouldBlock));
            if !is_taken {
                self.lock = Some(file);
                return Ok(());
            }
            std::thread::sleep(LOCK_PAUSE);
        }
        Err(LockError::Taken)
    }

    /// `None` if there is no file, or its first line is not valid.
    pub(super) fn header(&self) -> Option<Header> {
        header_at(&self.path)
    }

    /// Returns `None` if there is no file. The error message refers to the file as "it".
    pub(super) fn read(&self) -> Result<Option<SavedSweep>, String> {
        match fs::read(&self.path) {
            Ok(bytes) => parse(&bytes).map(Some),
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
                Ok(None)
            }
            Err(error) => Err(format!("it cannot be read: {error}")),
        }
    }

    /// Replaces the file in one step, so that a kill or a power loss leaves either the old progress or the new one.
    pub(super) fn write(&self, saved: &SavedSweep, is_complete: bool) -> io::Result<()> {
        let body = serde_json::to_vec(saved)?;
        let header = serde_json::to_vec(&Header {
            writer: Writer { format: FORMAT, version: VERSION.to_owned() },
            command: self.command.clone(),
            runs: saved.runs.summary.runs(),
            wall_time: saved.runs.wall_time,
            is_complete,
            checksum: Fingerprint(xxh3_64(&body)),
        })?;
        fs::create_dir_all(self.folder())?;
        seaworthy_search::files::replace(&self.path, &[&header[..], b"\n", &body, b"\n"].concat())
    }

    /// Gives the file a name that no sweep writes or reads, and returns that name.
    pub(super) fn set_aside(&self) -> io::Result<String> {
        let mut names = (1_u64..).map(|number| self.path.with_extension(format!("{EXTENSION}.old-{number}")));
        let free = names.find(|path| !path.exists()).expect("the names do not end");
        fs::rename(&self.path, &free).map(|()| portable_path(free))
    }

    pub(super) fn remove(&self) -> io::Result<()> {
        fs::remove_file(&self.path)
    }

    /// How the most similar other sweep with saved progress differs from this one. Its other shards don't count.
    pub(super) fn differences_from_closest_sweep(&self) -> Option<String> {
        let paths = self.folder().read_dir().ok()?.flatten().map(|entry| entry.path());
        let headers = paths
            .filter(|path| path.extension() == Some(EXTENSION.as_ref()))
            .filter_map(|path| header_at(&path));
        let differences = headers.map(|header| self.command.differences_of(&header.command));
        differences
            .filter(|phrases| !phrases.is_empty())
            .min_by_key(|phrases| (phrases.len(), phrases.clone()))
            .map(listed)
    }

    fn folder(&self) -> &Path {
        self.path.parent().expect("the file is in the progress folder")
    }
}

impl Drop for ProgressFile {
    /// Removes the lock file and any empty folders, unless progress was saved. `remove_dir` leaves non-empty folders alone.
    fn drop(&mut self) {
        if self.lock.is_some() && !self.path.exists() {
            let _ = fs::remove_file(self.path.with_extension("lock"));
            self.lock = None;
            let _ = fs::remove_dir(self.folder());
            for folder in &self.created_folders {
                let _ = fs::remove_dir(folder);
            }
        }
    }
}

impl Header {
    pub(super) fn extent(&self) -> String {
        extent(self.runs, self.wall_time)
    }
}

/// Describes an amount of progress, such as `1,200 runs in 35s`.
pub(super) fn extent(runs: u64, wall_time: Duration) -> String {
    format!("{} in {}", counted(runs, "run"), short_duration(wall_time))
}

fn header_at(path: &Path) -> Option<Header> {
    let mut line = Vec::new();
    BufReader::new(File::open(path).ok()?).read_until(b'\n', &mut line).ok()?;
    serde_json::from_slice(&line).ok()
}

fn parse(bytes: &[u8]) -> Result<SavedSweep, String> {
    let mut lines = bytes.trim_ascii_end().splitn(2, |byte| *byte == b'\n');
    let first = lines.next().unwrap_or_default();
    let damaged = |error: serde_json::Error| format!("it is damaged: {error}");
    let writer: Writer = serde_json::from_slice(first).map_err(damaged)?;
    let version = printable(&writer.version, VERSION_LENGTH_MAX);
    if FORMAT < writer.format {
        return Err(format!(
            "Seaworthy {version} wrote it in format {}, which needs a newer version",
            writer.format
        ));
    }
    let header: Header = serde_json::from_slice(first).map_err(damaged)?;
    let body = lines.next().unwrap_or_default();
    if xxh3_64(body) != header.checksum.0 {
        return Err("it is damaged: it was cut short or changed".into());
    }
    let saved = serde_json::from_slice(body)
        .map_err(|error| format!("Seaworthy {version} wrote it, and this build cannot read it: {error}"))?;
    Ok(SavedSweep { other_version: Some(version).filter(|version| version != VERSION), ..saved })
}

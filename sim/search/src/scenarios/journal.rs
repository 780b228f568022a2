//! Keeps a journal on disk of the runs that are in progress and those that have failed, so that another process can
//! report them if this one dies from a signal.
//!
//! Nothing is written until [`open`] names a folder. Write errors are ignored, because the runs matter more than the
//! journal.

use seaworthy_engine::scenarios::model::Scenario;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::fs::{self, File};
use std::io::{Seek, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread::{self, ThreadId};

/// The file with one line per failure.
const FAILURES: &str = "failures";

static FOLDER: OnceLock<PathBuf> = OnceLock::new();

static SLOTS: Mutex<Vec<Slot>> = Mutex::new(Vec::new());

/// A file for one run in progress, named by its position in [`SLOTS`].
struct Slot {
    /// The thread that currently uses the file.
    user: Option<ThreadId>,
    file: Arc<File>,
}

/// Everything that is needed to repeat a run.
#[derive(Serialize, Deserialize)]
pub enum NotedRun<'a> {
    /// The command-line argument that selects the scenario, and the seed. This is much shorter to write.
    Named(Cow<'a, str>, u64),
    /// The whole scenario, and the seed.
    Whole(Box<Cow<'a, Scenario>>, u64),
}

/// Removes a run from the journal when it is dropped.
pub struct InProgress {
    slot: usize,
    file: Arc<File>,
}

/// Starts the journal in this folder.
pub fn open(folder: &Path) {
    FOLDER.get_or_init(|| folder.to_owned());
}

/// Records the run that this thread is starting, unless a caller has already done so.
pub(crate) fn begin<'a>(run: impl FnOnce() -> NotedRun<'a>) -> Option<InProgress> {
    let noted = claim_slot(FOLDER.get()?)?;
    noted.set_first_line(serde_json::to_vec(&run()).ok()?);
    Some(noted)
}

/// Like `begin`, but identifies the run by its scenario's argument. This does nothing for a pipe, which can't be read
/// again.
pub fn begin_named(argument: &str, seed: u64) -> Option<InProgress> {
    let is_pipe = ["-", "/dev/", "/proc/"].iter().any(|start| argument.starts_with(start));
    let is_playground_link = argument.contains("#run=");
    if is_pipe || is_playground_link { None } else { begin(|| NotedRun::Named(argument.into(), seed)) }
}

/// Claims an unused file for this thread. Returns `None` if the thread already holds one.
fn claim_slot(folder: &Path) -> Option<InProgress> {
    let mut slots = SLOTS.lock().ok()?;
    let thread = Some(thread::current().id());
    if slots.iter().any(|slot| slot.user == thread) {
        return None;
    }
    let slot = slots.iter().position(|slot| slot.user.is_none()).unwrap_or(slots.len());
    if slot == slots.len() {
        let file = File::create(folder.join(slot.to_string())).ok()?;
        slots.push(Slot { user: None, file: Arc::new(file) });
    }
    slots[slot].user = thread;
    Some(InProgress { slot, file: Arc::clone(&slots[slot].file) })
}

impl InProgress {
    fn set_first_line(&self, mut line: Vec<u8>) {
        line.push(b'\n');
        let mut file = &*self.file;
        let _ = file.rewind().and_then(|()| file.write_all(&line));
    }
}

impl Drop for InProgress {
    fn drop(&mut self) {
        self.set_first_line(Vec::new());
        if let Ok(mut slots) = SLOTS.lock() {
            slots[self.slot].user = None;
        }
    }
}

/// Appends the failure that the closure returns, if any.
pub fn add_failure<T: Serialize>(failure: impl FnOnce() -> Option<T>) {
    if let Some(folder) = FOLDER.get()
        && let Some(Ok(line)) = failure().as_ref().map(serde_json::to_string)
        && let Ok(mut file) = File::options().create(true).append(true).open(folder.join(FAILURES))
    {
        let _ = file.write_all((line + "\n").as_bytes());
    }
}

/// Reads the runs that were still in progress when a process ended.
pub fn unfinished_runs(folder: &Path) -> Vec<NotedRun<'static>> {
    let files = (0_u32..).map_while(|slot| fs::read(folder.join(slot.to_string())).ok());
    files.filter_map(|bytes| parse(bytes.split(|byte| *byte == b'\n').next()?)).collect()
}

/// Reads the failures that a process recorded, in order.
pub fn failures<T: DeserializeOwned>(folder: &Path) -> Vec<T> {
    let bytes = fs::read(folder.join(FAILURES)).unwrap_or_default();
    bytes.split(|byte| *byte == b'\n').filter_map(parse).collect()
}

/// Parses one line of the journal. Returns `None` if the line is incomplete.
pub fn parse<T: DeserializeOwned>(line: &[u8]) -> Option<T> {
    // `from_slice` would compile the scenario deserializer a second time.
    serde_json::from_str(str::from_utf8(line).ok()?).ok()
}

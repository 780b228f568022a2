//! Checks the files of one run's clients as a single history, and detects such files when they are checked
//! separately.

use super::dependence::Dependence;
use super::{FileError, FileOptions, FileReport, judge, reopenable};
use crate::formats::{Events, ReadOptions};
use crate::report::ReportedVerdict;
use std::fmt;
use std::io::{self, Cursor, Read};

/// A file of at most this many bytes is read and closed at once, so that we can join more files than a
/// process may have open.
const CLOSED_MAX: u64 = 1 << 20;

/// A file for [`check_joined`].
#[non_exhaustive]
pub struct NamedFile<'a> {
    /// The name to show in reports.
    pub name: String,
    /// Opens the file for reading from the start.
    pub open: Box<dyn FnMut() -> io::Result<Box<dyn Read>> + 'a>,
    /// If this is false, `open` is called only once.
    pub can_be_opened_again: bool,
}

impl<'a> NamedFile<'a> {
    /// A file that can be opened any number of times.
    pub fn new(name: impl Into<String>, open: impl FnMut() -> io::Result<Box<dyn Read>> + 'a) -> Self {
        Self { name: name.into(), open: Box::new(open), can_be_opened_again: true }
    }
}

impl fmt::Debug for NamedFile<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NamedFile").field("name", &self.name).finish_non_exhaustive()
    }
}

/// Like [`check_file`](super::check_file), for a single history that is spread over several clients' files.
///
/// Events are ordered by time, so all the times must come from the same clock. Clients in different files are treated
/// as distinct, even if they share a name. All operations are kept in memory.
///
/// # Errors
/// Fails if a file is unreadable or invalid, or if the files are incompatible.
pub fn check_joined(files: &mut [NamedFile<'_>], options: &FileOptions) -> Result<FileReport, FileError> {
    if files.is_empty() {
        return Err(FileError::CannotJoin("there is no history".to_owned()));
    }
    let mut openers = Vec::new();
    let mut can_be_opened_again = true;
    for NamedFile { name, open, can_be_opened_again: is_file } in files {
        let (open, is_whole) =
            reopenable(open, *is_file).map_err(|error| FileError::in_file(name, error.into()))?;
        openers.push((&*name, open));
        can_be_opened_again &= is_whole;
    }
    let mut options = options.clone();
    options.reading.uses_times = Some(true);
    options.in_memory = true;
    let mut open = |reading: &ReadOptions| {
        let mut readers = Vec::new();
        for (name, open) in &mut openers {
            let reader =
                open().and_then(closed_if_short).map_err(|error| FileError::in_file(name, error.into()))?;
            readers.push(((*name).clone(), reader));
        }
        Events::joined(readers, reading).map_err(|(name, error)| FileError::in_file(&name, error))
    };
    judge(&mut open, can_be_opened_again, &options)
}

fn closed_if_short(mut reader: Box<dyn Read>) -> io::Result<Box<dyn Read>> {
    let mut start = Vec::new();
    let is_whole = (reader.by_ref().take(CLOSED_MAX).read_to_end(&mut start)? as u64) < CLOSED_MAX;
    Ok(if is_whole { Box::new(Cursor::new(start)) } else { Box::new(Cursor::new(start).chain(reader)) })
}

/// Looks for separately checked files that appear to come from the same run. Their reports are updated to say that the
/// verdict rests on the guess that each file is a complete history.
pub fn notice_shared_runs(files: &mut [(&str, &mut FileReport)]) {
    for index in 0..files.len() {
        let report = &*files[index].1;
        let would_pass = match report.report.verdict {
            ReportedVerdict::Linearizable if 0 < report.answered => false,
            ReportedVerdict::NotLinearizable(_) => true,
            _ => continue,
        };
        let shares_run = |other: &FileReport| {
            // A file with only reads does not reveal its workload.
            let may_be_same =
                other.workload == report.workload || !other.extent.has_changes || !report.extent.has_changes;
            may_be_same && report.extent.shares_run_with(&other.extent)
        };
        let mut others = files[..index].iter().rev().chain(&files[index + 1..]);
        let Some((name, _)) = others.find(|(_, other)| shares_run(other)) else { continue };
        let dependence = Dependence {
            convention: format!("it is checked alone, but seems to be from the same run as {name}"),
            flag: "--join".to_owned(),
            confirmation: "--separate".to_owned(),
            is_certain: false,
            would_pass,
        };
        files[index].1.dependences.insert(0, dependence);
        files[index].1.rests_on_guess = true;
    }
}

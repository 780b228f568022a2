//! Keeps the outputs of failed runs, so that a sweep can build a run's trace and history without asking the process
//! again.

use seaworthy_engine::base::collections::sorted_map::SortedMap;
use std::sync::{Mutex, MutexGuard};

/// The outputs of a longer run are not kept.
const RUN_BYTES_MAX: usize = 4 << 20;

/// The size limit for all runs that are waiting to be recorded.
const ALL_BYTES_MAX: usize = 256 << 20;

/// An [`OutputLog`] is stored in pieces of this size, because one growing buffer would be copied again and again.
const PIECE_BYTES: usize = 8 << 10;

/// The lines of one run.
#[derive(Default)]
pub struct OutputLog {
    /// The pieces that have no room for another line.
    full: Vec<String>,
    /// The piece that is being filled.
    last: String,
    /// The size of all lines, including those that were dropped.
    bytes: usize,
}

impl OutputLog {
    /// Adds a line, unless the run is too long.
    pub(super) fn push(&mut self, line: &str) {
        self.bytes += line.len() + 1;
        if RUN_BYTES_MAX < self.bytes {
            self.full.clear();
            return;
        }
        if self.last.capacity() <= self.last.len() + line.len() {
            self.full.push(std::mem::replace(&mut self.last, String::with_capacity(PIECE_BYTES)));
        }
        self.last.push_str(line);
        self.last.push('\n');
    }
}

/// The output logs of failed runs, keyed by seed and fingerprint.
#[derive(Default)]
pub struct KeptOutputs(Mutex<SortedMap<SeedAndFingerprint, OutputLog>>);

type SeedAndFingerprint = (u64, u64);

impl KeptOutputs {
    pub fn add(&self, run: SeedAndFingerprint, log: OutputLog) {
        let mut logs = self.logs();
        if log.bytes <= RUN_BYTES_MAX && logs.values().map(|log| log.bytes).sum::<usize>() < ALL_BYTES_MAX {
            logs.insert(run, log);
        }
    }

    pub fn take(&self, run: SeedAndFingerprint) -> Option<Vec<String>> {
        let OutputLog { full, last, .. } = self.logs().remove(&run)?;
        let lines = full.iter().chain([&last]).flat_map(|piece| piece.split_terminator('\n'));
        Some(lines.map(str::to_owned).collect())
    }

    fn logs(&self) -> MutexGuard<'_, SortedMap<SeedAndFingerprint, OutputLog>> {
        self.0.lock().expect("nothing panics while it holds the lock")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_of_a_run_are_kept_whole_or_not_at_all() {
        for (length, is_kept) in
            [(0, true), (PIECE_BYTES - 3, true), (3 * PIECE_BYTES, true), (RUN_BYTES_MAX, false)]
        {
            let lines = vec!["a".to_owned(), "b".repeat(length), "c\r".to_owned()];
            let kept = KeptOutputs::default();
            let mut log = OutputLog::default();
            lines.iter().for_each(|line| log.push(line));
            kept.add((1, 2), log);
            assert_eq!(kept.take((2, 2)), None);
            assert_eq!(kept.take((1, 2)), is_kept.then_some(lines));
            assert_eq!(kept.take((1, 2)), None);
        }
    }
}

//! Counts a server's file operations until a fault is due. Repeated operations usually don't count, so the rename of a
//! manifest is as likely a target as a thousand appends to a log together.

use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::scenarios::model::{CrashPoint, FileFault};
use std::collections::BTreeSet;

/// How many files of a series are counted, such as the first few segments that a merge deletes.
const FILES_PER_SERIES: usize = 3;

#[derive(Debug)]
pub struct Countdown {
    pub(crate) fault: FileFault,
    /// Whether the resulting power loss tears a write.
    pub(crate) tears: bool,
    /// Whether only the sync of a file that has grown counts.
    pub(crate) awaits_growth: bool,
    nth: u32,
    pub(crate) counts_all: bool,
    pub count: u32,
    /// The paths that have been counted, by the point in the operation and by the series of files.
    counted: SortedMap<(CrashPoint, String), BTreeSet<String>>,
}

impl Countdown {
    /// The arguments are the fields of the action `file_fault`.
    pub fn new(fault: FileFault, nth: u32, counts_all: bool) -> Self {
        Self {
            fault,
            tears: false,
            awaits_growth: false,
            nth,
            counts_all,
            count: 0,
            counted: SortedMap::new(),
        }
    }

    pub(crate) fn after_growth(self, awaits_growth: bool) -> Self {
        Self { awaits_growth: awaits_growth && self.fault != FileFault::FailRead, ..self }
    }

    /// The number of the read that the host must fail, if that is the fault.
    pub(crate) fn failing_read(&self) -> Option<u32> {
        (self.fault == FileFault::FailRead).then_some(self.nth)
    }

    /// The countdown of the action `tear_write`.
    pub(crate) fn to_tear(nth: u32, counts_all: bool) -> Self {
        Self { tears: true, ..Self::new(FileFault::Crash, nth, counts_all) }
    }

    /// Notes that an operation on the file at `path` has reached a `point`. Returns whether the fault is due there.
    pub fn reach(&mut self, point: CrashPoint, path: &str) -> bool {
        use CrashPoint::*;
        let can_happen = match self.fault {
            FileFault::HangSync => matches!(point, BeforeSync | BeforeDirectorySync),
            FileFault::FailSync => matches!(point, AfterSync | AfterDirectorySync),
            // The simulator sees no reads, so the host counts them.
            FileFault::FailRead => false,
            // Whether a write can be torn depends on its bytes, so the caller counts those.
            FileFault::Crash if self.tears => false,
            // At any other point, the files are in the same state as at one of these.
            FileFault::Crash | FileFault::Kill | FileFault::FillDisk => matches!(
                point,
                AfterCreate
                    | BeforeAppend
                    | MidAppend
                    | AfterSync
                    | AfterRename
                    | AfterDirectorySync
                    | AfterDelete
            ),
        };
        can_happen && self.count(point, path)
    }

    /// Like `reach`, for an operation at which the fault can happen.
    pub(crate) fn count(&mut self, point: CrashPoint, path: &str) -> bool {
        if self.counts_all || self.remember_if_new(point, path) {
            self.count += 1;
        }
        self.nth <= self.count
    }

    /// Returns whether this file is new at this point, and among the first of its series.
    fn remember_if_new(&mut self, point: CrashPoint, path: &str) -> bool {
        let paths = self.counted.get_or_default((point, series(path)));
        paths.len() < FILES_PER_SERIES && paths.insert(path.to_owned())
    }
}

/// How many of these points, each with the path of its file, a `file_fault` counts.
pub fn count_file_operations(points: &[(CrashPoint, &str)], fault: FileFault) -> u32 {
    let mut countdown = Countdown::new(fault, u32::MAX, false);
    for (point, path) in points {
        countdown.reach(*point, path);
    }
    countdown.count
}

/// The name of the series that a file belongs to, which is its path with `#` for each word that contains a digit.
fn series(path: &str) -> String {
    let words = path.split(|letter: char| !letter.is_alphanumeric());
    let has_digit = |word: &str| word.bytes().any(|byte| byte.is_ascii_digit());
    Vec::from_iter(words.map(|word| if has_digit(word) { "#" } else { word })).join("/")
}

#[cfg(test)]
mod tests {
    use super::*;
    use CrashPoint::{AfterDelete, AfterRename, AfterSync, BeforeSync, MidAppend};

    #[test]
    fn repetitions_and_the_rest_of_a_series_do_not_count() {
        let operations = [
            (MidAppend, "/log"),
            (BeforeSync, "/log"),
            (AfterSync, "/log"),
            (MidAppend, "/log"),
            (AfterSync, "/log"),
            (AfterDelete, "/09.seg"),
            (AfterDelete, "/0a.seg"),
            (AfterDelete, "/0b.seg"),
            (AfterDelete, "/0c.seg"),
            (AfterDelete, "/0c.index"),
            (AfterSync, "/manifest.new"),
            (AfterRename, "/manifest.new"),
        ];
        let targets = |fault, counts_all| {
            Vec::from_iter((1..).map_while(|nth| {
                let mut countdown = Countdown::new(fault, nth, counts_all);
                operations.iter().position(|(point, path)| countdown.reach(*point, path))
            }))
        };
        assert_eq!(targets(FileFault::Crash, false), [0, 2, 5, 6, 7, 9, 10, 11]);
        assert_eq!(targets(FileFault::FailSync, false), [2, 10]);
        assert_eq!(targets(FileFault::HangSync, false), [1]);
        assert_eq!(targets(FileFault::Crash, true), [0, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
    }
}

//! Measures the typical gap between two steps in which a server does some work. A short stall lasts for a few of these
//! gaps.

use std::collections::VecDeque;

/// How many of the most recent gaps are considered.
const GAPS: usize = 15;
/// The gap that is assumed until one has been measured, in nanoseconds.
const FIRST_GAP: u64 = 1_000_000;

#[derive(Default)]
pub(super) struct Pace {
    /// The time of the last step in which the server made a system call.
    last_work: Option<u64>,
    gaps: VecDeque<u64>,
    /// Whether only the end of a stall has caused this step. If its gap counted, stalls would make each other longer.
    pub(super) follows_stall: bool,
}

impl Pace {
    /// Records that the server made a system call in the step that began at `step`.
    pub(super) fn on_call(&mut self, step: u64) {
        if let Some(last) = self.last_work.replace(step).filter(|last| *last < step && !self.follows_stall) {
            self.gaps.truncate(GAPS - 1);
            self.gaps.push_front(step - last);
        }
    }

    /// The median of the recent gaps, in nanoseconds.
    pub(super) fn gap(&self) -> u64 {
        let mut gaps = Vec::from(self.gaps.clone());
        gaps.sort_unstable();
        gaps.get(gaps.len() / 2).copied().unwrap_or(FIRST_GAP)
    }
}

//! Sends the simulator the parts of a server's output that may report a programming mistake, such as a `KeyError` and its traceback.

use crate::kernel::Kernel;
use seaworthy_log_parsers::phrases::{Excerpt, PHRASE_BYTES_MAX, may_report_finding, may_report_mistake};
use std::collections::VecDeque;

/// At least this much output is sent before and after each matching phrase. Python prints the stack before its message,
/// and other languages print it afterwards.
const CONTEXT_BYTES: usize = 32 << 10;

/// Only the sources that wrote most recently keep their context, because a script can start any number of processes.
const SOURCES_MAX: usize = 64;

/// A sanitizer begins a new write for its headline, so the marker is within this many bytes.
const HEADLINE_BYTES: usize = 512;

/// The target id for a process's stderr, wherever it is redirected.
pub(super) const ANY_STDERR: u64 = u64::MAX;

/// The recent output of each source, with the most recent writer first.
#[derive(Default)]
pub(super) struct Excerpts(VecDeque<Source>);

#[derive(Default)]
struct Source {
    /// The process id, and the id of the stream or file that the process writes to.
    id: (u64, u64),
    unsent: Vec<u8>,
    /// How many more bytes belong to the context of the last phrase.
    bytes_due: usize,
    has_gap: bool,
}

impl Excerpts {
    /// The current process has written to the output stream or log file with this id.
    pub(super) fn on_write(&mut self, kernel: &mut Kernel, target: u64, bytes: &[u8]) {
        // Test commands and health checks are not under test, and a file that is named like a log may hold a database.
        if !kernel.reports_failures() || memchr::memchr(0, bytes).is_some() {
            return;
        }
        if let Some(excerpt) = self.source((kernel.pid() as u64, target)).add(bytes) {
            kernel.output.push_uncounted("log_excerpts", &excerpt);
        }
    }

    /// Handles a write by the current process to something that isn't a log. Such a target is treated as a log from the
    /// first sanitizer finding onwards, if `may_hold_findings` returns true.
    pub(super) fn on_other_write(
        &mut self,
        kernel: &mut Kernel,
        target: u64,
        bytes: &[u8],
        may_hold_findings: impl Fn() -> bool,
    ) {
        let is_followed = self.0.iter().any(|source| source.id == (kernel.pid() as u64, target));
        let headline = &bytes[..bytes.len().min(HEADLINE_BYTES)];
        if is_followed || may_report_finding(headline) && may_hold_findings() {
            self.on_write(kernel, target, bytes);
        }
    }

    /// Finds or creates a source, and moves it to the front.
    fn source(&mut self, id: (u64, u64)) -> &mut Source {
        let known = self.0.iter().position(|source| source.id == id).and_then(|at| self.0.remove(at));
        self.0.truncate(SOURCES_MAX - 1);
        self.0.push_front(known.unwrap_or_else(|| Source { id, ..Source::default() }));
        &mut self.0[0]
    }
}

impl Source {
    /// Buffers output, and returns an excerpt if the output contains a phrase or closely follows one.
    fn add(&mut self, bytes: &[u8]) -> Option<Excerpt> {
        // A phrase can be split between two writes.
        let unsearched = self.unsent.len().saturating_sub(PHRASE_BYTES_MAX);
        self.unsent.extend_from_slice(bytes);
        if may_report_mistake(&self.unsent[unsearched..]) {
            self.bytes_due = CONTEXT_BYTES;
        } else if 0 < self.bytes_due {
            self.bytes_due = self.bytes_due.saturating_sub(bytes.len());
        } else {
            if 2 * CONTEXT_BYTES < self.unsent.len() {
                self.unsent.drain(..self.unsent.len() - CONTEXT_BYTES);
                self.has_gap = true;
            }
            return None;
        }
        let text = String::from_utf8_lossy(&self.unsent).into_owned();
        self.unsent.clear();
        Some(Excerpt { source: self.id, follows_gap: std::mem::take(&mut self.has_gap), text })
    }
}

//! Searches a node's output and log files for the lines that the system file forbids. Each pattern is an assertion.

use super::assertions::Assertion;
use crate::kernel::Kernel;
use seaworthy_wire::commands::Commands;
use seaworthy_wire::host::Call;
use std::collections::{BTreeMap, BTreeSet};

/// At least this many bytes of an unfinished line are kept.
const KEPT_LENGTH: usize = 16 << 10;

/// The state of the search. It is empty on hosts that aren't nodes.
#[derive(Default)]
pub(super) struct ForbiddenLines {
    /// The pattern of each assertion, by name. A pattern matches a whole line.
    patterns: BTreeMap<String, String>,
    /// The path patterns that identify log files.
    log_files: Vec<String>,
    /// The ids of files that weren't logs when first written. This cache stays empty if there are patterns, because the
    /// search must then notice renames.
    other_files: BTreeSet<u64>,
    /// The unfinished line of each file or output stream, by id.
    open_lines: BTreeMap<u64, OpenLine>,
    has_seen_line: bool,
    has_reported_other_file: bool,
}

#[derive(Default)]
struct OpenLine {
    /// What a report puts before the line: the path of a file and a colon, or nothing.
    label: String,
    bytes: Vec<u8>,
    is_checked: bool,
}

impl ForbiddenLines {
    pub(super) fn new(commands: &Commands) -> Self {
        let patterns =
            commands.forbidden_lines.iter().map(|(name, text)| (name.clone(), format!("*{text}*")));
        let log_files = commands.log_files.clone().unwrap_or_else(|| vec!["*.log".into()]);
        Self { patterns: patterns.collect(), log_files, ..Self::default() }
    }

    pub(super) fn on_print(&mut self, kernel: &mut Kernel, stream: u64, bytes: &[u8]) {
        if !self.patterns.is_empty() {
            self.add(stream, String::new(), bytes).iter().for_each(|result| result.state(kernel));
        }
    }

    /// The file's path, or `None` if the file isn't a log.
    pub(super) fn path_of_log(&mut self, file: u64, path: &dyn Fn() -> Vec<u8>) -> Option<Vec<u8>> {
        if self.other_files.contains(&file) {
            return None;
        }
        let path = path();
        let is_log = self.log_files.iter().any(|pattern| matches(pattern, &path));
        if !is_log && self.patterns.is_empty() {
            self.other_files.insert(file);
        }
        is_log.then_some(path)
    }

    pub(super) fn on_log_write(&mut self, kernel: &mut Kernel, file: u64, path: &[u8], bytes: &[u8]) {
        if !self.patterns.is_empty() {
            let label = format!("{}: ", String::from_utf8_lossy(path));
            self.add(file, label, bytes).iter().for_each(|result| result.state(kernel));
        }
    }

    /// Tells the simulator about words in a file that isn't searched, because that file may be the program's only log.
    /// A bare number, such as a process id, is no log.
    pub(super) fn on_other_write(&mut self, kernel: &mut Kernel, bytes: &[u8]) {
        if self.patterns.is_empty() || self.has_seen_line || self.has_reported_other_file {
            return;
        }
        if is_text(bytes) && bytes.iter().any(u8::is_ascii_alphabetic) {
            self.has_reported_other_file = true;
            kernel.output.call(&Call::TextInOtherFile);
        }
    }

    /// Checks the unfinished lines at the end of a step, because the node may crash before it finishes them.
    pub(super) fn check_open_lines(&mut self, kernel: &mut Kernel) {
        for line in self.open_lines.values_mut().filter(|line| !line.is_checked) {
            line.check(&self.patterns).iter().for_each(|result| result.state(kernel));
        }
    }

    fn add(&mut self, source: u64, label: String, bytes: &[u8]) -> Vec<Assertion> {
        let mut line = OpenLine { label, ..self.open_lines.remove(&source).unwrap_or_default() };
        let mut results = Vec::new();
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            line.bytes.extend_from_slice(piece);
            line.is_checked = false;
            if piece.ends_with(b"\n") || 2 * KEPT_LENGTH < line.bytes.len() {
                results.extend(line.check(&self.patterns));
                let kept = if piece.ends_with(b"\n") { 0 } else { KEPT_LENGTH };
                line.bytes.drain(..line.bytes.len() - kept);
            }
        }
        if !line.bytes.is_empty() {
            self.open_lines.insert(source, line);
        }
        // An assertion counts as reached only if there has been text to search. A write-ahead log is often called *.log too.
        if !self.has_seen_line && is_text(bytes) {
            self.has_seen_line = true;
            let reached = |name: &String| Assertion { name: name.clone(), holds: true, text: String::new() };
            results.splice(..0, self.patterns.keys().map(reached));
        }
        results
    }
}

impl OpenLine {
    fn check(&mut self, patterns: &BTreeMap<String, String>) -> Vec<Assertion> {
        self.is_checked = true;
        let text = || format!("{}{}", self.label, String::from_utf8_lossy(self.bytes.trim_ascii()));
        let found = patterns.iter().filter(|(_, pattern)| matches(pattern, &self.bytes));
        found.map(|(name, _)| Assertion { name: name.clone(), holds: false, text: text() }).collect()
    }
}

/// Whether the bytes look like text. They must not be blank, and may contain only the control characters that terminals use.
fn is_text(bytes: &[u8]) -> bool {
    !bytes.trim_ascii().is_empty() && bytes.iter().all(|byte| b' ' <= *byte || b"\t\n\r\x1b".contains(byte))
}

/// Whether the whole text fits the pattern, in which `*` stands for any bytes.
pub(super) fn matches<'a>(pattern: &str, text: &'a [u8]) -> bool {
    let mut parts = pattern.split('*').map(str::as_bytes);
    let Some(rest) = parts.next().and_then(|first| text.strip_prefix(first)) else { return false };
    let Some(last) = parts.next_back() else { return rest.is_empty() };
    let skip_past =
        |rest: &'a [u8], part: &[u8]| Some(&rest[memchr::memmem::find(rest, part)? + part.len()..]);
    parts.try_fold(rest, skip_past).is_some_and(|rest| rest.ends_with(last))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stands_for_any_text_and_all_else_for_itself() {
        let text = b"/data/a.log";
        for pattern in ["/data/a.log", "*", "*.log", "/data/*", "/*a*a*a*g", "**.log*"] {
            assert!(matches(pattern, text), "{pattern}");
        }
        for pattern in ["/data", "a.log", "*.lo", "*log*data*", "/data/a.l*.log", "*.?og"] {
            assert!(!matches(pattern, text), "{pattern}");
        }
    }
}

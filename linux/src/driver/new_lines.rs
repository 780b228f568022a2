//! Reports the lines of a node's log whose shapes are new. A run that is not recorded sends no others.

use crate::kernel::Kernel;
use seaworthy_protocol::log_lines::{NewLine, Shape};
use std::collections::{BTreeMap, BTreeSet};

/// The rest of a longer line is dropped.
const LONGEST_LINE: usize = 4 << 10;
/// Of one start.
const MOST_LINES: usize = 4_096;
/// A line with a random word always has a new shape, but the same punctuation. It must leave room for the others.
const MOST_PER_PUNCTUATION: usize = 128;

#[derive(Default)]
pub(super) struct NewLines {
    /// By the id of a file or an output stream.
    open_lines: BTreeMap<u64, Vec<u8>>,
    /// The words of the shapes, by their punctuation.
    shapes: BTreeMap<u64, BTreeSet<u64>>,
    reported: usize,
    /// The file or stream of the last line, if that was reported.
    last_source: Option<u64>,
}

impl NewLines {
    /// `file` is the path of a log file.
    pub(super) fn on_write(&mut self, kernel: &mut Kernel, source: u64, file: Option<&[u8]>, bytes: &[u8]) {
        for text in self.add(source, bytes) {
            let file = file.map(|path| String::from_utf8_lossy(path).into_owned());
            kernel.output.push_uncounted("new_lines", &NewLine { text, file });
        }
    }

    fn add(&mut self, source: u64, mut bytes: &[u8]) -> Vec<String> {
        let (mut line, mut new) = (self.open_lines.remove(&source).unwrap_or_default(), Vec::new());
        while !bytes.is_empty() && self.reported < MOST_LINES {
            let end = memchr::memchr(b'\n', bytes);
            line.extend_from_slice(&bytes[..end.unwrap_or(bytes.len()).min(LONGEST_LINE - line.len())]);
            let Some(end) = end else {
                self.open_lines.insert(source, line);
                break;
            };
            new.extend(self.end_line(source, line.trim_ascii_end()));
            line.clear();
            bytes = &bytes[end + 1..];
        }
        new
    }

    fn end_line(&mut self, source: u64, line: &[u8]) -> Option<String> {
        // Only the place below it tells a function in a stack of Go from a message.
        let continues = self.last_source.take() == Some(source) && line.starts_with(b"\t");
        // A file with the name of a log may hold a database.
        if line.is_empty() || line.iter().any(|byte| byte.is_ascii_control() && !b"\t\r\x1b".contains(byte)) {
            return None;
        }
        let Shape { punctuation, words } = Shape::of(line);
        let known = self.shapes.entry(punctuation).or_default();
        (known.len() < MOST_PER_PUNCTUATION && known.insert(words) || continues).then(|| {
            (self.reported, self.last_source) = (self.reported + 1, Some(source));
            String::from_utf8_lossy(line).into_owned()
        })
    }
}

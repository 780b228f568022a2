//! Reports each line of a node's log whose shape hasn't appeared before. Unless the run is recorded, the simulator
//! receives only these lines.
//!
//! Lines with random words always have a new shape, so there are caps. Errors have caps of their own, which a flood of ordinary lines
//! cannot use up, and the simulator is told when a cap drops a line.

use crate::kernel::Kernel;
use seaworthy_log_parsers::log_lines::{LineClass, NewLine, Shape};
use std::collections::{BTreeMap, BTreeSet};

/// The rest of a longer line is dropped.
const LINE_BYTES_MAX: usize = 4 << 10;
/// The most lines of each class that one start of a node reports.
const LINES_MAX: usize = 4_096;
/// Once a family has this many shapes, a line must have an unusual word to be reported.
const SHAPES_PER_FAMILY_MAX: usize = 128;
/// If one position in a family has had this many different words, it holds data, and no word there is unusual.
const WORDS_PER_POSITION_MAX: usize = 64;

#[derive(Default)]
pub(super) struct NewLines {
    /// The unfinished line of each file or output stream, by id.
    open_lines: BTreeMap<u64, Vec<u8>>,
    /// The shapes that were reported.
    shapes: BTreeSet<Shape>,
    families: BTreeMap<(LineClass, u64), Family>,
    reported: BTreeMap<LineClass, usize>,
    /// The classes in which a cap has dropped a line.
    dropped: BTreeSet<LineClass>,
    /// The file or stream of the previous line, if that line was reported.
    last_source: Option<u64>,
}

/// The lines of one class that have the same punctuation.
#[derive(Default)]
struct Family {
    shapes: usize,
    /// The hashes of the words that have appeared at each position.
    words: Vec<BTreeSet<u64>>,
}

impl NewLines {
    /// Handles a write to an output stream or a log file. `file` is the path, if it is a file.
    pub(super) fn on_write(&mut self, kernel: &mut Kernel, source: u64, file: Option<&[u8]>, bytes: &[u8]) {
        let dropped_before = self.dropped.len();
        for text in self.add(source, bytes) {
            let file = file.map(|path| String::from_utf8_lossy(path).into_owned());
            kernel.output.push_uncounted("new_lines", &NewLine { text, file });
        }
        if dropped_before < self.dropped.len() {
            self.dropped.iter().for_each(|class| kernel.output.push_uncounted("dropped_lines", class));
        }
    }

    /// Appends to the source's unfinished line, and returns the completed lines that should be reported.
    fn add(&mut self, source: u64, mut bytes: &[u8]) -> Vec<String> {
        let mut line = self.open_lines.remove(&source).unwrap_or_default();
        let mut new = Vec::new();
        while !bytes.is_empty() {
            let end = memchr::memchr(b'\n', bytes);
            line.extend_from_slice(&bytes[..end.unwrap_or(bytes.len()).min(LINE_BYTES_MAX - line.len())]);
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
        // In a Go stack trace, only the indented line that follows distinguishes a function from a message, so that
        // line is reported too.
        let continues = self.last_source.take() == Some(source) && line.starts_with(b"\t");
        // A file with the name of a log may hold a database.
        if line.is_empty() || line.iter().any(|byte| byte.is_ascii_control() && !b"\t\r\x1b".contains(byte)) {
            return None;
        }
        let shape = Shape::of(line);
        if !continues && self.shapes.contains(&shape) {
            return None;
        }
        let class = LineClass::of(line);
        let reported = self.reported.entry(class).or_default();
        let has_room = *reported < LINES_MAX
            && (continues || self.families.entry((class, shape.punctuation)).or_default().admits(line));
        if !has_room {
            self.dropped.insert(class);
            return None;
        }
        *reported += 1;
        self.shapes.insert(shape);
        self.last_source = Some(source);
        Some(String::from_utf8_lossy(line).into_owned())
    }
}

impl Family {
    /// Decides whether to report a line with a new shape.
    fn admits(&mut self, line: &[u8]) -> bool {
        let mut has_unusual_word = false;
        for (position, word) in Shape::of_each_word(line).enumerate() {
            if self.words.len() == position {
                self.words.push(BTreeSet::new());
            }
            let known = &mut self.words[position];
            has_unusual_word |= known.len() < WORDS_PER_POSITION_MAX && known.insert(word);
        }
        self.shapes += 1;
        self.shapes <= SHAPES_PER_FAMILY_MAX || has_unusual_word
    }
}

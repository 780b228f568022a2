//! Reads a whole Python traceback, including its chained exceptions and exception groups, and finds those that Python ignored.

use super::exception::{DEPTH_MAX, Exception};
use super::frame::indentation;
use super::python::{self, TRACEBACK};
use super::vocabulary::reports_trouble;
use std::ops::Range;

/// Python draws a box around each group, and indents it by this much more than the box around it.
const BOX_INDENTATION: usize = 2;

/// The maximum number of lines of a message and its notes between an exception and the next one in its chain.
const NOTE_LINES_MAX: usize = 20;

/// The maximum number of lines between the announcement of an ignored exception and its traceback.
const ANNOUNCEMENT_LINES_MAX: usize = 3;

/// A line without the box around it.
#[derive(Clone, Copy)]
struct Row<'a> {
    text: &'a str,
    /// The column of its box. A line without a box has the column of the outermost one, because the two can be in one chain.
    column: usize,
    is_boxed: bool,
    /// Whether this line is the numbered rule above a member of an exception group.
    begins_member: bool,
}

struct Reader<'a, 'b> {
    lines: &'b [&'a str],
    /// Some logs indent the whole traceback.
    margin: usize,
    at: usize,
}

/// Reads the traceback that begins on the first of these lines, none of which is blank. Returns the last exception of its chain, and
/// how many lines the chain takes.
pub(super) fn read<'a>(lines: &[&'a str]) -> Option<(Exception<'a>, usize)> {
    let first = lines.first().filter(|line| line.ends_with(TRACEBACK))?;
    let margin = if first.trim_start() == TRACEBACK { indentation(first) } else { 0 };
    let mut reader = Reader { lines, margin, at: 0 };
    Some((reader.chain(0)?, reader.at))
}

/// The last Python exception in these lines, and the positions of its lines.
pub fn last_traceback<'a>(lines: &[&'a str]) -> Option<(Exception<'a>, Range<usize>)> {
    let mut last = None;
    let mut at = 0;
    while at < lines.len() {
        match read(&lines[at..]) {
            Some((exception, length)) => {
                last = Some((exception, at..at + length));
                at += length;
            }
            None => at += 1,
        }
    }
    last
}

impl<'a> Reader<'a, '_> {
    fn row(&self, at: usize) -> Option<Row<'a>> {
        let line = self.lines.get(at)?;
        let line = &line[self.margin.min(indentation(line))..];
        let column = indentation(line);
        let text = &line[column..];
        Some(if column < BOX_INDENTATION || !text.starts_with(['|', '+']) {
            Row { text: line, column: BOX_INDENTATION, is_boxed: false, begins_member: false }
        } else if text.starts_with("+-+-") {
            // `+-+---- 1 ----` opens the box of the first member.
            Row { text: "", column: column + BOX_INDENTATION, is_boxed: true, begins_member: true }
        } else if text.starts_with("+-") {
            // `+---- 2 ----` begins another member, and a rule without a number closes the box.
            Row { text: "", column, is_boxed: true, begins_member: text.contains(' ') }
        } else {
            Row {
                text: text.get("| ".len()..).unwrap_or_default(),
                column,
                is_boxed: true,
                begins_member: false,
            }
        })
    }

    /// Reads an exception and those that are chained to it. Returns the last one.
    fn chain(&mut self, depth: usize) -> Option<Exception<'a>> {
        let column = self.row(self.at)?.column;
        let mut exception = self.exception(depth)?;
        for _ in depth..DEPTH_MAX {
            let Some((link, is_cause)) = self.next_link(column) else { break };
            let end = self.at;
            self.at = link + 1;
            while self.row(self.at).is_some_and(|row| row.text.is_empty()) {
                self.at += 1;
            }
            let Some(next) = self.exception(depth) else {
                self.at = end;
                break;
            };
            exception = Exception { cause: is_cause.then(|| Box::new(exception)), ..next };
        }
        Some(exception)
    }

    /// The position of the sentence that leads to the next exception of the chain, and whether it names a cause.
    fn next_link(&self, column: usize) -> Option<(usize, bool)> {
        let rows = (self.at..self.at + NOTE_LINES_MAX).map_while(|at| Some((at, self.row(at)?)));
        let mut rows = rows.take_while(|(_, row)| {
            row.column == column && !row.begins_member && !row.text.ends_with(TRACEBACK)
        });
        let (at, link) =
            rows.find(|(_, row)| python::links_cause(row.text) || python::links_context(row.text))?;
        Some((at, python::links_cause(link.text)))
    }

    fn exception(&mut self, depth: usize) -> Option<Exception<'a>> {
        let first = self.row(self.at)?;
        let mut exception = Exception::default();
        if first.text.ends_with(TRACEBACK) {
            self.at += 1;
            let is_boxed = self.row(self.at)?.is_boxed;
            // Outside a box, only a line of source can look like one.
            let is_in_stack = |row: &Row<'_>| row.text.starts_with(' ') || (row.is_boxed && !is_boxed);
            while let Some(row) = self.row(self.at).filter(is_in_stack) {
                exception.stack.push(row.text);
                self.at += 1;
            }
        }
        let message = self.row(self.at)?;
        exception.message = message.text;
        self.at += 1;
        if message.is_boxed && depth < DEPTH_MAX {
            exception.members = self.members(message.column, depth);
        }
        Some(exception)
    }

    /// Reads the members below a message in the box at `column`. There are none unless the exception is a group.
    fn members(&mut self, column: usize, depth: usize) -> Vec<Exception<'a>> {
        let is_note = |row: Row<'_>| {
            row.is_boxed && row.column == column && !row.begins_member && !row.text.ends_with(TRACEBACK)
        };
        let notes = (self.at..).take_while(|at| self.row(*at).is_some_and(is_note)).count();
        let mut members = Vec::new();
        if self.row(self.at + notes).is_some_and(|row| column < row.column) {
            self.at += notes;
        }
        while let Some(row) = self.row(self.at).filter(|row| column < row.column) {
            self.at += 1;
            if row.begins_member {
                members.extend(self.chain(depth + 1));
            }
        }
        members
    }
}

/// Cuts off the exceptions at the end of a process's output that Python reported and then ignored. They follow the real reason for
/// the exit, for example when a destructor fails on an object whose constructor has raised.
pub fn without_ignored_exceptions(output: &str) -> &str {
    let mut offsets = Vec::new();
    let mut lines = Vec::new();
    let mut offset = 0;
    for line in output.split_inclusive('\n') {
        if !line.trim().is_empty() {
            offsets.push(offset);
            lines.push(line.trim_end());
        }
        offset += line.len();
    }
    let mut first_ignored = None;
    // An exception in a thread or a task may well be why the program gave up, unless the program has just stated another reason.
    let mut follows_error = false;
    let mut at = 0;
    while let Some(&line) = lines.get(at) {
        if python::announces_ignored(line) || (follows_error && python::announces_background_failure(line)) {
            first_ignored.get_or_insert(at);
            let start =
                (at + 1..lines.len()).take(ANNOUNCEMENT_LINES_MAX).find(|at| lines[*at].ends_with(TRACEBACK));
            if let Some(start) = start
                && let Some((_, length)) = read(&lines[start..])
            {
                at = start + length;
            } else {
                // Without a traceback, the message is on the next line.
                at += 2;
            }
        } else if let Some((_, length)) = read(&lines[at..]) {
            first_ignored = None;
            follows_error = true;
            at += length;
        } else if follows_error && python::is_shutdown_warning(line) {
            first_ignored.get_or_insert(at);
            let shows_source = lines.get(at + 1).is_some_and(|next| next.starts_with(' '));
            at += if shows_source { 2 } else { 1 };
        } else {
            first_ignored = None;
            let is_followed =
                lines.get(at + 1).is_some_and(|next| python::announces_background_failure(next));
            follows_error = is_followed && reports_trouble(line);
            at += 1;
        }
    }
    first_ignored.map_or(output, |at| &output[..offsets[at]])
}

//! Divides a log into **records**: a line together with the lines that continue it, such as its stack and its causes.

use super::{frame, go, javascript, jvm, native, python, rust, vocabulary};
use crate::log_template::{Level, LogLine};
use crate::without_colors;

/// The lines of one record, sorted by what they contain.
pub struct Record<'a> {
    /// The message, the messages of its causes, and any other line that is not part of a stack.
    pub text: Vec<&'a str>,
    /// The frames. The first line of each cause is here too, because it separates one stack from the next.
    pub stack: Vec<String>,
}

/// How serious a record is, judging by its level or, if it has none, by its words.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    Routine,
    /// The record has no level, and none of its words indicates an error.
    Unknown,
    Warning,
    Error,
}

impl<'a> Record<'a> {
    /// `lines` is one of the groups that [`grouped`] returns.
    pub fn read(lines: &[&'a str]) -> Self {
        let mut record = Self { text: Vec::new(), stack: Vec::new() };
        let mut is_in_python_stack = false;
        let mut is_in_rust_stack = false;
        for (at, &line) in lines.iter().enumerate() {
            let words = line.trim_start();
            is_in_python_stack |= python::is_frame(line);
            is_in_rust_stack |= rust::begins_stack(line);
            let is_go_function = go::is_function(&lines[at..]);
            let is_frame = is_in_rust_stack
                || (frame::is_indented(line)
                    && (is_in_python_stack || frame::is_at_frame(line) || jvm::is_omission(line)))
                || words.starts_with(python::TRACEBACK)
                || go::is_stack_header(words)
                || rust::is_backtrace_hint(words)
                || go::is_place(line)
                || is_go_function;
            if !is_frame {
                record.text.push(line);
            }
            if is_go_function && !line.ends_with(')') {
                // zap leaves out the arguments, and we need the parentheses to recognize a function.
                record.stack.push(format!("{line}()"));
            } else if is_frame || frame::is_cause(line) {
                record.stack.push(line.to_owned());
            }
        }
        record
    }
}

impl Weight {
    pub fn of(level: Option<Level>, words: &str, has_stack: bool) -> Self {
        match level {
            Some(Level::Error | Level::Fatal) => Self::Error,
            Some(Level::Warning) => Self::Warning,
            // Some libraries use one level for everything that a program prints.
            Some(Level::Info) if vocabulary::reports_trouble(words) => Self::Warning,
            Some(Level::Info) => Self::Routine,
            None if has_stack || vocabulary::reports_trouble(words) => Self::Error,
            None => Self::Unknown,
        }
    }
}

/// Whether a line deserves attention in a report, because it is a warning or an error, or says that data was thrown away.
pub fn is_alarm(line: &str) -> bool {
    let LogLine { template, level, .. } = LogLine::read(line);
    matches!(level, Some(Level::Warning | Level::Error | Level::Fatal))
        || vocabulary::names_error(&template)
        || vocabulary::reports_discarding(&template)
}

/// The lines of each record, without colors.
pub fn grouped(lines: &[&str]) -> Vec<Vec<String>> {
    let lines = lines.iter().map(|line| without_colors(line.trim_end()));
    let lines = Vec::from_iter(lines.filter(|line| !line.trim().is_empty()));
    // Some test runners indent everything that they print.
    let margin = lines.iter().map(|line| frame::indentation(line)).min().unwrap_or(0);
    let lines = Vec::from_iter(lines.iter().map(|line| &line[margin..]));
    let mut groups = Vec::<Vec<String>>::new();
    for (at, line) in lines.iter().enumerate() {
        match groups.last_mut() {
            Some(group) if continues(group, line) || go::is_function(&lines[at..]) => {
                group.push(line.to_string())
            }
            _ => groups.push(vec![line.to_string()]),
        }
    }
    groups
}

/// Whether the first of these lines begins a record. It works even if earlier lines of the log are missing.
pub fn begins_record(lines: &[&str]) -> bool {
    !(is_continuation(lines[0]) || go::is_function(lines) || lines[0] == python::TRACEBACK)
}

fn continues(group: &[String], line: &str) -> bool {
    let first = &group[0];
    let last = &group[group.len() - 1];
    // Python prints the message below the stack, and Rust prints it below the place.
    let is_python_message = first.ends_with(python::TRACEBACK) && last.starts_with(' ');
    let is_rust_message = group.len() == 1 && rust::announces_message(first);
    is_continuation(line) || is_python_message || is_rust_message
}

/// Whether a line continues the line above it, whatever that line is.
fn is_continuation(line: &str) -> bool {
    // An indented line may still begin a record, because `tracing` pads its levels on the left.
    let has_padded_level =
        || LogLine::read(line).level.is_some() && line[1..].starts_with(char::is_uppercase);
    (frame::is_indented(line) && !has_padded_level())
        || jvm::continues_record(line)
        || rust::continues_record(line)
        || javascript::closes_object(line)
        || go::is_stack_header(line)
}

/// Picks the lines that name a cause from the lines that follow a panic's message.
pub fn causes_in<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let mut causes = Vec::new();
    for (at, &line) in lines.iter().enumerate() {
        if frame::is_cause(line) || javascript::is_cause(line) {
            causes.push(line);
        }
        causes.extend(rust::listed_causes(&lines[at..]));
    }
    causes
}

/// Removes the stack frames from an excerpt of a log, in which each line comes with its position.
pub fn without_stacks<'a>(texts: &[(usize, &'a str)]) -> Vec<(usize, &'a str)> {
    let mut kept = Vec::<(usize, &str)>::new();
    let mut last_frame = None;
    for &(position, text) in texts {
        let is_go_place = go::starts_with_place(text.trim_start());
        let is_frame = is_go_place
            || frame::is_at_frame(text)
            || python::is_frame(text)
            || native::is_first_frame(text)
            || rust::is_first_frame(text)
            || last_frame.is_some_and(|last| last + 1 == position);
        if is_frame && text.starts_with(char::is_whitespace) {
            // Go names the function on the line above its place.
            kept.pop_if(|(above, _)| is_go_place && *above + 1 == position);
            last_frame = Some(position);
        } else {
            kept.push((position, text));
        }
    }
    kept
}

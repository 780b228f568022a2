//! Python's tracebacks. They begin with the outermost frame, and end with the exception's message.

use super::panic::{Form, Panic};

pub(crate) const TRACEBACK: &str = "Traceback (most recent call last):";

/// Part of the path of every file in the standard library.
pub(super) const STANDARD_LIBRARY: &str = "/lib/python3";

/// The exceptions that stand for a mistake.
pub(super) const MISTAKES: [&str; 8] = [
    "AttributeError",
    "TypeError",
    "NameError",
    "UnboundLocalError",
    "IndexError",
    "KeyError",
    "ZeroDivisionError",
    "RecursionError",
];

pub(super) fn panic<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    if first != TRACEBACK {
        return None;
    }
    let message = rest.iter().find(|line| !line.starts_with(' '))?;
    Some(Panic::with_stack(Form::Python, message, first, rest))
}

pub(super) fn is_frame(line: &str) -> bool {
    line.trim_start().starts_with("File \"")
}

/// Whether the exception above this line was named in a `raise … from`.
pub(super) fn links_cause(line: &str) -> bool {
    line.starts_with("The above exception was the direct cause")
}

/// Whether a frame is the outermost one of a program. The stack of a caught exception begins at its handler instead.
pub(crate) fn is_outermost(frame: &str) -> bool {
    frame.ends_with("in <module>") || frame.ends_with("in _run_module_as_main")
}

/// The source text of the innermost frame in the program's own code, such as one of several `assert` statements.
pub(crate) fn failing_statement<'a>(stack: &[&'a str]) -> Option<&'a str> {
    let is_own = |line: &&str| {
        is_frame(line) && !super::stack::is_in_package(line) && !line.contains(STANDARD_LIBRARY)
    };
    let frame = stack.iter().rposition(is_own).or_else(|| stack.iter().rposition(|line| is_frame(line)))?;
    stack.get(frame + 1).copied().filter(|line| line.starts_with("    "))
}

/// If these lines are a traceback, the position of its message.
pub(crate) fn message_position(lines: &[String]) -> Option<usize> {
    lines.first().filter(|first| *first == TRACEBACK)?;
    let last_frame = lines.iter().rposition(|line| line.starts_with("  File ")).unwrap_or(0);
    (last_frame..lines.len()).find(|position| !lines[*position].starts_with(' '))
}

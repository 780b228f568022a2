//! JavaScript's errors, as Node.js prints them. The stack looks like Java's, and the error's fields follow it in braces.

use super::panic::{Form, Panic};
use super::stack::is_at_frame;

/// The errors that stand for a mistake.
pub(super) const MISTAKES: [&str; 3] = ["TypeError", "ReferenceError", "RangeError"];

/// The messages with which `fetch` reports a failed connection. Its standard requires the `TypeError`.
pub(super) const FAILED_FETCHES: [&str; 3] =
    ["TypeError: fetch failed", "TypeError: terminated", "TypeError: Failed to fetch"];

/// Part of the path of every built-in module.
pub(super) const STANDARD_LIBRARY: &str = "node:";

/// This also matches an exception that a JVM program has caught and printed, which has the same form.
pub(super) fn exception<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let name = first.split([':', ' ']).next()?;
    let is_exception = name.ends_with("Error") || name.ends_with("Exception") || first.contains(" [Error]: ");
    (is_exception && rest.iter().any(|line| is_at_frame(line)))
        .then(|| Panic::with_stack(Form::Exception, first, first, rest))
}

/// Node.js prints its version after an uncaught exception.
pub(crate) fn is_version_line(line: &str) -> bool {
    line.starts_with("Node.js v")
}

/// The message of the cause that begins on this line. Node.js omits the brackets if the program has assigned the field itself.
pub(super) fn cause(line: &str) -> Option<&str> {
    let field = line.trim_start();
    field.strip_prefix("[cause]: ").or(field.strip_prefix("cause: "))
}

/// Whether the line begins a cause that was passed to the error's constructor.
pub(super) fn is_cause(line: &str) -> bool {
    line.trim_start().starts_with("[cause]: ")
}

pub(super) fn closes_object(line: &str) -> bool {
    line.starts_with(['}', ']'])
}

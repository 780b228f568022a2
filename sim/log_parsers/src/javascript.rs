//! JavaScript's errors, as Node.js prints them. The stack looks like Java's, and the error's fields follow it in braces.

use super::frame::is_at_frame;
use super::{Form, Panic};

/// The messages with which `fetch` reports a failed connection. Its standard requires the `TypeError`.
pub(super) const FAILED_FETCHES: [&str; 3] =
    ["TypeError: fetch failed", "TypeError: terminated", "TypeError: Failed to fetch"];

/// Part of the path of every built-in module.
pub(super) const STANDARD_LIBRARY: &str = "node:";

/// This also matches an exception that a JVM program has caught and printed, which has the same form.
pub(super) fn exception<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let name = first.split([':', ' ']).next()?;
    let is_exception = name.ends_with("Error") || name.ends_with("Exception") || first.contains(" [Error]: ");
    (is_exception && rest.iter().any(|line| is_at_frame(line))).then_some(Panic {
        form: Form::Exception,
        message: first,
        place: None,
        first,
        rest,
    })
}

/// Node.js prints its version after an uncaught exception.
pub fn is_version_line(line: &str) -> bool {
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

/// Whether the members of an `AggregateError` are listed below this line.
pub(super) fn begins_members(line: &str) -> bool {
    line.starts_with("[errors]: [") || line.starts_with("errors: [")
}

/// The message of the error that begins on this line of such a list. An error without a stack is in brackets.
pub(super) fn member(line: &str) -> Option<&str> {
    let message = line.strip_prefix('[').map_or(line, |inner| inner.trim_end_matches([']', ',']));
    message.split([':', ' ']).next()?.ends_with("Error").then_some(message)
}

/// Whether a log line mentions one of [`FAILED_FETCHES`], perhaps with the type and the message in separate fields.
pub(super) fn reports_failed_fetch(line: &str) -> bool {
    FAILED_FETCHES
        .iter()
        .filter_map(|error| error.split_once(": "))
        .any(|(name, message)| line.contains(name) && line.contains(message))
}

pub(super) fn closes_object(line: &str) -> bool {
    line.starts_with(['}', ']'])
}

#[cfg(test)]
mod tests {
    use crate::samples::Samples;

    const SAMPLES: Samples = Samples(include_str!("samples/javascript.txt"));

    #[test]
    fn the_last_panic_has_its_message_and_its_place() {
        for (sample, expected) in [
            ("plain", "TypeError: Cannot read properties of undefined (reading 'price') at app.js:1"),
            ("cause", "Error: cannot load at app.js:5"),
        ] {
            assert_eq!(SAMPLES.last_panic(sample), expected, "{sample}");
        }
    }

    #[test]
    fn a_mistake_has_the_site_at_which_it_began() {
        for (sample, expected) in [
            ("plain", "TypeError at price in app.js"),
            ("cause", "TypeError at price in app.js"),
            ("aggregate", "TypeError at price in app.js"),
            ("any", "TypeError at price in app.js"),
            ("logged", "TypeError at price in app.js"),
            ("json", "TypeError at price in app.js"),
            ("wrapped", ""),
            ("assertion", "panic at apply in app.js"),
        ] {
            assert_eq!(SAMPLES.mistakes(sample), expected, "{sample}");
        }
    }
}

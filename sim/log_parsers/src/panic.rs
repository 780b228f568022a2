//! Finds the panics in a log, in any language.

use super::exception::mistake_name;
use super::frame::is_indented;
use super::stack::place_in_stack;
use super::{Form, Panic, go, javascript, jvm, native, python, rust};

/// The panics in these lines, from the last one to the first.
pub fn panics<'a>(lines: &'a [&'a str]) -> impl Iterator<Item = Panic<'a>> {
    (0..lines.len()).rev().filter_map(|start| Panic::at(&lines[start..]))
}

/// Whether a panic with this first line counts as a crash.
pub fn is_crash(message: &str) -> bool {
    let mut parts = go::CRASHES.iter().chain(&rust::CRASHES).chain(&native::CRASHES);
    parts.any(|part| message.contains(part)) || mistake_name(message).is_some()
}

impl<'a> Panic<'a> {
    /// The panic that begins on the first of these lines.
    fn at(lines: &'a [&'a str]) -> Option<Self> {
        let (&first, rest) = lines.split_first()?;
        let mut panic = python::panic(first, rest)
            .or_else(|| native::sanitizer_finding(first, rest))
            .or_else(|| rust::panic(first, rest))
            .or_else(|| native::failed_assertion(first, rest))
            .or_else(|| go::last_log_line(first, rest))
            .or_else(|| jvm::uncaught_exception(first, rest))
            .or_else(|| go::panic(first, rest))
            .or_else(|| javascript::exception(first, rest))?;
        if panic.is_exception() || panic.form == Form::Go {
            panic.place = place_in_stack(rest);
        }
        Some(panic)
    }

    pub fn is_exception(&self) -> bool {
        matches!(self.form, Form::Python | Form::JavaThread { .. } | Form::Exception)
    }

    /// Whether nothing but the panic's own stack follows it.
    pub fn is_last_output(&self) -> bool {
        let other_lines = |is_own: fn(&str) -> bool| {
            self.rest.iter().filter(|line| !is_indented(line) && !is_own(line)).count()
        };
        match self.form {
            // Python and Rust print the message on a line of its own.
            Form::Python => other_lines(|_| false) == 1,
            Form::Rust => other_lines(rust::follows_message) == 1,
            Form::Go => self.rest.last().is_some_and(|line| go::may_end_stack(line)),
            Form::JavaThread { .. } | Form::Exception => {
                other_lines(|line| jvm::cause(line).is_some() || line.starts_with('}')) == 0
            }
            Form::Assertion | Form::GoLog | Form::Sanitizer => false,
        }
    }

    /// The first line of the innermost exception that the program named as a cause. An exception that was merely being handled does
    /// not count, because the mistake may be in its handler. `lines` are the lines in which the panic was found.
    pub fn root_cause(&self, lines: &'a [&'a str]) -> Option<&'a str> {
        if self.form == Form::Python {
            let (link, before) = lines[..lines.len() - self.rest.len() - 1].split_last()?;
            if !python::links_cause(link) {
                return None;
            }
            let cause = panics(before).next()?;
            return cause.root_cause(before).or(Some(cause.message));
        }
        self.rest.iter().rev().find_map(|line| jvm::cause(line.trim_start()).or(javascript::cause(line)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_is_told_from_a_panic_at_an_error() {
        for message in [
            "panic: runtime error: invalid memory address or nil pointer dereference",
            "fatal error: concurrent map writes",
            "called `Option::unwrap()` on a `None` value",
            "attempt to subtract with overflow",
            "AttributeError: 'NoneType' object has no attribute 'write'",
            "java.lang.NullPointerException",
            "TypeError: Cannot read properties of undefined (reading 'a')",
            "free(): double free detected in tcache 2",
            "*** stack smashing detected ***: terminated",
        ] {
            assert!(is_crash(message), "{message}");
        }
        for message in [
            "panic: write /data/wal: no space left on device",
            "panic: tocommit(5) is out of range [lastIndex(0)]",
            "called `Result::unwrap()` on an `Err` value: Os { code: 5 }",
            "OSError: [Errno 28] No space left on device",
            "ValueError: no TypeError",
            "TypeError: fetch failed",
            "java.io.UncheckedIOException: java.io.IOException: Input/output error",
            "Assertion `written == size' failed.",
        ] {
            assert!(!is_crash(message), "{message}");
        }
    }
}

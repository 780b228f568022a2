//! Rust's panics. The place comes first and the message below it. A backtrace follows only if the environment asks for one.

use super::frame::{is_in_package, place_in};
use super::{Form, Panic, Site};

/// Parts of the messages with which the standard library reports a mistake.
pub(super) const CRASHES: [&str; 14] = [
    "called `Option::unwrap()` on a `None` value",
    "index out of bounds: the len is",
    "out of range for slice of length",
    "slice index starts at",
    "does not match destination slice length",
    "is not a char boundary",
    "no entry found for key",
    " with overflow",
    "attempt to divide by zero",
    "with a divisor of zero",
    "already borrowed",
    "already mutably borrowed",
    "null pointer dereference",
    "misaligned pointer dereference",
];

/// Parts of the messages of panics that only pass an earlier panic on.
const CONSEQUENCES: [&str; 5] =
    ["Any { .. }", "PoisonError", "JoinError::Panic", "a scoped thread panicked", "that cannot unwind"];

/// Part of the path of every file in the standard library.
pub(super) const STANDARD_LIBRARY: &str = "/rustc/";

pub(super) const PANICKED_AT: &str = " panicked at ";

pub(super) fn panic<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    if !first.starts_with("thread '") || !first.contains(PANICKED_AT) {
        return None;
    }
    let message = rest.first()?;
    Some(Panic { form: Form::Rust, message, place: place_in(first), first, rest })
}

pub fn is_consequence(message: &str) -> bool {
    CONSEQUENCES.iter().any(|part| message.contains(part))
}

/// Whether the message of a panic is on the next line.
pub(super) fn announces_message(line: &str) -> bool {
    line.ends_with(':') && line.contains(PANICKED_AT)
}

/// The message of a panic that is on the same line as its place, as old compilers and some logging hooks print it.
pub(super) fn message_in_line(line: &str) -> Option<&str> {
    let (_, rest) = line.split_once(PANICKED_AT.trim_start())?;
    match rest.strip_prefix('\'') {
        Some(quoted) => Some(quoted.rsplit_once("', ")?.0),
        None => Some(rest.split_once(": ")?.1),
    }
}

/// Whether this is one of the unindented lines that the runtime prints after a panic's message.
pub(super) fn follows_message(line: &str) -> bool {
    line.starts_with("note: ") || line.starts_with("stack backtrace:")
}

/// `anyhow` writes the title of its backtrace with a capital letter.
pub(super) fn continues_record(line: &str) -> bool {
    line.starts_with("stack backtrace:") || line.starts_with("Stack backtrace:") || is_backtrace_hint(line)
}

pub(super) fn is_backtrace_hint(line: &str) -> bool {
    line.starts_with("note: run with")
}

pub(super) fn begins_stack(line: &str) -> bool {
    line.trim().eq_ignore_ascii_case("stack backtrace:")
}

pub(super) fn is_first_frame(line: &str) -> bool {
    line.trim_start().starts_with("0: ")
}

/// The causes that `anyhow` lists below the first of these lines, if that line is their title.
pub(super) fn listed_causes<'a>(lines: &[&'a str]) -> impl Iterator<Item = &'a str> {
    let is_list = lines[0].trim() == "Caused by:";
    lines[1..].iter().copied().take_while(move |line| is_list && line.starts_with(' '))
}

/// The functions of a backtrace that are not in a package, innermost first. Without debug information, a backtrace has no places.
pub fn functions<'a>(stack: &[&'a str]) -> Option<Vec<&'a str>> {
    let start = stack.iter().position(|line| begins_stack(line))?;
    let functions = (start..stack.len()).filter_map(|at| {
        let (number, function) = stack[at].split_once(": ")?;
        let is_foreign = stack.get(at + 1).is_some_and(|place| is_in_package(place));
        (number.trim().parse::<u32>().is_ok() && !is_foreign).then_some(function)
    });
    Some(functions.collect())
}

/// The site that a line names, as the default panic hook or a logging hook prints it. Nothing but its line number tells a panic of
/// the standard library from the others in its file.
pub(super) fn site(line: &str) -> Option<Site> {
    let (_, rest) = line.split_once("panicked at ").or(line.split_once("location"))?;
    let mut words = rest.split(['=', ' ', '"', '\\']);
    let place = words.find(|word| word.contains(".rs:")).and_then(place_in)?;
    Some(Site::at(place))
}

/// Whether a message with this phrase begins with other words, as in `range end index 5 out of range for slice of length 3`.
pub(super) fn may_follow_values(phrase: &str) -> bool {
    ["out of range for", "does not match", "is not a char"].iter().any(|start| phrase.starts_with(start))
}

#[cfg(test)]
mod tests {
    use crate::samples::Samples;

    const SAMPLES: Samples = Samples(include_str!("samples/rust.txt"));

    #[test]
    fn the_last_panic_has_its_message_and_its_place() {
        for (sample, expected) in [
            ("backtrace", "called `Option::unwrap()` on a `None` value at main.rs:1"),
            ("other", "no log at main.rs:7"),
        ] {
            assert_eq!(SAMPLES.last_panic(sample), expected, "{sample}");
        }
    }

    #[test]
    fn a_mistake_has_the_site_at_which_it_began() {
        for (sample, expected) in [
            ("none", "called `Option::unwrap()` on a `None` value at main.rs:1"),
            ("backtrace", "called `Option::unwrap()` on a `None` value at main.rs:1"),
            ("other", "panic at main.rs:7"),
        ] {
            assert_eq!(SAMPLES.mistakes(sample), expected, "{sample}");
        }
    }
}

//! Reads from the message of a panic, in any language, whether the program has meant it.

use super::panic_signature::signature_of_text;
use super::printed::stack::place_of_panic;
use super::printed_cause::templates_of_text;
use crate::base::log_template::template;
use crate::base::short_text::printable;
use crate::interface::process_end::{EndKind, ProcessEnd};

/// The most characters of a message in the place of an end.
const MESSAGE_MAX: usize = 200;

/// Parts of the messages with which a runtime reports a mistake.
const MISTAKES: [&str; 36] = [
    // Go.
    "runtime error: ",
    "nil pointer dereference",
    "assignment to entry in nil map",
    "interface conversion: ",
    "concurrent map ",
    "close of nil channel",
    "close of closed channel",
    "send on closed channel",
    "nlock of unlocked ",
    "negative WaitGroup counter",
    "all goroutines are asleep",
    "fatal error: fault",
    "fatal error: stack overflow",
    // Rust.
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
    // C and C++.
    "free(): ",
    "malloc(): ",
    "realloc(): ",
    "munmap_chunk(): ",
    "double free or corruption",
    "corrupted size vs. prev_size",
    "corrupted double-linked list",
    " detected ***",
    "instance of 'std::out_of_range'",
];

/// The exceptions that stand for a mistake, in Python, Java and JavaScript.
const EXCEPTIONS: &str = "AttributeError TypeError NameError UnboundLocalError IndexError KeyError ZeroDivisionError \
    RecursionError NullPointerException IndexOutOfBoundsException ArrayIndexOutOfBoundsException \
    StringIndexOutOfBoundsException NegativeArraySizeException ClassCastException ArithmeticException \
    ConcurrentModificationException StackOverflowError ReferenceError RangeError";

/// The messages with which `fetch` of JavaScript reports a failed connection. Its standard demands this type.
const FAILED_FETCHES: [&str; 3] =
    ["TypeError: fetch failed", "TypeError: terminated", "TypeError: Failed to fetch"];

/// Whether a panic with this first line is a [crash](EndKind::Crash).
pub(crate) fn is_crash(message: &str) -> bool {
    let exception = message.split([':', ' ']).next().and_then(|name| name.rsplit('.').next());
    MISTAKES.iter().any(|part| message.contains(part))
        || EXCEPTIONS.split(' ').any(|name| Some(name) == exception) && !FAILED_FETCHES.contains(&message)
}

/// The template of a message, and its place in the source if that is known.
pub(crate) fn common_words(message: &str, place: Option<&str>) -> String {
    let pattern = printable(&template(message), MESSAGE_MAX);
    place.map_or_else(|| pattern.clone(), |place| format!("{pattern} ({place})"))
}

#[easy_ext::ext(ProcessEndExt)]
pub(crate) impl ProcessEnd {
    /// An exit, of which only its text is known.
    fn of_exit(text: String) -> ProcessEnd {
        let place = common_words(text.lines().next().unwrap_or_default(), None);
        let signature = Box::new(signature_of_text(&text));
        let (source_line, templates) = (place_of_panic(&text), Some(templates_of_text(&text)));
        Self { kind: EndKind::Exit, signature, templates, source_line, text, place, code: None }
    }

    /// A panic, of which only its message and its stack are known.
    fn of_panic(text: String) -> ProcessEnd {
        let (line, place) = (text.lines().next().unwrap_or_default(), place_of_panic(&text));
        let message =
            place.as_ref().and_then(|place| line.strip_suffix(&format!(" ({place})"))).unwrap_or(line);
        let kind = if is_crash(message) { EndKind::Crash } else { EndKind::Panic };
        let signature = Box::new(signature_of_text(&text));
        Self {
            kind,
            signature,
            templates: Some(templates_of_text(&text)),
            place: common_words(message, place.as_deref()),
            source_line: place,
            text,
            code: None,
        }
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

    #[test]
    fn panics_at_one_place_have_the_same_words() {
        let place = |text: &str| ProcessEnd::of_panic(text.into()).place;
        assert_eq!(place("sync 17 has failed (src/log.rs:7:5)"), "sync # has failed (src/log.rs:7:5)");
        assert_eq!(place("panic: no sync\n    at wal.go:9 in main.save"), "panic: no sync (wal.go:9)");
    }
}

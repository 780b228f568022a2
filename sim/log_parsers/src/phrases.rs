//! The words with which language runtimes report a programming mistake.
//!
//! A run that is not recorded sends no log to the simulator. So the host searches everything that a server prints for these words,
//! and sends only the text around them. The simulator then decides what that text means.
//!
//! The markers belong to the form of a report, and find it whatever its message. The phrases tell a crash from other panics, and find
//! one that a program logs in its own way.

use serde::{Deserialize, Serialize};

/// Parts of the messages of a crash in Go, Rust or C. Each must be so specific that a program's own errors do not contain it.
pub const CRASH_MESSAGES: [&str; 43] = [
    // Go.
    "runtime error: invalid memory address or nil pointer dereference",
    "runtime error: index out of range",
    "runtime error: slice bounds out of range",
    "runtime error: integer divide by zero",
    "runtime error: negative shift amount",
    "runtime error: makeslice: ",
    "runtime error: cannot convert slice",
    "runtime error: hash of unhashable type",
    "runtime error: comparing uncomparable type",
    "assignment to entry in nil map",
    "interface conversion: ",
    "close of nil channel",
    "close of closed channel",
    "send on closed channel",
    "sync: negative WaitGroup counter",
    "fatal error: concurrent map ",
    // Rust.
    "called `Option::unwrap()` on a `None` value",
    "index out of bounds: the len is",
    "out of range for slice of length",
    "slice index starts at",
    "does not match destination slice length",
    "is not a char boundary",
    "attempt to add with overflow",
    "attempt to subtract with overflow",
    "attempt to multiply with overflow",
    "attempt to negate with overflow",
    "attempt to shift left with overflow",
    "attempt to shift right with overflow",
    "attempt to divide with overflow",
    "attempt to calculate the remainder with",
    // C and C++.
    "free(): invalid ",
    "free(): double free",
    "malloc(): corrupted ",
    "realloc(): invalid ",
    "munmap_chunk(): invalid ",
    "double free or corruption",
    "corrupted size vs. prev_size",
    "corrupted double-linked list",
    "*** stack smashing detected ***",
    "*** buffer overflow detected ***",
    "instance of 'std::out_of_range'",
    "ERROR: AddressSanitizer: ",
    "runtime error: signed integer overflow: ",
];

/// Messages of a crash in Rust that a program might also use for its own errors. They count only as the message of a panic.
pub const AMBIGUOUS_MESSAGES: [&str; 4] =
    ["attempt to divide by zero", "no entry found for key", "already borrowed", "already mutably borrowed"];

/// The exceptions that stand for a mistake.
pub const EXCEPTIONS: [&str; 19] = [
    // Python. JavaScript has a `TypeError` too.
    "AttributeError",
    "TypeError",
    "NameError",
    "UnboundLocalError",
    "IndexError",
    "KeyError",
    "ZeroDivisionError",
    "RecursionError",
    // The JVM.
    "NullPointerException",
    "IndexOutOfBoundsException",
    "ArrayIndexOutOfBoundsException",
    "StringIndexOutOfBoundsException",
    "NegativeArraySizeException",
    "ClassCastException",
    "ArithmeticException",
    "ConcurrentModificationException",
    "StackOverflowError",
    // JavaScript.
    "ReferenceError",
    "RangeError",
];

/// The headline of Go's race detector.
pub const DATA_RACE: &str = "WARNING: DATA RACE";

/// The end of each sanitizer's name, in the headline and the summary of a finding.
pub const SANITIZER: &str = "Sanitizer: ";

/// What UndefinedBehaviorSanitizer prints between a place and its finding.
pub const UNDEFINED_BEHAVIOR: &str = ": runtime error: ";

/// The name of a failed assertion in Python, JavaScript and the JVM.
pub const ASSERTION_ERROR: &str = "AssertionError";

/// How Go programs announce a panic that they have caught, without the first letter, which may be a capital.
pub const RECOVERIES: [&str; 4] =
    ["ecovered from panic", "ecovered from a panic", "ecovered panic", "anic recovered"];

const FINDING_MARKERS: [&str; 3] = [DATA_RACE, SANITIZER, UNDEFINED_BEHAVIOR];

const PANIC_MARKERS: [&str; 8] = [
    // Rust and Go.
    "panicked at ",
    "runtime/panic.go:",
    // Assertions.
    ASSERTION_ERROR,
    "Assertion `",
    "Assertion failed: ",
    // Uncaught exceptions in Java's threads, and in Python's threads, worker processes and tasks.
    "Exception in thread \"",
    ", in _bootstrap",
    " exception was never retrieved",
];

/// No phrase or marker is longer.
pub const PHRASE_BYTES_MAX: usize = 64;

const PHRASES: [&[&str]; 3] = [&CRASH_MESSAGES, &AMBIGUOUS_MESSAGES, &EXCEPTIONS];

const LISTS: [&[&str]; 6] =
    [PHRASES[0], PHRASES[1], PHRASES[2], &FINDING_MARKERS, &PANIC_MARKERS, &RECOVERIES];

const SLOT_BITS: u32 = 14;

/// Whether the first eight bytes of any phrase or marker hash to this slot. It lets a search skip almost every position of a text.
static MAY_BEGIN_PHRASE: [bool; 1 << SLOT_BITS] = {
    let mut slots = [false; 1 << SLOT_BITS];
    let mut list = 0;
    while list < LISTS.len() {
        let mut position = 0;
        while position < LISTS[list].len() {
            let phrase = LISTS[list][position].as_bytes();
            assert!(phrase.len() <= PHRASE_BYTES_MAX);
            slots[slot_of(phrase.first_chunk().expect("each phrase has at least eight bytes"))] = true;
            position += 1;
        }
        list += 1;
    }
    slots
};

/// A piece of one process's output, near a phrase or a marker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Excerpt {
    /// The id of the process, and the id of the stream or log file that it wrote to.
    pub source: (u64, u64),
    /// Whether output was left out between the source's previous excerpt and this one.
    pub follows_gap: bool,
    /// The output, which can start and end in the middle of a line.
    pub text: String,
}

/// Every occurrence of a listed phrase in the text, with its position.
pub fn phrases_in(text: &[u8]) -> impl Iterator<Item = (usize, &'static str)> {
    search(text, &PHRASES)
}

/// Whether the text contains a phrase or a marker.
pub fn may_report_mistake(text: &[u8]) -> bool {
    search(text, &LISTS).next().is_some()
}

/// Whether the text contains a marker of a sanitizer or of Go's race detector.
pub fn may_report_finding(text: &[u8]) -> bool {
    search(text, &[&FINDING_MARKERS]).next().is_some()
}

fn search(text: &[u8], lists: &[&[&'static str]]) -> impl Iterator<Item = (usize, &'static str)> {
    let starts = text.array_windows().enumerate().filter(|(_, start)| MAY_BEGIN_PHRASE[slot_of(start)]);
    starts.filter_map(move |(at, _)| {
        let phrase =
            lists.iter().copied().flatten().find(|phrase| text[at..].starts_with(phrase.as_bytes()))?;
        Some((at, *phrase))
    })
}

/// Whether the text contains a listed phrase.
pub fn contains_phrase(text: &[u8]) -> bool {
    phrases_in(text).next().is_some()
}

const fn slot_of(start: &[u8; 8]) -> usize {
    (u64::from_le_bytes(*start).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (u64::BITS - SLOT_BITS)) as usize
}

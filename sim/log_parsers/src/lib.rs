//! The one parser for what programs print. Verdicts, ids, headlines and reports all read its results, so they cannot disagree about
//! what a stack frame or an exception looks like.
//!
//! A log is a series of [`Record`]s: a line together with its stack and its causes. A [`Panic`] is a record in the form that a
//! language runtime prints, an [`Exception`] also has the exceptions that it wraps, and a [`Mistake`] is any report that points to
//! a bug, wherever it appears in a log. Everything that is specific to one language lives in that language's file, and
//! `samples` holds the real output that the tests use.
//!
//! Users commit ids that are made from these results, so a change to how existing output is parsed needs an upgrade step.

#![forbid(unsafe_code)]
#![allow(
    missing_docs,
    rustdoc::private_intra_doc_links,
    reason = "the items are public only for our other crates"
)]

mod text;
pub mod log_lines;
pub mod log_template;
pub mod phrases;
pub mod signature;
pub mod panic_signature;
pub mod cause;
pub mod last_panic;
mod record;
mod panic;
mod test_tally;
mod exception;
mod mistake;
mod quotes;
mod reason;
pub mod stack;
pub mod frame;
pub mod vocabulary;
pub mod python;
mod traceback;
pub mod go;
pub mod rust;
pub mod jvm;
pub mod javascript;
pub mod native;

pub use exception::Exception;
pub use mistake::{Mistake, MistakeKind, mistakes};
pub use panic::{is_crash, panics};
pub use reason::{Reason, with_causes};
pub use record::{Record, Weight, begins_record, causes_in, grouped};
pub use record::{is_alarm, without_stacks};
pub use test_tally::TestTally;
pub use text::{printable, printable_character, without_colors};
pub use traceback::{last_traceback, without_ignored_exceptions};

/// A panic or an exception, in the form that its runtime prints.
pub struct Panic<'a> {
    pub form: Form,
    pub message: &'a str,
    /// The source position, such as `raft.py:12`.
    pub place: Option<String>,
    /// The line on which the panic begins.
    pub first: &'a str,
    /// Everything that was printed after that line.
    pub rest: &'a [&'a str],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    Python,
    Rust,
    /// A failed `assert` in C or C++.
    Assertion,
    Go,
    /// A line from Go's `log` package.
    GoLog,
    /// An exception that ended a Java thread.
    JavaThread {
        is_main: bool,
    },
    /// Any other Java or JavaScript exception.
    Exception,
    /// An AddressSanitizer finding.
    Sanitizer,
}

/// Where in the program's own code a mistake happened.
#[derive(Debug)]
pub struct Site {
    /// The source position, such as `worker.py:7`.
    pub place: String,
    /// What distinguishes the site from others, without line numbers where possible. An example is
    /// `price in worker.py`.
    pub origin: String,
    pub stack: Vec<String>,
}

impl Site {
    /// A site of which only the place is known.
    fn at(place: String) -> Self {
        Self::new(place.clone(), place, &[])
    }

    fn new(place: String, origin: String, stack: &[&str]) -> Self {
        Self { place, origin, stack: stack.iter().map(ToString::to_string).collect() }
    }
}

#[cfg(test)]
mod samples;

//! The one parser for what programs print. Verdicts, ids, headlines and reports all read its results, so they cannot disagree about
//! what a stack frame or an exception looks like.
//!
//! A log is a series of [`Record`]s: a line together with its stack and its causes. A [`Panic`] is a record in the form that a
//! language runtime prints, an [`Exception`] also has the exceptions that it wraps, and a [`Mistake`] is any report that points to
//! a bug, wherever it appears in a log. Everything that is specific to one language lives in that language's file, and
//! `samples` holds the real output that the tests use.
//!
//! Users commit ids that are made from these results, so a change to how existing output is parsed needs an upgrade step.
#![cfg_attr(
    not(feature = "process"),
    allow(dead_code, unused_imports, reason = "only processes print panics")
)]

mod record;
mod panic;
mod test_tally;
mod exception;
mod mistake;
mod quotes;
mod reason;
pub(crate) mod stack;
pub(crate) mod frame;
pub(crate) mod vocabulary;
pub(crate) mod python;
mod traceback;
pub(crate) mod go;
pub(crate) mod rust;
pub(crate) mod jvm;
pub(crate) mod javascript;
pub(crate) mod native;

pub(crate) use exception::Exception;
pub(crate) use mistake::{Mistake, MistakeKind, mistakes};
pub(crate) use panic::{is_crash, panics};
pub(crate) use reason::{Reason, with_causes};
pub(crate) use record::{Record, Weight, begins_record, causes_in, grouped};
pub use record::{is_alarm, without_stacks};
pub(crate) use test_tally::TestTally;
pub(crate) use traceback::{last_traceback, without_ignored_exceptions};

/// A panic or an exception, in the form that its runtime prints.
pub(crate) struct Panic<'a> {
    pub(crate) form: Form,
    pub(crate) message: &'a str,
    /// Such as `raft.py:12`.
    pub(crate) place: Option<String>,
    /// The line on which the panic begins.
    pub(crate) first: &'a str,
    /// Everything that was printed after that line.
    pub(crate) rest: &'a [&'a str],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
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
pub(crate) struct Site {
    /// Such as `worker.py:7`.
    pub(crate) place: String,
    /// What tells the site from others, as far as possible without line numbers. Such as `price in worker.py`.
    pub(crate) origin: String,
    pub(crate) stack: Vec<String>,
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

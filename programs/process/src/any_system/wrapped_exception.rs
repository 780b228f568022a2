//! Finds the exception that really ended a process, when the one that its runtime printed last only wraps it: as a member of a group,
//! as a cause, or as a suppressed exception.

use super::fatal_panic::{FatalPanic, UNCAUGHT_EXCEPTION, fatal_panic, is_uncaught};
use seaworthy_log_parsers::stack::place_in_stack;
use seaworthy_log_parsers::{Exception, Form, Panic, last_traceback, panics, python, with_causes};
use seaworthy_server_run::panic_kind::common_words;
use seaworthy_wire::process_end::EndKind;

/// The exception that a process printed last, with the lines that it spans.
struct LastException<'a> {
    exception: Exception<'a>,
    form: Form,
    lines: &'a [&'a str],
    is_uncaught: bool,
}

/// Like [`fatal_panic`], but looks inside the last exception.
pub(super) fn innermost_fatal_panic(writes: &[String], code: i64) -> Option<FatalPanic> {
    let outer = fatal_panic(writes, code);
    let printed = writes.concat();
    let lines = Vec::from_iter(printed.lines().filter(|line| !line.trim().is_empty()));
    let last =
        last_python_exception(&lines, writes, code).or_else(|| last_other_exception(&lines, writes, code));
    let Some(last) = last else { return outer };
    let Some(inner) = last.inner_panic() else { return outer };
    // The ids of 0.1.6 already tell the causes of a JVM exception apart, so only the headline has to change.
    let keeps_id = |outer: &FatalPanic| {
        outer.kind == EndKind::Crash && last.form != Form::Python && last.exception.members.is_empty()
    };
    Some(match outer.filter(keeps_id) {
        Some(outer) => FatalPanic { text: inner.text, ..outer },
        None => inner,
    })
}

fn last_python_exception<'a>(
    lines: &'a [&'a str],
    writes: &[String],
    code: i64,
) -> Option<LastException<'a>> {
    let (exception, range) = last_traceback(lines).filter(|(_, range)| range.end == lines.len())?;
    let is_uncaught = code == UNCAUGHT_EXCEPTION && python::is_uncaught(&exception.stack, writes);
    Some(LastException { exception, form: Form::Python, lines: &lines[range], is_uncaught })
}

fn last_other_exception<'a>(lines: &'a [&'a str], writes: &[String], code: i64) -> Option<LastException<'a>> {
    let panic = panics(lines).find(|panic| panic.form != Form::GoLog)?;
    let is_uncaught = is_uncaught(&panic, writes, code);
    let is_other_exception = panic.is_exception() && panic.form != Form::Python;
    let has_ended_process = is_uncaught || panic.is_last_output();
    if !is_other_exception || !has_ended_process {
        return None;
    }
    let lines = &lines[lines.len() - panic.rest.len() - 1..];
    let (exception, length) = Exception::below(panic.message, lines);
    Some(LastException { exception, form: panic.form, lines: &lines[..length], is_uncaught })
}

impl LastException<'_> {
    /// The wrapped exception as a panic, or `None` if the outer exception is the one that counts.
    fn inner_panic(&self) -> Option<FatalPanic> {
        let (inner, kind) = match self.exception.mistake() {
            Some(mistake) if std::ptr::eq(mistake, &self.exception) => return None,
            Some(mistake) => (mistake, EndKind::Crash),
            // The message of a Python group says nothing about its members.
            None if self.form == Form::Python && self.is_uncaught => {
                (self.exception.first_member()?, EndKind::Panic)
            }
            None => return None,
        };
        let stack = self.exception.stack_of(inner);
        let place = place_in_stack(stack);
        let panic =
            Panic { form: self.form, message: inner.message, place, first: inner.message, rest: stack };
        Some(FatalPanic {
            kind,
            text: self.lines.iter().fold(panic.text(), |text, line| text + "\n" + line),
            place: common_words(panic.message, panic.place.as_deref()),
            reason: with_causes(inner.message, self.lines),
            signature: panic.signature(),
            templates: panic.templates(&[]),
            source_line: panic.place,
            is_exception: true,
            is_of_sanitizer: false,
        })
    }
}

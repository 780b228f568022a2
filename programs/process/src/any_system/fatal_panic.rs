//! Decides whether a Linux process ended with a panic, from its exit code and its last output.
//!
//! Servers also print panics and exceptions that they caught. A printed one therefore counts only if the process has
//! the exit code that its runtime uses for panics, or printed nothing after it.

use seaworthy_log_parsers as printed;
use seaworthy_log_parsers::cause::templates_of_text;
use seaworthy_log_parsers::log_template::DualTemplates;
use seaworthy_log_parsers::panic_signature::signature_of_text;
use seaworthy_log_parsers::signature::Signature;
use seaworthy_log_parsers::vocabulary::is_connection_error;
use seaworthy_log_parsers::{Form, go, is_crash, javascript, jvm, native, panics, python, rust};
use seaworthy_server_run::panic_kind::common_words;
use seaworthy_wire::process_end::EndKind;

/// The exit code that stands for SIGABRT.
const ABORTED: i64 = 134;

/// The exit codes that each runtime uses for an uncaught panic or exception.
const RUST_PANICKED: i64 = 101;
const GO_PANICKED: i64 = 2;
pub(super) const UNCAUGHT_EXCEPTION: i64 = 1;

/// How many of the last lines before an abort are searched for the message of a crash.
const LINES_BEFORE_ABORT: usize = 2;

/// The panic that has ended a process.
#[derive(Debug)]
pub(super) struct FatalPanic {
    pub(super) kind: EndKind,
    /// The panic's message and location, followed by its stack.
    pub(super) text: String,
    pub(super) place: String,
    /// Its message, followed by those of its causes.
    pub(super) reason: String,
    pub(super) source_line: Option<String>,
    pub(super) signature: Signature,
    pub(super) templates: DualTemplates,
    /// Whether it is an exception. Scripts end with one where other programs would simply exit with 1.
    pub(super) is_exception: bool,
    pub(super) is_of_sanitizer: bool,
}

/// Finds the panic that ended a process, given its last writes and its exit code.
pub(super) fn fatal_panic(writes: &[String], code: i64) -> Option<FatalPanic> {
    let printed = writes.concat();
    let lines = Vec::from_iter(printed.lines().filter(|line| !line.trim().is_empty()));
    let announces_crash =
        |line: &&&str| code == ABORTED && native::may_announce_abort(line) && is_crash(line);
    if let Some(line) = lines.iter().rev().take(LINES_BEFORE_ABORT).find(announces_crash) {
        let text = (*line).to_owned();
        let place = common_words(line, None);
        return Some(FatalPanic {
            kind: EndKind::Crash,
            text,
            place,
            reason: (*line).to_owned(),
            source_line: None,
            signature: signature_of_text(line),
            templates: templates_of_text(line),
            is_exception: false,
            is_of_sanitizer: false,
        });
    }
    let mut found = panics(&lines).filter(|panic| panic.form != Form::GoLog);
    let last = found.next()?;
    let is_uncaught = is_uncaught(&last, writes, code);
    if !is_uncaught && !last.is_last_output() {
        return None;
    }
    // One Rust panic can set off others, so go back to the one that caused them.
    let is_consequence =
        |panic: &printed::Panic<'_>| panic.form == Form::Rust && rust::is_consequence(panic.message);
    let is_cause = |panic: &printed::Panic<'_>| panic.form == Form::Rust && !is_consequence(panic);
    let panic = if is_consequence(&last) { found.find(is_cause).unwrap_or(last) } else { last };
    let is_exception = panic.is_exception();
    let mut causes = panic.rest.iter().filter_map(|line| jvm::cause(line));
    let is_of_sanitizer = panic.form == Form::Sanitizer;
    let is_programming_error = is_crash(panic.message) || (is_exception && causes.any(is_crash));
    // A library may wrap the error of a connection in an exception of any type.
    let wraps_connection_error = is_exception
        && panic.root_cause(&lines).is_some_and(|cause| is_connection_error(cause) && !is_crash(cause));
    let kind = if is_of_sanitizer || (is_programming_error && !wraps_connection_error) {
        EndKind::Crash
    } else if is_uncaught || !is_exception {
        EndKind::Panic
    } else {
        // The program has caught the exception, and has chosen to exit.
        return None;
    };
    let place = common_words(panic.message, panic.place.as_deref());
    let stack = panic.rest.iter().filter(|line| **line != panic.message);
    let text = stack.fold(panic.text(), |text, line| text + "\n" + line);
    Some(FatalPanic {
        kind,
        text,
        place,
        reason: reason_of(&panic, &lines),
        signature: panic.signature(),
        templates: panic.templates(&lines),
        source_line: panic.place,
        is_exception,
        is_of_sanitizer,
    })
}

/// The panic's message with its causes. Python prints these above an exception, and other languages below. `lines` is
/// the output in which the panic was found.
fn reason_of(panic: &printed::Panic<'_>, lines: &[&str]) -> String {
    if panic.form == Form::Python
        && let Some((_, traceback)) = printed::last_traceback(lines)
    {
        return printed::with_causes(panic.message, &lines[traceback]);
    }
    printed::with_causes(panic.message, panic.rest)
}

/// Whether the runtime itself printed the panic, and then ended the process.
pub(super) fn is_uncaught(panic: &printed::Panic<'_>, writes: &[String], code: i64) -> bool {
    let has_line = |is_wanted: fn(&str) -> bool| panic.rest.iter().any(|line| is_wanted(line));
    match panic.form {
        Form::Rust => [RUST_PANICKED, ABORTED].contains(&code),
        Form::Go => [GO_PANICKED, ABORTED].contains(&code) && has_line(go::begins_goroutine),
        Form::Assertion => code == ABORTED,
        Form::JavaThread { is_main } => (is_main && code == UNCAUGHT_EXCEPTION) || panic.is_last_output(),
        Form::Exception => has_line(javascript::is_version_line),
        Form::Python => {
            code == UNCAUGHT_EXCEPTION && panic.is_last_output() && python::is_uncaught(panic.rest, writes)
        }
        Form::Sanitizer => true,
        Form::GoLog => false,
    }
}

#[cfg(test)]
mod tests {
    use super::EndKind::{Crash, Panic};
    use super::*;
    use seaworthy_log_parsers::python::TRACEBACK;

    fn kind(writes: &[&str], code: i64) -> Option<EndKind> {
        fatal_panic(&Vec::from_iter(writes.iter().map(ToString::to_string)), code).map(|panic| panic.kind)
    }

    #[test]
    fn a_panic_of_rust_or_go_counts_with_its_exit_code_or_as_the_last_output() {
        let rust =
            |message| format!("\nthread 'main' (7) panicked at src/a.rs:3:5:\n{message}\nnote: run with\n");
        let none = rust("called `Option::unwrap()` on a `None` value");
        assert_eq!(kind(&[&rust("no sync"), "bye\n"], 101), Some(Panic));
        assert_eq!(kind(&[&none], 1), Some(Crash));
        assert_eq!(kind(&[&none, "the disk is full\n"], 1), None);
        assert_eq!(kind(&[&none, &rust("no sync")], 101), Some(Panic));
        assert_eq!(kind(&[&none, &rust("an `Err` value: Any { .. }")], 101), Some(Crash));
        let go = |message| format!("{message}\n\ngoroutine 1 [running]:\nmain.f()\n\t/a/a.go:4 +0x1\n");
        let nil = go("panic: runtime error: invalid memory address or nil pointer dereference");
        assert_eq!(kind(&[&go("panic: no space left on device")], 2), Some(Panic));
        assert_eq!(kind(&[&nil], 2), Some(Crash));
        assert_eq!(kind(&[&nil], 1), Some(Crash));
        assert_eq!(kind(&[&nil, "2026/01/02 10:11:12 the disk is full\n"], 1), None);
        assert_eq!(kind(&["fatal error: no such file\n"], 2), None);
    }

    #[test]
    fn an_exception_that_was_caught_is_no_panic() {
        let python = |function, message| {
            format!("{TRACEBACK}\n  File \"a.py\", line 3, in {function}\n    f()\n{message}\n")
        };
        let refused = python("<module>", "ConnectionRefusedError: [Errno 111]");
        assert_eq!(kind(&[&refused], 1), Some(Panic));
        assert_eq!(kind(&[&refused, "giving up\n"], 1), None);
        assert_eq!(kind(&[&format!("ERROR:root:cannot join\n{refused}")], 1), None);
        assert_eq!(kind(&[&python("main", "OSError: full")], 1), None);
        let none = python("main", "AttributeError: 'NoneType' object has no attribute 'a'");
        assert_eq!(kind(&[&none], 3), Some(Crash));
        assert_eq!(kind(&[&none, "the disk is full\n"], 1), None);
        let main = "Exception in thread \"main\" ";
        let stack = "\n\tat a.B.f(B.java:5)\n";
        let io = "java.io.IOException: full";
        let null = "java.lang.NullPointerException";
        assert_eq!(kind(&[main, io, stack, "shutting down\n"], 1), Some(Panic));
        assert_eq!(kind(&[main, io, stack, "Caused by: ", null, stack], 1), Some(Crash));
        assert_eq!(kind(&[io, stack], 1), None);
        assert_eq!(kind(&[null, stack], 1), Some(Crash));
        assert_eq!(kind(&[null, stack, "the disk is full\n"], 1), None);
        assert_eq!(
            kind(&["Error: ENOSPC\n    at f (/a.js:1:2) {\n  errno: -28\n}\n\nNode.js v22.1.0\n"], 1),
            Some(Panic)
        );
    }

    #[test]
    fn an_exception_of_any_type_that_wraps_a_failed_connection_is_no_crash() {
        let node = |message: &str, cause: &str| {
            let stack = "at f (/a.js:1:2) {";
            format!(
                "{message}\n    {stack}\n  [cause]: {cause}\n      {stack}\n  }}\n}}\n\nNode.js v22.1.0\n"
            )
        };
        for (message, cause, expected) in [
            ("TypeError: fetch failed", "Error: connect ECONNREFUSED 10.0.0.1:80", Panic),
            ("TypeError: terminated", "SocketError: other side closed", Panic),
            ("TypeError: no answer", "AggregateError [ETIMEDOUT]:", Panic),
            ("TypeError: no answer", "Error: not a number", Crash),
            ("TypeError: no answer", "ReferenceError: SocketError is not defined", Crash),
        ] {
            assert_eq!(kind(&[&node(message, cause)], 1), Some(expected), "{message}, {cause}");
        }
        assert_eq!(kind(&["TypeError: fetch failed\n    at f (/a.js:1:2)\n"], 1), None);
        let python = |message| format!("{TRACEBACK}\n  File \"a.py\", line 3, in <module>\n{message}\n");
        let refused = python("ConnectionRefusedError: [Errno 111]");
        let key = python("KeyError: 'db'");
        let chain = |link: &str| kind(&[&refused, link, &key], 1);
        assert_eq!(
            chain("\nThe above exception was the direct cause of the following exception:\n\n"),
            Some(Panic)
        );
        assert_eq!(
            chain("\nDuring handling of the above exception, another exception occurred:\n\n"),
            Some(Crash)
        );
        let main = "Exception in thread \"main\" java.lang.IndexOutOfBoundsException";
        let stack = "\n\tat a.B.f(B.java:5)\n";
        assert_eq!(kind(&[main, stack, "Caused by: java.net.ConnectException", stack], 1), Some(Panic));
    }

    #[test]
    fn an_abort_of_the_allocator_is_a_crash() {
        assert_eq!(kind(&["free(): invalid pointer\n"], ABORTED), Some(Crash));
        assert_eq!(kind(&["a: a.c:8: f: Assertion `i > 0' failed.\n"], ABORTED), Some(Panic));
        assert_eq!(kind(&["PANIC: could not write\n"], ABORTED), None);
    }
}

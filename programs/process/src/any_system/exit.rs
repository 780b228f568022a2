//! Works out how a server's processes ended (by an exit, a panic or a crash) from the fields of an output.

use super::fatal_panic::{FatalPanic, fatal_panic};
use super::wrapped_exception::innermost_fatal_panic;
use crate::line::message_and_stack;
use crate::shared_fields::or_default;
use seaworthy_log_parsers::cause::{templates_of_abort, templates_of_exit};
use seaworthy_log_parsers::panic_signature::{innermost, signature_of, signature_of_text};
use seaworthy_log_parsers::signature::{Frame, Signature};
use seaworthy_log_parsers::stack::{EARLIER_LINES, place_of_panic};
use seaworthy_log_parsers::{Reason, printable, without_colors, without_ignored_exceptions};
use seaworthy_server_run::panic_kind::{ProcessEndExt, common_words};
use seaworthy_wire::host::Call;
use seaworthy_wire::process_end::{EndKind, ProcessEnd, ProcessReport};
use serde::Deserialize;

/// The fields of one output that can report the end of a process.
#[derive(Default)]
pub(super) struct Ends {
    pub(super) unsupported: Option<String>,
    pub(super) error: Option<String>,
    pub(super) is_setup_error: bool,
    pub(super) exit: Option<ExitJson>,
    pub(super) failures: Vec<FailureJson>,
    pub(super) deadlock: Vec<String>,
}

/// The field `exit` of an output.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object, as in {\"code\":1,\"text\":\"its last lines\"}")]
pub(super) struct ExitJson {
    /// The exit code. 132 to 134 stand for signals that count as panics, and 135, 136, 139 and 159 for crashes.
    code: i64,
    /// The last lines that the process printed.
    #[serde(default, deserialize_with = "or_default")]
    text: String,
    /// The part of `text` that was printed after the stop signal, if there was one.
    #[serde(default)]
    text_since_stop: Option<String>,
}

/// One of the `failures` of an output: a process that may have panicked or crashed.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object with `kind`, `program` and `code`")]
pub(super) struct FailureJson {
    /// `exit`, `abort` or `crash`.
    kind: FailureKind,
    /// The program's path.
    program: String,
    /// The exit code.
    code: i64,
    /// A message and a stack trace.
    #[serde(default, deserialize_with = "or_default")]
    text: String,
    /// The last writes to stdout and stderr.
    #[serde(default, deserialize_with = "or_default")]
    printed: Vec<String>,
    /// How many of the writes in `printed` came before the stop signal.
    #[serde(default, deserialize_with = "or_default")]
    writes_before_stop: usize,
    /// The calls in the program's own code, innermost first, as in `[{"function":"parse","line":"db.c:4"}]`.
    #[serde(default, deserialize_with = "or_default")]
    frames: Vec<Frame>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum FailureKind {
    Exit,
    Abort,
    Crash,
}

/// Which rules to use when reading what a process printed.
#[derive(Clone, Copy)]
enum Rules {
    Current,
    /// The rules of release 0.1.6, which took the last exception for the cause, even if it only wrapped another one or
    /// Python ignored it.
    Released,
}

/// The codes that stand for SIGILL, SIGTRAP and SIGABRT, with which programs end themselves.
const ABORT_CODES: [i64; 3] = [132, 133, 134];

/// The exit codes that stand for SIGBUS, SIGFPE, SIGSEGV and SIGSYS.
const CRASH_CODES: [i64; 4] = [135, 136, 139, 159];

/// How many of a process's last lines its report includes.
const LAST_LINES: usize = 30;

/// The length limit for the text that says what is unsupported.
const UNSUPPORTED_TEXT_MAX: usize = 1_000;

impl Ends {
    /// Converts the fields into calls, which become the last calls of the step.
    pub(super) fn into_calls(self) -> Vec<Call> {
        let Self { unsupported, error, is_setup_error, exit, mut failures, deadlock } = self;
        if let Some(text) = unsupported {
            return vec![Call::Unsupported { text: printable(&text, UNSUPPORTED_TEXT_MAX) }];
        }
        if let Some(error) = error {
            let mut end = ProcessEnd::of_panic(message_and_stack(&error));
            if is_setup_error {
                end.kind = EndKind::SetupError;
            }
            return vec![Call::Report(ProcessReport::End(end))];
        }
        if let Some(exit) = exit
            && let Some(end) = exit.into_end(&mut failures)
        {
            return vec![Call::Report(ProcessReport::End(end))];
        }
        // The node is still running, so the failures are those of its child processes.
        let mut calls = Vec::new();
        for failure in &failures {
            if let Some(end) = read_by_both_rules(|rules| failure.end(None, rules)) {
                calls.push(Call::Report(ProcessReport::ChildEnd(end)));
            }
        }
        if !deadlock.is_empty() {
            let stacks = Vec::from_iter(deadlock.iter().map(|stack| message_and_stack(stack)));
            calls.push(Call::Report(ProcessReport::Deadlock { stacks }));
        }
        calls
    }
}

/// Reads a process's end by both sets of rules, and attaches the older result if it differs, so that its id from 0.1.6
/// keeps matching.
fn read_by_both_rules(read: impl Fn(Rules) -> Option<ProcessEnd>) -> Option<ProcessEnd> {
    let end = read(Rules::Current)?;
    let released = read(Rules::Released).map(|mut end| end.former.take().unwrap_or_else(|| Box::new(end)));
    let differs =
        |former: &ProcessEnd| former.signature != end.signature || former.templates != end.templates;
    Some(ProcessEnd { former: released.filter(|former| differs(former)), ..end })
}

impl Rules {
    /// The part of these writes that can say why a process ended, without colors.
    fn relevant(self, writes: &[String]) -> Vec<String> {
        let mut writes = Vec::from_iter(writes.iter().map(|write| without_colors(write)));
        if matches!(self, Self::Current) {
            let mut bytes_left = without_ignored_exceptions(&writes.concat()).len();
            for write in &mut writes {
                write.truncate(bytes_left);
                bytes_left -= write.len();
            }
        }
        writes
    }

    fn fatal_panic(self, writes: &[String], code: i64) -> Option<FatalPanic> {
        match self {
            Self::Current => innermost_fatal_panic(writes, code),
            Self::Released => fatal_panic(writes, code),
        }
    }
}

impl ExitJson {
    /// What a program printed before its stop signal doesn't explain how it stopped, so it is left out. A crash keeps all of it,
    /// because a crash is a violation, whose id must not change.
    fn into_end(self, failures: &mut [FailureJson]) -> Option<ProcessEnd> {
        let whole = read_by_both_rules(|rules| Some(self.end(failures, rules)))?;
        if whole.kind == EndKind::Crash {
            return Some(whole);
        }
        let Some(text) = self.text_since_stop else { return Some(whole) };
        for failure in failures.iter_mut() {
            failure.printed.drain(..failure.writes_before_stop.min(failure.printed.len()));
        }
        let stop = Self { code: self.code, text, text_since_stop: None };
        let since_stop = read_by_both_rules(|rules| Some(stop.end(failures, rules)))?;
        Some(if since_stop.kind == EndKind::Crash { whole } else { since_stop })
    }

    /// Determines how the process ended. The cause is the first of the most severe `failures`, which a shell or parent
    /// process merely passed on.
    fn end(&self, failures: &[FailureJson], rules: Rules) -> ProcessEnd {
        let cause = failures
            .iter()
            .filter_map(|failure| failure.end(Some(self), rules))
            .rev()
            .max_by_key(|end| end.kind);
        cause.unwrap_or_else(|| self.end_by_own_text(failures, rules))
    }

    /// Determines how the process ended from its exit code and its last lines, when no failure explains it.
    fn end_by_own_text(&self, failures: &[FailureJson], rules: Rules) -> ProcessEnd {
        let text = rules.relevant(std::slice::from_ref(&self.text)).concat();
        // The cause is in the last line.
        let (earlier, last) = text.trim_end().rsplit_once('\n').unwrap_or(("", text.trim_end()));
        let kind = match self.code {
            code if CRASH_CODES.contains(&code) => EndKind::Crash,
            code if ABORT_CODES.contains(&code) => EndKind::Panic,
            _ => EndKind::Exit,
        };
        // A long stack may have pushed the message out of the last lines, but the process's full output still has
        // it.
        let printed = failures.iter().map(|failure| rules.relevant(&failure.printed).concat());
        let longer = printed.rev().find(|printed| printed.trim_end().ends_with(text.trim_end()));
        let fullest_text = match &longer {
            Some(longer) if !last.is_empty() => longer,
            _ => &text,
        };
        ProcessEnd {
            kind,
            text: exit_text(self.code, last, earlier),
            place: format!("exit code #: {}", common_words(last, None))
                .trim_end_matches([':', ' '])
                .to_owned(),
            reason: last.to_owned(),
            // The log before an exit names places that have nothing to do with it.
            source_line: place_of_panic(last),
            code: Some(self.code),
            signature: Box::new(signature_of_text(last)),
            templates: None,
            former: None,
        }
        .with_templates(templates_of_exit(fullest_text))
    }
}

impl FailureJson {
    /// Determines how this process ended, or returns `None` for a plain exit. `exit` is the node's own exit, if the
    /// node ended too.
    fn end(&self, exit: Option<&ExitJson>, rules: Rules) -> Option<ProcessEnd> {
        let writes = rules.relevant(&self.printed);
        let panic = rules.fatal_panic(&writes, self.code);
        let printed = writes.concat();
        let lines = Vec::from_iter(printed.trim_end().lines());
        let last_lines = lines[lines.len().saturating_sub(LAST_LINES)..].join("\n");
        // A sanitizer may abort after its finding, whose stacks say more than that of the abort.
        let failure_kind = if panic.as_ref().is_some_and(|panic| panic.is_of_sanitizer) {
            FailureKind::Exit
        } else {
            self.kind
        };
        let (source_line, signature) = self.origin(failure_kind, panic.as_ref());
        let is_bare_abort = failure_kind == FailureKind::Abort && panic.is_none();
        let templates = match (failure_kind, &panic) {
            (FailureKind::Crash, _) | (FailureKind::Exit, None) => None,
            (_, Some(panic)) => Some(panic.templates.clone()),
            (FailureKind::Abort, None) => Some(templates_of_abort(&printed)),
        };
        let reason = match (&panic, lines.last()) {
            (Some(panic), _) => panic.reason.clone(),
            // Without a panic, the last line counts only if it is an assertion. Any other may be about something else.
            (None, Some(line)) if Reason::read(line).is_assertion() => (*line).to_owned(),
            (None, _) => String::new(),
        };
        let (kind, text, place) = match (failure_kind, panic) {
            (FailureKind::Exit, None) => return None,
            (FailureKind::Exit, Some(panic)) => {
                // A script that waits for a peer may end with an exception on every try, so that counts only if the
                // node ends with it.
                let is_passed_on = exit.is_some_and(|exit| [0, self.code].contains(&exit.code));
                if panic.is_exception && panic.kind == EndKind::Panic && !is_passed_on {
                    return None;
                }
                let program = if exit.is_some() { String::new() } else { format!("{}, with ", self.program) };
                let text = program + &exit_text(self.code, &panic.text, "");
                (panic.kind, text, panic.place)
            }
            (FailureKind::Abort, Some(panic)) => (panic.kind, self.with_stack(&last_lines), panic.place),
            (FailureKind::Abort, None) => {
                let parts = self.text.lines().take(1).chain(lines.last().copied());
                let place = Vec::from_iter(parts.map(|line| common_words(line, None))).join(": ");
                (EndKind::Panic, self.with_stack(&last_lines), place)
            }
            (FailureKind::Crash, _) => {
                let place = common_words(self.text.lines().next().unwrap_or_default(), None);
                (EndKind::Crash, message_and_stack(&self.text), place)
            }
        };
        let end = ProcessEnd {
            kind,
            text,
            place,
            reason,
            source_line,
            code: Some(self.code),
            signature: Box::new(signature),
            templates: None,
            former: None,
        };
        let Some(templates) = templates else { return Some(end) };
        let mut end = end.with_templates(templates);
        // An abort without an error before it is identified by its stack, like a crash.
        end.templates.take_if(|lines| lines.is_empty() && is_bare_abort);
        if let Some(former) = &mut end.former {
            former.templates.take_if(|lines| lines.is_empty() && is_bare_abort);
        }
        Some(end)
    }

    /// The source line and the signature of the process's end. `panic` is the panic that it printed, if any.
    fn origin(&self, kind: FailureKind, panic: Option<&FatalPanic>) -> (Option<String>, Signature) {
        let (functions, line) = innermost(&self.frames);
        let explains_end = |panic: &FatalPanic| match kind {
            FailureKind::Exit => true,
            FailureKind::Abort => panic.source_line.is_some(),
            FailureKind::Crash => false,
        };
        match panic {
            Some(panic) if explains_end(panic) => (panic.source_line.clone(), panic.signature.clone()),
            _ if !self.frames.is_empty() => (line, Signature { functions, ..Signature::default() }),
            _ => {
                let line = place_of_panic(&self.text);
                let signature = signature_of("", line.as_deref(), &Vec::from_iter(self.text.lines()));
                (line, signature)
            }
        }
    }

    fn with_stack(&self, last_lines: &str) -> String {
        message_and_stack(&format!("{}{}", self.text, earlier_lines(last_lines)))
    }
}

fn exit_text(code: i64, cause: &str, earlier: &str) -> String {
    let colon = if cause.is_empty() { "" } else { ": " };
    message_and_stack(&format!("exit code {code}{colon}{cause}{}", earlier_lines(earlier)))
}

fn earlier_lines(lines: &str) -> String {
    if lines.is_empty() { String::new() } else { format!("\n{EARLIER_LINES}\n{lines}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn end(ends: Ends) -> ProcessEnd {
        let Some(Call::Report(ProcessReport::End(end))) = ends.into_calls().pop() else {
            panic!("it is an end")
        };
        end
    }

    fn exit(code: i64, text: &str) -> Ends {
        Ends { exit: Some(ExitJson { code, text: text.into(), text_since_stop: None }), ..Ends::default() }
    }

    #[test]
    fn an_exit_begins_with_the_last_line_without_its_colors() {
        let text = end(exit(1, "starting\n[\x1b[31mFTL\x1b[0m] no disk\n")).text;
        assert_eq!(text.lines().next(), Some("exit code 1: [FTL] no disk"));
    }

    #[test]
    fn only_a_crash_keeps_what_was_printed_before_the_stop_signal() {
        let stopped = |code| {
            let exit = ExitJson { code, text: "recovered".into(), text_since_stop: Some(String::new()) };
            end(Ends { exit: Some(exit), ..Ends::default() })
        };
        assert_eq!(stopped(99), end(exit(99, "")));
        assert_eq!(stopped(139), end(exit(139, "recovered")));
    }

    #[test]
    fn the_kind_of_an_end_is_read_from_the_code_or_the_error_of_an_sdk() {
        let kinds = [1, 143, 134, 139].map(|code| end(exit(code, "")).kind);
        assert_eq!(kinds, [EndKind::Exit, EndKind::Exit, EndKind::Panic, EndKind::Crash]);
        for (error, kind) in [
            ("panic: sync: input/output error\n  at wal.go:9 in main.save", EndKind::Panic),
            ("panic: assignment to entry in nil map\n  at wal.go:9 in main.save", EndKind::Crash),
            ("OSError: [Errno 28] No space left on device\n  at log.py:3 in save: f()", EndKind::Panic),
            (
                "AttributeError: 'NoneType' object has no attribute 'a'\n  at log.py:3 in save: f()",
                EndKind::Crash,
            ),
        ] {
            assert_eq!(end(Ends { error: Some(error.into()), ..exit(2, "") }).kind, kind, "{error}");
        }
    }
}

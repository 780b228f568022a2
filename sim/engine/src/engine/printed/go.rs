//! Go's panics and stacks. Each frame takes two lines: the function, and below it the place, indented with a tab.

use super::panic::{Form, Panic};

/// Parts of the messages with which the runtime reports a mistake.
pub(super) const CRASHES: [&str; 13] = [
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
];

/// Standard packages that panic on behalf of their callers. We go by the package, because a user may also have a `src/log` folder.
const LIBRARY_PACKAGES: [&str; 7] = ["runtime", "internal", "log", "sync", "time", "reflect", "sort"];

pub(super) fn panic<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let is_panic = first.starts_with("panic: ") || first.starts_with("fatal error: ");
    is_panic.then(|| Panic::with_stack(Form::Go, first, first, rest))
}

/// `log.Fatal` prints the date, the time and a message, and nothing after that.
pub(super) fn last_log_line<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let [date, _, message] = Vec::from_iter(first.splitn(3, ' '))[..] else { return None };
    let is_last_log_line = date.split('/').map(str::len).eq([4, 2, 2]) && rest.is_empty();
    is_last_log_line.then_some(Panic { form: Form::GoLog, message, place: None, first, rest })
}

/// Whether this is one of the lines between a panic's message and its frames.
pub(super) fn is_stack_header(line: &str) -> bool {
    begins_goroutine(line) || line.starts_with("[signal ")
}

pub(crate) fn begins_goroutine(line: &str) -> bool {
    line.starts_with("goroutine ")
}

/// Whether the first of these lines is the function of a frame. Only the place below it tells it from a message.
pub(super) fn is_function(lines: &[&str]) -> bool {
    matches!(lines, [function, place, ..] if is_place(place) && !function.contains(": "))
}

pub(super) fn is_place(line: &str) -> bool {
    line.strip_prefix('\t').is_some_and(starts_with_place)
}

/// A log line may also begin with a place, but a colon follows it there.
pub(super) fn starts_with_place(text: &str) -> bool {
    text.split(' ').next().is_some_and(|path| names_source(path) && !path.ends_with(':'))
}

pub(super) fn may_end_stack(line: &str) -> bool {
    line.starts_with('\t') && names_source(line)
}

pub(super) fn names_source(line: &str) -> bool {
    line.contains(".go:")
}

/// Whether a line such as `log.Panicf(…)` or `runtime/debug.Stack()` calls into one of [`LIBRARY_PACKAGES`].
pub(super) fn is_library_call(call: &str) -> bool {
    let call = call.trim_start().trim_start_matches("created by ");
    let package = call.split_once('/').or(call.split_once('.'));
    package.is_some_and(|(package, _)| LIBRARY_PACKAGES.contains(&package))
}

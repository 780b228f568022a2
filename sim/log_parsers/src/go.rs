//! Go's panics and stacks. Each frame takes two lines: the function, and below it the place, indented with a tab.

use super::frame::{is_in_package, place_in};
use super::{Form, Panic, Site};
use crate::phrases::contains_phrase;
use std::ops::Range;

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

/// The maximum number of lines between a message and the first place in its stack.
const HEADER_LINES_MAX: usize = 4;

/// The file, relative to the standard library's folder, that appears in the stack of every recovered panic.
const PANIC_FILE: &str = "runtime/panic.go:";

struct Frame<'a> {
    /// This is empty if the stack doesn't use the runtime's layout, as with Gin.
    function: &'a str,
    place: &'a str,
}

pub(super) fn panic<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let is_panic = first.starts_with("panic: ") || first.starts_with("fatal error: ");
    is_panic.then_some(Panic { form: Form::Go, message: first, place: None, first, rest })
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

pub fn begins_goroutine(line: &str) -> bool {
    line.starts_with("goroutine ")
}

/// Whether the first of these lines is the function of a frame. Only the place below it tells it from a message.
pub(super) fn is_function(lines: &[&str]) -> bool {
    matches!(lines, [function, place, ..] if is_place(place) && !function.contains(": "))
}

pub(super) fn is_place(line: &str) -> bool {
    line.strip_prefix('\t').is_some_and(starts_with_place)
}

/// Whether the text starts with the place of a frame. A log line may also start with a place, but then a
/// colon follows it.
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

/// The first of these lines and the stack below it, or nothing if no stack follows.
pub(super) fn stack_below<'a, 'b>(lines: &'b [&'a str]) -> &'b [&'a str] {
    let mut end = 0;
    for (at, line) in lines.iter().enumerate().skip(1) {
        let allowed_gap = if end == 0 { HEADER_LINES_MAX } else { 0 };
        if starts_with_place(line.trim_start()) {
            end = at + 1;
        } else if end + allowed_gap < at || contains_phrase(line.as_bytes()) {
            break;
        }
    }
    &lines[..end]
}

/// The stack with which these lines end, if any.
pub(super) fn stack_above<'a, 'b>(lines: &'b [&'a str]) -> &'b [&'a str] {
    let frames = lines.rchunks_exact(2).take_while(|frame| is_place(frame[1])).count();
    &lines[lines.len() - 2 * frames..]
}

/// If the line `at` is the place of a call of `panic`, the positions of the whole stack, with its header.
pub(super) fn stack_around_panic(lines: &[&str], at: usize) -> Option<Range<usize>> {
    let function = lines[..at].last()?;
    if !is_place(lines[at]) || !lines[at].contains(PANIC_FILE) {
        return None;
    }
    if !function.starts_with("panic(") && !function.starts_with("runtime.gopanic") {
        return None;
    }
    let start = at + 1 - stack_above(&lines[..=at]).len();
    let has_header = lines[..start].last().is_some_and(|line| begins_goroutine(line));
    let frames_below = pairs(&lines[at + 1..]).take_while(|[_, place]| is_place(place)).count();
    Some(start - usize::from(has_header)..at + 1 + 2 * frames_below)
}

/// Groups the lines of a stack into frames, each with its function and its place.
fn pairs<'a>(lines: &[&'a str]) -> impl Iterator<Item = [&'a str; 2]> {
    let (pairs, _) = lines.as_chunks();
    pairs.iter().copied()
}

/// A line that reports a recovered panic, without the date and the client's address that `log` and `net/http` put before it.
pub(super) fn without_header(line: &str) -> &str {
    let of_server = line.split_once("http: panic serving ").and_then(|(_, rest)| rest.split_once(": "));
    of_server
        .map(|(_, message)| message)
        .or(last_log_line(line, &[]).map(|logged| logged.message))
        .unwrap_or(line)
}

/// Whether the line introduces one of the two accesses in a report of the race detector.
pub(super) fn begins_access(line: &str) -> bool {
    line.contains(" at 0x") && (line.contains(" by goroutine ") || line.contains(" by main goroutine"))
}

/// The site of the data race whose report is in these lines. Either access may come first, so the origin has both in a fixed order.
pub(super) fn site_of_race(lines: &[&str]) -> Option<Site> {
    let report = &lines[..lines.iter().position(|line| line.ends_with("==========")).unwrap_or(lines.len())];
    let own_place = |stack: &[&str]| {
        let frames = || pairs(stack).take_while(|[_, place]| place_in(place).is_some());
        let own = frames().find(|[function, place]| !is_library_call(function) && !is_in_package(place));
        let [_, place] = own.or_else(|| frames().next())?;
        place_in(place)
    };
    let mut places = Vec::from_iter(report.split(|line| begins_access(line)).filter_map(own_place));
    places.sort();
    Some(Site::new(places.first()?.clone(), places.join(" and "), report))
}

/// Where the panic with this stack began. `None` if it is no stack of a panic, because it then shows only who logged the error.
pub(super) fn site(lines: &[&str]) -> Option<Site> {
    let places = (0..lines.len()).filter(|at| starts_with_place(lines[*at].trim_start()));
    let frames = Vec::from_iter(places.map(|at| Frame {
        function: if 0 < at && is_place(lines[at]) { lines[at - 1] } else { "" },
        place: lines[at].trim_start(),
    }));
    // The frames above the panic belong to the handler that recovered from it. The runtime hides them when it ends a program.
    let panic_frame = frames.iter().rposition(|frame| frame.place.contains(PANIC_FILE));
    let is_printed_by_runtime = lines.first().is_some_and(|first| panic(first, &[]).is_some());
    let start = match panic_frame {
        Some(position) => position,
        None if is_printed_by_runtime => 0,
        None => return None,
    };
    let library_folder = frames.get(start)?.place.split_once(PANIC_FILE).map_or("", |(folder, _)| folder);
    let is_standard = |frame: &Frame<'_>| {
        (!library_folder.is_empty() && frame.place.starts_with(library_folder))
            || is_library_call(frame.function)
            || frame.place.contains(PANIC_FILE)
    };
    let frames = &frames[start..];
    let own = frames.iter().position(|frame| !is_standard(frame) && !is_in_package(frame.place));
    let first = own.or_else(|| frames.iter().position(|frame| !is_standard(frame))).unwrap_or(0);
    let frames = &frames[first..];
    let place = place_in(frames[0].place)?;
    let stack = Vec::from_iter(
        frames.iter().flat_map(|frame| [frame.function, frame.place]).filter(|line| !line.is_empty()),
    );
    Some(Site::new(place.clone(), origin(frames, place), &stack))
}

/// Identifies a site by the function of the first frame and the offset of the instruction. Unlike a line
/// number, the offset survives edits to other functions. An inlined call has no offset, so the offset in its
/// caller is used.
fn origin(frames: &[Frame<'_>], place: String) -> String {
    let function = frames[0].function;
    let name =
        function.strip_suffix(')').and_then(|call| call.rsplit_once('(')).map_or(function, |(name, _)| name);
    let offset = frames.iter().find_map(|frame| frame.place.split(' ').find(|word| word.starts_with("+0x")));
    match offset {
        Some(offset) if !name.is_empty() => format!("{name}{offset}"),
        _ => format!("{name} {place}").trim_start().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use crate::samples::Samples;

    const SAMPLES: Samples = Samples(include_str!("samples/go.txt"));

    #[test]
    fn the_last_panic_has_its_message_and_its_place() {
        for (sample, expected) in [
            ("nil", "panic: runtime error: invalid memory address or nil pointer dereference at main.go:12"),
            ("panic", "panic: bad entry 7 at main.go:24"),
            ("fatal", "no space left on device"),
        ] {
            assert_eq!(SAMPLES.last_panic(sample), expected, "{sample}");
        }
    }

    #[test]
    fn a_mistake_has_the_site_at_which_it_began() {
        for (sample, expected) in [
            (
                "nil",
                "runtime error: invalid memory address or nil pointer dereference at main.(*store).size+0x9e",
            ),
            (
                "recovered",
                "runtime error: invalid memory address or nil pointer dereference at main.(*store).size+0x12",
            ),
            ("logfmt", "assignment to entry in nil map at main.(*store).put+0x42"),
            ("panic", ""),
            ("handler", "panic at main.main.func3+0x3b"),
            ("race", "data race at main.go:10 and main.go:11"),
        ] {
            assert_eq!(SAMPLES.mistakes(sample), expected, "{sample}");
        }
    }
}

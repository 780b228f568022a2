//! Recognizes a panic, a failed assertion or a sanitizer's finding by the form in which it is printed, whatever its message.

use super::{Mistake, MistakeKind, NESTING_MAX, inner_texts, own_words, site_of_stack};
use crate::exception::Exception;
use crate::frame::{is_at_frame, place_in};
use crate::phrases::{ASSERTION_ERROR, DATA_RACE, RECOVERIES, SANITIZER, UNDEFINED_BEHAVIOR};
use crate::quotes::{Content, content_after, quotes, reports_catching};
use crate::reason::with_causes;
use crate::{Site, go, is_crash, jvm, native, python, rust, traceback};

/// The most lines of one message, such as that of an assertion which shows both of its values.
const MESSAGE_LINES_MAX: usize = 20;

/// The most lines between a sanitizer's headline and its stack, or between a task's description and its traceback.
const HEADER_LINES_MAX: usize = 4;

/// The reports in these lines, which are inside `nesting` fields.
pub(super) fn reports(lines: &[&str], nesting: usize) -> Vec<Mistake> {
    let mut found = Vec::<Mistake>::new();
    let mut at = 0;
    while at < lines.len() {
        if let Some((exception, length)) = traceback::read(&lines[at..]) {
            found.extend(of_python(&exception, lines, at, length));
            at += length;
            continue;
        }
        // A summary only counts if no finding came before it.
        let first_summary = || {
            let summary = summary_of_finding(lines[at])?;
            let has_finding = found.iter().any(|earlier| earlier.kind == MistakeKind::Finding);
            if has_finding { None } else { Some(summary) }
        };
        let forms = [data_race, sanitizer_finding, undefined_behavior, rust_panic, go_panic, exception];
        let report = in_fields(lines[at], nesting)
            .or_else(|| forms.iter().find_map(|form| form(lines, at)))
            .or_else(first_summary)
            .or_else(|| failed_assertion(lines[at]))
            .or_else(|| recovery_without_stack(lines, at));
        found.extend(report.map(|report| Mistake { line: at, ..report }));
        at += 1;
    }
    found
}

/// `reports` fills in the line.
fn finding(phrase: &'static str, message: &str, site: Option<Site>) -> Mistake {
    let message = message.trim().to_owned();
    Mistake { line: 0, kind: MistakeKind::Finding, phrase, message, site, reason: String::new() }
}

fn panic(message: &str, reason: String, site: Option<Site>) -> Mistake {
    Mistake { kind: MistakeKind::Panic, reason, ..finding("panic", message, site) }
}

/// Go and Rust report a crash as a panic too.
fn panic_or_crash(message: &str, reason: String, site: Site) -> Mistake {
    let kind = if is_crash(message) { MistakeKind::Crash } else { MistakeKind::Panic };
    Mistake { kind, ..panic(message, reason, Some(site)) }
}

/// Whether the text at `offset` is neither in quotes nor announced as someone's data. That is enough if a stack follows.
fn is_outside_data(line: &str, offset: usize) -> bool {
    !quotes(line).iter().any(|quote| quote.range.contains(&offset))
        && content_after(&line[..offset]) != Content::Data
}

/// A report in one field of a structured line. Other fields may hold its message or its cause.
fn in_fields(line: &str, nesting: usize) -> Option<Mistake> {
    if NESTING_MAX <= nesting || !line.contains("\\n") {
        return None;
    }
    let mut report = inner_texts(line).into_iter().find_map(|text| {
        let lines = Vec::from_iter(text.lines().map(str::trim_end).filter(|line| !line.is_empty()));
        reports(&lines, nesting + 1).into_iter().next()
    })?;
    let fields =
        quotes(line).into_iter().filter(|quote| matches!(quote.content, Content::Error | Content::Message));
    let others =
        Vec::from_iter(fields.map(|quote| quote.text(line)).filter(|text| !text.contains('\n'))).join(": ");
    if report.message.is_empty() {
        report.message.clone_from(&others);
    }
    report.reason = format!("{}\n{others}", report.reason).trim_start().to_owned();
    Some(report)
}

fn data_race(lines: &[&str], at: usize) -> Option<Mistake> {
    let rest = &lines[at + 1..];
    let is_race = lines[at].ends_with(DATA_RACE) && rest.first().is_some_and(|line| go::begins_access(line));
    is_race.then(|| finding("data race", "data race", go::site_of_race(rest)))
}

/// `==7==ERROR: LeakSanitizer: detected memory leaks`, or `WARNING: ThreadSanitizer: data race (pid=7)`.
fn sanitizer_finding(lines: &[&str], at: usize) -> Option<Mistake> {
    let line = lines[at];
    let (before, _) = line.split_once(SANITIZER)?;
    let label = before.trim_end_matches(char::is_alphabetic);
    let start = label.strip_suffix("ERROR: ").or(label.strip_suffix("WARNING: "))?;
    let rest = &lines[at + 1..];
    let has_stack = rest.iter().take(HEADER_LINES_MAX).any(|line| line.contains("#0 "));
    let before_process =
        start.strip_suffix("==").and_then(|text| text.trim_end_matches(char::is_numeric).strip_suffix("=="));
    let has_process = before_process.is_some() || line.contains(" (pid=");
    let start = before_process.unwrap_or(start);
    let is_from_program = (has_stack && is_outside_data(line, start.len()))
        || (has_process && own_words(line, start.len(), &before[start.len()..]).is_some());
    let message = native::without_details(&line[label.len()..]);
    is_from_program.then(|| finding("sanitizer finding", message, native::site_of_finding(rest)))
}

/// The last line of a finding, which is all that remains if the rest went elsewhere.
fn summary_of_finding(line: &str) -> Option<Mistake> {
    let message = line.strip_prefix("SUMMARY: ")?;
    let (name, _) = message.split_once(SANITIZER)?;
    (!name.contains(' ')).then(|| finding("sanitizer finding", message, place_in(message).map(Site::at)))
}

/// `a.c:9:10: runtime error: index 4 out of bounds`
fn undefined_behavior(lines: &[&str], at: usize) -> Option<Mistake> {
    let line = lines[at];
    let (before, _) = line.split_once(UNDEFINED_BEHAVIOR)?;
    let position = before.rsplit([' ', '"', '\'', '=']).next().filter(|word| native::is_position(word))?;
    let words = own_words(line, before.len() - position.len(), position)?;
    let (_, message) = words.split_once(position)?;
    let place =
        place_in(position).unwrap_or_else(|| position.rsplit('/').next().unwrap_or(position).to_owned());
    Some(finding("undefined behavior", message.trim_start_matches(':'), Some(Site::at(place))))
}

fn rust_panic(lines: &[&str], at: usize) -> Option<Mistake> {
    let line = lines[at];
    let offset = line.find(rust::PANICKED_AT.trim_start())?;
    let site = rust::site(&line[offset..])?;
    let is_from_runtime =
        line.starts_with("thread '") || (line.ends_with(':') && is_outside_data(line, offset));
    let words = if is_from_runtime {
        line.to_owned()
    } else {
        own_words(line, offset, rust::PANICKED_AT.trim_start())?
    };
    let mut below = lines[at + 1..].iter().copied();
    let message = match rust::message_in_line(&words) {
        Some(message) => message,
        None => match below.next() {
            Some(next_line) if is_from_runtime => next_line,
            _ => &words,
        },
    };
    // `assert_eq!` prints its values on lines of their own.
    let details = below.take(MESSAGE_LINES_MAX).take_while(|line| line.starts_with(' '));
    let reason = details.fold(message.to_owned(), |text, line| text + line);
    (!rust::is_consequence(message)).then(|| panic_or_crash(message, reason, site))
}

/// The stack of a recovered panic contains the call of `panic`. The program prints its message above or below that stack.
fn go_panic(lines: &[&str], at: usize) -> Option<Mistake> {
    let stack = go::stack_around_panic(lines, at)?;
    let above = stack.start.checked_sub(1).map(|position| lines[position]);
    let neighbors = || above.into_iter().chain(lines.get(stack.end).copied());
    let message = neighbors().find(|line| reports_catching(line)).or(neighbors().next()).unwrap_or_default();
    let site = go::site(&lines[stack.clone()])?;
    let message = go::without_header(message);
    Some(panic_or_crash(message, message.to_owned(), site))
}

/// `recovered from panic: …`. Gin prints the message on the next line.
fn recovery_without_stack(lines: &[&str], at: usize) -> Option<Mistake> {
    let line = lines[at];
    let (offset, phrase) = RECOVERIES.into_iter().find_map(|phrase| Some((line.find(phrase)?, phrase)))?;
    let after = &line[offset + phrase.len()..];
    let is_field = after.starts_with('"') && quotes(line).iter().any(|quote| quote.content == Content::Error);
    // The phrases lack their first letter, which may be a capital.
    let start = line[..offset].strip_suffix(char::is_alphabetic)?.len();
    let is_from_program = own_words(line, start, &line[start..offset + phrase.len()]).is_some();
    let introduces_message = after.starts_with(':') || is_field;
    if !is_from_program || !introduces_message {
        return None;
    }
    let below = &lines[at + 1..];
    let has_stack =
        (0..below.len().min(MESSAGE_LINES_MAX)).any(|index| go::stack_around_panic(below, index).is_some());
    let is_message_below = after == ":";
    let message = match below.first() {
        Some(next) if is_message_below => next,
        _ => go::without_header(line),
    };
    let has_message = is_message_below || after.contains(char::is_alphabetic);
    (has_message && !has_stack).then(|| panic(message, message.to_owned(), None))
}

/// A traceback of a failed assertion, or of any exception that ended a thread, a task or a worker process.
fn of_python(exception: &Exception<'_>, lines: &[&str], at: usize, length: usize) -> Option<Mistake> {
    let above = &lines[at.saturating_sub(HEADER_LINES_MAX)..at];
    let has_ended_task = above
        .iter()
        .rev()
        .take_while(|line| !line.starts_with(' '))
        .any(|line| python::announces_lost_task(line));
    let is_uncaught = has_ended_task || python::has_ended_thread(&exception.stack);
    let report = of_exception(exception, is_uncaught, &lines[at..at + length])?;
    Some(Mistake { line: at, ..report })
}

/// `lines` are those of the exception, with its causes.
fn of_exception(outer: &Exception<'_>, is_uncaught: bool, lines: &[&str]) -> Option<Mistake> {
    let inner = match outer.assertion() {
        Some(assertion) => assertion,
        None if is_uncaught => outer.first_member().unwrap_or(outer),
        None => return None,
    };
    let site = site_of_stack(outer.stack_of(inner));
    // An exception such as `KeyError` is found by its phrase instead.
    if outer.mistake().is_some() || python::asks_to_stop(inner.message) {
        return None;
    }
    Some(panic(inner.message, with_causes(inner.message, lines), site))
}

/// An exception that ended a Java thread, or an `AssertionError` in any language, with or without its stack.
fn exception(lines: &[&str], at: usize) -> Option<Mistake> {
    let line = lines[at];
    let rest = &lines[at + 1..];
    if let Some(uncaught) = jvm::uncaught_exception(line, rest) {
        let (exception, length) = Exception::below(uncaught.message, &lines[at..]);
        let is_uncaught = true;
        return of_exception(&exception, is_uncaught, &lines[at..at + length]);
    }
    let offset = line.find(ASSERTION_ERROR)?;
    let after = &line[offset + ASSERTION_ERROR.len()..];
    // Node.js shows the values that differ between the message and the stack.
    let gap = if after.starts_with(" [ERR_ASSERTION]") { MESSAGE_LINES_MAX } else { 1 };
    let frames =
        rest.iter().take(gap).position(|line| is_at_frame(line)).map_or(&[][..], |first| &rest[first..]);
    let stack = &frames[..frames.iter().take_while(|line| is_at_frame(line)).count()];
    let message = if !stack.is_empty() && is_outside_data(line, offset) {
        line[offset..].to_owned()
    } else if python::describes_task(line) {
        return None;
    } else {
        own_words(line, offset, ASSERTION_ERROR)?
    };
    Some(panic(&message, message.clone(), site_of_stack(stack)))
}

/// The C library's message, from a process that has caught its own abort, or that of `console.assert`.
fn failed_assertion(line: &str) -> Option<Mistake> {
    let assertion = native::failed_assertion(line, &[])?;
    let offset = line.len() - assertion.message.len();
    let is_from_program = offset == 0
        || (assertion.place.is_some() && is_outside_data(line, offset) && line.ends_with("failed."));
    is_from_program
        .then(|| panic(assertion.message, assertion.message.to_owned(), assertion.place.map(Site::at)))
}

//! Finds the programming mistakes that a program has reported in its log: crashes and panics that it survived, exceptions
//! such as `KeyError` that it caught, and the findings of sanitizers.
//!
//! This file finds the messages that always stand for a mistake, however a program logs them. `forms` finds all other reports.

mod forms;

use super::exception::{Exception, mistake_name, own_place};
use super::frame::{function_in, indentation, is_at_frame, place_in};
use super::quotes::{Content, Quote, content_after, field_before, quotes, reports_catching};
use super::vocabulary::is_connection_error;
use super::{Site, go, javascript, native, python, rust, traceback};
use crate::log_template::{Level, LogLine, is_among};
use crate::phrases::{AMBIGUOUS_MESSAGES, ASSERTION_ERROR, EXCEPTIONS, contains_phrase, phrases_in};

/// A message inside a field inside a message is followed to this depth.
const NESTING_MAX: usize = 3;

/// Only this many phrases in one line are examined. A line with more is a dump of data.
const PHRASES_MAX: usize = 16;

/// After one of these words, the name of an exception is part of source code.
const KEYWORDS: &str = "new raise except catch instanceof throws";

#[derive(Debug)]
pub struct Mistake {
    /// The index of the report's first line.
    pub line: usize,
    pub kind: MistakeKind,
    /// The name of the exception, the fixed part of the crash's message, or the name of the form.
    pub phrase: &'static str,
    pub message: String,
    /// This is `None` if the program printed neither a stack nor a place.
    pub site: Option<Site>,
    /// For a [`MistakeKind::Panic`], its message and those of its causes.
    pub reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MistakeKind {
    /// A sanitizer or Go's race detector has proved a bug.
    Finding,
    /// A Go, Rust or C runtime has reported something that no program does on purpose.
    Crash,
    /// An exception such as `KeyError`.
    Exception,
    /// Any other panic, failed assertion or uncaught exception. A fault may explain it.
    Panic,
}

impl Mistake {
    fn of_phrase(line: usize, phrase: &'static str, message: String, site: Option<Site>) -> Self {
        let kind = if EXCEPTIONS.contains(&phrase) { MistakeKind::Exception } else { MistakeKind::Crash };
        Self { line, kind, phrase, message, site, reason: String::new() }
    }

    /// Whether this is certainly a bug, because no correct program reports it.
    pub fn is_certain(&self) -> bool {
        matches!(self.kind, MistakeKind::Finding | MistakeKind::Crash)
    }

    /// Whether this report, which was found by its form, is about a mistake that was found by its phrase.
    fn repeats(&self, other: &Self) -> bool {
        let places = self.site.as_ref().zip(other.site.as_ref());
        let has_same_place = places.is_some_and(|(one, other)| one.place == other.place);
        let is_more_certain = self.is_certain() && !other.is_certain();
        let has_same_phrase = self.message.contains(other.phrase) && other.site.is_none();
        self.line == other.line || has_same_phrase || (has_same_place && !is_more_certain)
    }
}

/// Finds the mistakes in these lines, none of which may be blank.
pub fn mistakes(lines: &[&str]) -> Vec<Mistake> {
    let mut found = Search { lines, nesting: 0, first_unclaimed: 0 }.all();
    let mut of_forms = forms::reports(lines, 0);
    of_forms.retain(|report| !found.iter().any(|known| report.repeats(known)));
    found.append(&mut of_forms);
    found
}

struct Search<'a> {
    lines: &'a [&'a str],
    /// How many fields these lines are inside.
    nesting: usize,
    /// The lines before this one belong to an earlier mistake.
    first_unclaimed: usize,
}

impl Search<'_> {
    fn all(mut self) -> Vec<Mistake> {
        let mut found = Vec::new();
        let mut at = 0;
        while at < self.lines.len() {
            let lines = &self.lines[at..];
            let mut length = 1;
            if let Some(crash) = self.crash_at(at) {
                found.push(crash);
            } else if let Some((exception, taken)) =
                traceback::read(lines).or_else(|| exception_with_stack(lines))
            {
                found.extend(mistake_in(&exception, at));
                length = taken;
            } else {
                found.extend(self.exception_in_line(at));
            }
            at += length;
        }
        found
    }

    fn crash_at(&mut self, at: usize) -> Option<Mistake> {
        let line = self.lines[at];
        let phrases = phrases_in(line.as_bytes()).take(PHRASES_MAX);
        for (offset, phrase) in phrases.filter(|(_, phrase)| !EXCEPTIONS.contains(phrase)) {
            let words = own_words(line, offset, phrase);
            let is_data = quotes(line)
                .iter()
                .any(|quote| quote.range.contains(&offset) && quote.content == Content::Data);
            let site = if is_data {
                site_of_logged_panic(line)
            } else {
                self.site_of_crash(at, offset, words.is_some())
            };
            let needs_site = AMBIGUOUS_MESSAGES.contains(&phrase) || phrase.contains("signed integer");
            if site.is_some() || (words.is_some() && !needs_site) {
                let words = words.unwrap_or_else(|| line.to_owned());
                let starts_at_phrase = site.is_some() && !rust::may_follow_values(phrase);
                let start = if starts_at_phrase { words.find(phrase).unwrap_or(0) } else { 0 };
                let message = words[start..].trim().to_owned();
                return Some(Mistake::of_phrase(at, phrase, message, site));
            }
        }
        None
    }

    /// Looks for a stack or a place in the line's fields, and in the lines around it.
    fn site_of_crash(&mut self, at: usize, offset: usize, is_own_words: bool) -> Option<Site> {
        let line = self.lines[at];
        let of_fields = inner_texts(line).into_iter().find_map(|text| {
            let lines = Vec::from_iter(text.lines());
            go::site(&lines).or_else(|| lines.iter().find_map(|line| rust::site(line)))
        });
        if of_fields.is_some() {
            return of_fields;
        }
        let above = &self.lines[self.first_unclaimed.min(at)..at];
        let of_rust =
            above.last().filter(|line| rust::announces_message(line)).and_then(|line| rust::site(line));
        let below = go::stack_below(&self.lines[at..]);
        let site = match of_rust {
            // `debug.PrintStack` may come before the message.
            None if is_own_words => go::site(go::stack_above(above)),
            site => site,
        };
        if site.is_some() {
            self.first_unclaimed = at + 1;
            return site;
        }
        self.first_unclaimed = self.first_unclaimed.max(at + below.len());
        match go::site(below) {
            None if is_own_words => rust::site(line).or_else(|| native::site(&self.lines[at..], offset)),
            site => site,
        }
    }

    /// An exception in one of the line's fields, or one that the line names without a stack.
    fn exception_in_line(&self, at: usize) -> Option<Mistake> {
        let line = self.lines[at];
        let phrases = phrases_in(line.as_bytes()).take(PHRASES_MAX);
        let phrases = Vec::from_iter(phrases.filter(|(_, phrase)| EXCEPTIONS.contains(phrase)));
        if phrases.is_empty() {
            return None;
        }
        let mut site = None;
        let texts = if self.nesting < NESTING_MAX { inner_texts(line) } else { Vec::new() };
        for text in texts {
            let lines = Vec::from_iter(text.lines().map(str::trim_end).filter(|line| !line.is_empty()));
            if !lines.iter().any(|line| is_at_frame(line) || python::is_frame(line)) {
                continue;
            }
            if !contains_phrase(text.as_bytes()) {
                // The field has only the frames, and another one names the exception.
                site = site.or_else(|| site_of_stack(&lines));
                continue;
            }
            let search = Search { lines: &lines, nesting: self.nesting + 1, first_unclaimed: 0 };
            // Prefer a mistake with a site.
            let inner = search.all().into_iter().min_by_key(|mistake| mistake.site.is_none());
            // Some loggers put the cause into a field of its own.
            let is_wrapper = line.contains("cause\"") && is_connection_error(line);
            return if is_wrapper { None } else { inner.map(|mistake| Mistake { line: at, ..mistake }) };
        }
        if is_connection_error(line) || javascript::reports_failed_fetch(line) {
            return None;
        }
        phrases.into_iter().find_map(|(offset, phrase)| {
            let words = own_words(line, offset, phrase)?;
            // A field with nothing but the name would give every such exception the same id.
            let message = if words.trim().ends_with(phrase) && !words.contains(' ') { line } else { &words };
            Some(Mistake::of_phrase(at, phrase, message.trim().to_owned(), site.take()))
        })
    }
}

/// The site of a Go panic whose stack is in one of the line's fields. Such a stack proves the crash, whatever field holds its message.
fn site_of_logged_panic(line: &str) -> Option<Site> {
    let stack = inner_texts(line).into_iter().find(|text| text.contains("runtime/panic.go:"))?;
    go::site(&Vec::from_iter(stack.lines()))
}

/// The values of a line's fields that span several lines, unless they are data.
fn inner_texts(line: &str) -> Vec<String> {
    let is_wanted =
        |quote: &Quote| quote.content != Content::Data && line[quote.range.clone()].contains("\\n");
    quotes(line).iter().filter(|quote| is_wanted(quote)).map(|quote| quote.text(line)).collect()
}

/// A JVM or JavaScript exception whose message ends the first of these lines.
fn exception_with_stack<'a>(lines: &[&'a str]) -> Option<(Exception<'a>, usize)> {
    let [first, second, ..] = lines else { return None };
    let has_stack = is_at_frame(second) || javascript::begins_members(second.trim_start());
    if !has_stack || indentation(second) <= indentation(first) {
        return None;
    }
    // A log's header, or other words, may come before the name.
    let is_title = |(offset, name): &(usize, &str)| {
        let after = &first[offset + name.len()..];
        is_whole_name(first, *offset, name)
            && mistake_name(&first[*offset..]).is_some()
            && (after.is_empty() || after.starts_with(':') || after.starts_with(" ["))
    };
    let start = phrases_in(first.as_bytes()).find(is_title).map_or(0, |(offset, _)| offset);
    Some(Exception::below(first[start..].trim_start(), lines))
}

fn mistake_in(exception: &Exception<'_>, line: usize) -> Option<Mistake> {
    let mistake = exception.mistake()?;
    let site = site_of_stack(exception.stack_of(mistake));
    Some(Mistake::of_phrase(line, mistake_name(mistake.message)?, mistake.message.to_owned(), site))
}

/// The innermost frame of the program's own code in an exception's stack. Python also prints the statement that failed.
fn site_of_stack(stack: &[&str]) -> Option<Site> {
    let place = own_place(stack)?;
    let mut frames = stack.iter().filter(|frame| place_in(frame).as_ref() == Some(&place));
    let function = frames.next().and_then(|frame| function_in(frame)).unwrap_or("a function");
    let (file, _) = place.rsplit_once(':')?;
    let statement = python::failing_statement(stack).map(|statement| format!(" | {}", statement.trim()));
    let origin = format!("{function} in {file}{}", statement.unwrap_or_default());
    Some(Site::new(place, origin, stack))
}

/// Whether the name at `offset` is not just a part of a word such as `DuplicateKeyError`, or of a path.
fn is_whole_name(text: &str, offset: usize, name: &str) -> bool {
    let is_in_word = |c: char| c.is_alphanumeric() || "_/".contains(c);
    !text[..offset].ends_with(is_in_word) && !text[offset + name.len()..].starts_with(is_in_word)
}

/// If the phrase at `offset` is the program's own statement, returns the text that contains it, which is the
/// line or the value of one of its fields. Returns `None` if the line only repeats someone's data.
fn own_words(line: &str, offset: usize, phrase: &str) -> Option<String> {
    let mut level = LogLine::read(line).level;
    let mut text = line.to_owned();
    let mut offset = offset;
    for _ in 0..NESTING_MAX {
        let Some(quote) = quotes(&text).into_iter().find(|quote| quote.range.contains(&offset)) else {
            return is_stated(&text, offset, phrase, level).then_some(text);
        };
        let before = &text[..quote.range.start];
        let after = &text[quote.range.end..];
        let is_caught =
            content_after(before) != Content::Data && reports_catching(&format!("{before} {after}"));
        match quote.content {
            Content::Message => {}
            Content::Error => level = Some(Level::Error),
            Content::Unknown if is_caught => level = Some(Level::Error),
            Content::Unknown | Content::Data => return None,
        }
        text = quote.text(&text).lines().find(|line| line.contains(phrase))?.to_owned();
        offset = text.find(phrase)?;
    }
    None
}

/// Decides whether an unquoted phrase is the program's own statement, rather than data that it repeats.
fn is_stated(text: &str, offset: usize, phrase: &str, level: Option<Level>) -> bool {
    // Data that looks like a crash often includes this word.
    let before = text[..offset].trim_end_matches("panic: ");
    let is_exception = EXCEPTIONS.contains(&phrase) || phrase == ASSERTION_ERROR;
    let last_word = before.split_whitespace().next_back().unwrap_or_default();
    if is_exception && (!is_whole_name(text, offset, phrase) || is_among(last_word, KEYWORDS)) {
        return false;
    }
    let field = field_before(before.trim_end_matches(|c: char| c.is_ascii_lowercase() || c == '.'));
    let content = match Content::of_field(field) {
        content @ (Content::Error | Content::Data) => content,
        Content::Message | Content::Unknown => content_after(before),
    };
    match content {
        Content::Data => false,
        Content::Error => true,
        Content::Message | Content::Unknown => {
            let is_mention = is_exception
                && !text[offset + phrase.len()..].starts_with([':', '('])
                && !before.ends_with(['.', '\'']);
            // A user is unlikely to send the text of Python's `repr`.
            let is_repr = is_exception && text[offset + phrase.len()..].starts_with('(');
            is_repr || level.map_or(!is_mention, |level| Level::Info < level)
        }
    }
}

#[cfg(test)]
mod tests;

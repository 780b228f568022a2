//! Reads Jepsen's logs, such as those that Porcupine is tested with:
//! `INFO  jepsen.util - 3  :invoke  :cas  [1 2]`, with tabs or spaces between the columns.
//!
//! A run's `history.txt` contains only the columns. In `jepsen.log`, they are mixed with other messages, some
//! of which span many lines.

use super::event::{Event, EventKind, Function, Places, Process, Visit, unknown_function};
use super::find_byte::find_any;
use super::mistake::Mistake;
use super::notation::{Notation, Stop, on_one_line};
use super::parsed_value::Data;
use super::words::Words;
use memchr::{memchr, memchr_iter};
use seaworthy_history::internal::integer;
use std::borrow::Cow;

/// Reads the lines of a log.
#[derive(Clone, Debug)]
pub(super) struct LogReader {
    /// Whether some line began with a log level and a source. If so, a line without them continues a message.
    pub(super) has_prefixes: bool,
    /// Whether the next line must be an event. It need not be after an error or a fault, whose text can span
    /// several lines.
    expects_event: bool,
    /// See [`ReadOptions::has_failed_cas_compared`](super::ReadOptions::has_failed_cas_compared).
    has_failed_cas_compared: bool,
}

impl LogReader {
    pub(super) fn new(has_failed_cas_compared: bool) -> Self {
        Self { has_prefixes: false, expects_event: false, has_failed_cas_compared }
    }

    /// Reads the first line of `text`, and returns its length. `is_final_text` says whether the file ends with `text`.
    pub(super) fn next(
        &mut self,
        words: &Words,
        text: &str,
        is_final_text: bool,
        visit: &mut Visit<'_>,
    ) -> Result<usize, Stop> {
        let (line, length) = match memchr(b'\n', text.as_bytes()) {
            Some(length) => (&text[..length], length + 1),
            None if is_final_text && !text.is_empty() => (text, text.len()),
            None => return Err(Stop::Incomplete),
        };
        let line = line.strip_suffix('\r').unwrap_or(line);
        let Message { mut columns, has_prefix } = message(line);
        self.has_prefixes |= has_prefix;
        let [(process, at), (kind, _), (function, _)] = columns.peek();
        let is_function = words.function(function.trim_start_matches(':')).is_some();
        if process.trim_start_matches(':').starts_with("nemesis") {
            self.expects_event = false;
            return Ok(length);
        }
        let is_event = match (integer(process), kind.strip_prefix(':')) {
            (Some(_), Some(name)) if has_prefix || !self.has_prefixes => {
                is_kind(name) || function.is_empty() || function.starts_with(':')
            }
            (Some(_), Some(name)) => (is_kind(name) || is_function) && function.starts_with(':'),
            (None, Some(_)) if process.starts_with([':', '{', '[', '(']) => false,
            // A line that is an event except for one unknown word is a mistake, rather than some other
            // message.
            (None, Some(name)) if function.starts_with(':') => is_function || name == "invoke",
            (None, Some(name)) => is_kind(name) && is_function,
            (_, None) => false,
        };
        if is_event {
            let may_continue = read_event(&mut columns, words, self.has_failed_cas_compared, visit)?;
            self.expects_event = !may_continue;
            return Ok(length);
        }
        let lacks_colon =
            integer(process).is_some() && is_kind(kind) && (is_function || function.starts_with(':'));
        let lacks_process =
            has_prefix && process.strip_prefix(':').is_some_and(is_kind) && kind.starts_with(':');
        let is_empty_or_comment = process.is_empty() || process.starts_with(['#', ';']);
        let must_be_event = self.expects_event && !self.has_prefixes && !is_empty_or_comment;
        if lacks_colon || lacks_process || must_be_event {
            // The line may have been cut off before its process.
            let may_be_truncated = !has_keyword(line) && (kind.is_empty() || integer(process).is_none());
            return Err(not_an_operation(at).maybe_truncated_if(may_be_truncated).into());
        }
        Ok(length)
    }
}

/// Whether an operation starts in this line.
pub(super) fn is_call(line: &str) -> bool {
    let [(process, _), (kind, _), _] = message(line).columns.peek();
    kind.eq_ignore_ascii_case(":invoke") && !process.starts_with([':', '{', '[', '('])
}

/// Whether a line is a message that a part of Jepsen has logged.
pub(super) fn is_message_of_jepsen(line: &str) -> bool {
    let has = |start: &str| line.split_whitespace().any(|word| word.starts_with(start));
    message(line).has_prefix && has("jepsen.") && ["INFO", "WARN", "ERROR"].into_iter().any(has)
}

/// The part of a line that was logged.
struct Message<'a> {
    columns: Columns<'a>,
    /// Whether a log level or a source precedes it.
    has_prefix: bool,
}

/// Finds the message in a line. It starts after ` - `, or after `[thread] source:`, or else with the line.
fn message(line: &str) -> Message<'_> {
    let bytes = line.as_bytes();
    let mut dashes = memchr_iter(b'-', bytes);
    let separator = dashes.find(|at| 0 < *at && bytes[at - 1] == b' ' && bytes.get(at + 1) == Some(&b' '));
    // A dash after the start of an event belongs to a value or an error.
    let separator = separator.filter(|at| !has_keyword(&line[..*at]) || line[..*at].contains("jepsen"));
    let start = message_start(&line[..separator.unwrap_or(line.len())]).or(separator.map(|at| at + 2));
    let byte_order_mark = line.len() - line.trim_start_matches('\u{feff}').len();
    let mut columns = Columns { line, at: start.unwrap_or(byte_order_mark) };
    let has_prefix = start.is_some();
    if has_prefix && columns.peek_word().starts_with("jepsen.") {
        // Newer versions write the source after the dash: `jepsen worker 3 - jepsen.util 3 :ok :read 7`.
        columns.next();
    }
    Message { columns, has_prefix }
}

/// Reads the columns of an event. Returns whether it may end with the text of an error.
fn read_event(
    columns: &mut Columns<'_>,
    words: &Words,
    has_failed_cas_compared: bool,
    visit: &mut Visit<'_>,
) -> Result<bool, Stop> {
    let line = columns.line;
    let (process, process_at) = columns.next();
    let process = Process::parse(Cow::Borrowed(process));
    let (kind, kind_at) = columns.next();
    let kind = kind.strip_prefix(':').unwrap_or(kind);
    let mut kind = match words.chosen_kind(kind) {
        Some(chosen) => chosen,
        None => EventKind::parse(kind, kind_at).map_err(|mistake| columns.in_last_word(mistake))?,
    };
    let (function, function_at) = columns.next();
    let name = function.strip_prefix(':').unwrap_or(function);
    let function = words.function(name).ok_or_else(|| unknown_function(name, function_at));
    let mut notation = Notation::complete_edn(line);
    notation.at = columns.at;
    let has_value = notation.peek().is_ok();
    let value_at = notation.at;
    let mut value = None;
    if has_value {
        value = Some(notation.value().map_err(|stop| on_one_line(stop, line)));
    }
    // An unknown name is accepted if the value is a transaction.
    let function = match (function, &value) {
        (Err(_), Some(Ok(value))) if value.is_transaction() => Function::Transaction,
        (function, _) => function.map_err(|mistake| columns.in_last_word(mistake))?,
    };
    let mut value = value.transpose()?;
    let has_error = notation.peek().is_ok();
    let is_failed_cas = (kind, function) == (EventKind::Fail, Function::CompareAndSet);
    if has_failed_cas_compared && is_failed_cas && !has_error && matches!(value, Some(Data::List(_))) {
        kind = EventKind::Ok;
        value = Some(Data::Boolean(false));
    }
    let places = Places {
        process: process_at,
        kind: kind_at,
        function: function_at,
        value: value_at as u32,
        ..Places::default()
    };
    let mut event = Event { process, kind, function, value, places, ..Event::blank() };
    visit(&mut event)?;
    Ok(has_error || kind.is_without_answer())
}

/// Where the message starts in the layout of the file `jepsen.log`: `INFO [jepsen worker 3] jepsen.util: 3 :ok :read 7`.
fn message_start(line: &str) -> Option<usize> {
    let thread_end = memchr(b']', line.as_bytes())?;
    let mut columns = Columns { line, at: thread_end + 1 };
    let (source, _) = columns.next();
    // In an event, the bracket ends a value, and an error follows.
    (source.ends_with(':') && !has_keyword(&line[..thread_end])).then_some(columns.at)
}

/// Whether a word starts with a colon, as the type and the operation of an event do.
fn has_keyword(text: &str) -> bool {
    text.split([' ', '\t']).any(|word| word.starts_with(':'))
}

fn is_kind(name: &str) -> bool {
    EventKind::of_name(name).is_some()
}

fn not_an_operation(at: u32) -> Mistake {
    let help = "write a process, a type, an operation and a value, such as `3 :invoke :write 7`";
    Mistake::new(at, "this line is not an operation", help)
}

#[derive(Clone, Copy)]
struct Columns<'a> {
    line: &'a str,
    at: usize,
}

impl<'a> Columns<'a> {
    /// The next word, which is empty at the end of the line, and its position.
    #[inline(always)]
    fn next(&mut self) -> (&'a str, u32) {
        let is_space = |byte: &u8| matches!(byte, b' ' | b'\t');
        let rest = &self.line.as_bytes()[self.at..];
        let start = rest.iter().position(|byte| !is_space(byte)).unwrap_or(rest.len());
        let length = find_any(&rest[start..], *b" \t").unwrap_or(rest.len() - start);
        let at = self.at + start;
        self.at = at + length;
        (&self.line[at..self.at], at as u32)
    }

    fn peek_word(self) -> &'a str {
        let [(word, _), ..] = self.peek();
        word
    }

    /// Returns the next three words without consuming them.
    fn peek(mut self) -> [(&'a str, u32); 3] {
        [self.next(), self.next(), self.next()]
    }

    /// Adjusts a mistake in the word that was read last. It can be due to truncation only if the line ends
    /// with that word.
    fn in_last_word(&self, mistake: Mistake) -> Mistake {
        let may_be_truncated = mistake.may_be_truncated && self.at == self.line.len();
        mistake.maybe_truncated_if(may_be_truncated)
    }
}

//! Logs of Jepsen, such as those that Porcupine is tested with:
//! `INFO  jepsen.util - 3  :invoke  :cas  [1 2]`, with tabs or spaces between the columns.
//!
//! They come from tests of etcd, in which a compare-and-set that failed found another value. With an error, such as
//! `:timed-out`, it did not happen.

use super::event::{Event, EventKind, Function, Places, Process, Visit};
use super::find_byte::find_any;
use super::mistake::Mistake;
use super::notation::{Notation, Stop, on_one_line};
use super::parsed_value::Data;
use crate::parse_integer::integer;
use memchr::{memchr, memchr_iter};

/// Reads a line. It may describe something else than an operation of a client.
pub(super) fn read(line: &str, visit: &mut Visit<'_>) -> Result<(), Stop> {
    let bytes = line.as_bytes();
    let mut dashes = memchr_iter(b'-', bytes);
    let separator = dashes.find(|at| 0 < *at && bytes[at - 1] == b' ' && bytes.get(at + 1) == Some(&b' '));
    let start =
        behind_source(&line[..separator.unwrap_or(line.len())]).or(separator.map(|at| at + 2)).unwrap_or(0);
    let mut columns = Columns { line, at: start };
    let (mut process, mut process_at) = columns.next();
    if start != 0 && process.starts_with("jepsen.") {
        // Newer versions write the source after the dash: `jepsen worker 3 - jepsen.util 3 :ok :read 7`.
        (process, process_at) = columns.next();
    }
    let (kind, kind_at) = columns.next();
    let Some(kind) = kind.strip_prefix(':') else {
        // Other lines of the log have a level and a source, too.
        let is_event = || line[..process_at as usize].contains("jepsen.util") || is_kind(kind);
        let is_other = process.is_empty() || (start != 0 && !(integer(process).is_some() && is_event()));
        // The line may end before its process.
        let can_be_cut = !has_keyword(line) && (kind.is_empty() || integer(process).is_none());
        return if is_other { Ok(()) } else { Err(not_an_operation(process_at).cut_if(can_be_cut).into()) };
    };
    let process = match integer(process).map(u64::try_from) {
        Some(Ok(process)) => Process::Number(process),
        // `:nemesis`
        _ if process.strip_prefix(':').is_some_and(|name| !is_kind(name)) => return Ok(()),
        _ => return Err(not_an_operation(process_at).into()),
    };
    let mut kind = EventKind::parse(kind, kind_at).map_err(|mistake| columns.in_last_word(mistake))?;
    let (function, function_at) = columns.next();
    let function = Function::parse(function.strip_prefix(':').unwrap_or(function), function_at)
        .map_err(|mistake| columns.in_last_word(mistake))?;
    let mut notation = Notation::new(line, false, true);
    notation.at = columns.at;
    let has_value = notation.peek().is_ok();
    let value_at = notation.at;
    let mut value = None;
    if has_value {
        value = Some(notation.value().map_err(|stop| on_one_line(stop, line))?);
    }
    let has_error = notation.peek().is_ok();
    let is_failed_cas = (kind, function) == (EventKind::Fail, Function::CompareAndSet);
    if is_failed_cas && !has_error && matches!(value, Some(Data::List(_))) {
        (kind, value) = (EventKind::Ok, Some(Data::Boolean(false)));
    }
    let places = Places {
        process: process_at,
        kind: kind_at,
        function: function_at,
        value: value_at as u32,
        ..Places::default()
    };
    let mut event = Event {
        process,
        kind,
        function,
        key: None,
        value,
        is_nil_unknown: false,
        time: None,
        position: None,
        places,
    };
    Ok(visit(&mut event)?)
}

/// Where the message starts in the layout of the file `jepsen.log`: `INFO [jepsen worker 3] jepsen.util: 3 :ok :read 7`.
fn behind_source(line: &str) -> Option<usize> {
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
    EventKind::parse(name, 0).is_ok()
}

fn not_an_operation(at: u32) -> Mistake {
    let help = "write a process, a type, an operation and a value, such as `3 :invoke :write 7`";
    Mistake::new(at, "this line is not an operation", help)
}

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

    /// A mistake in the word that was read last. It comes from a cut only if the line ends with that word.
    fn in_last_word(&self, mistake: Mistake) -> Mistake {
        let can_be_cut = mistake.can_be_cut && self.at == self.line.len();
        mistake.cut_if(can_be_cut)
    }
}

//! Finds the format of a file, and where its events start.

use super::Format;
use super::csv::{SEPARATORS, header};
use super::envelope::{Shape, shape};
use super::event::EventKind;
use super::jepsen_log::{is_call, is_message_of_jepsen};
use super::names::Names;
use super::notation::{Notation, Stop};
use super::record::RecordReader;
use super::role::Role;

/// The maximum number of title lines above a table or the first map. A log may have any number of other
/// lines.
const TITLE_LINES_MAX: usize = 20;

/// How many bytes of a broken first map are searched for the word `process`.
const BROKEN_MAP_SEARCH_MAX: usize = 4_096;

/// How a file starts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Layout {
    pub(super) format: Format,
    /// The number of bytes before the header or the first event.
    pub(super) title_length: usize,
    /// The separator of a table's cells.
    pub(super) separator: u8,
    /// Whether the operations are in an [envelope](super::envelope).
    pub(super) has_envelope: bool,
}

impl Layout {
    pub(super) fn of(format: Format) -> Self {
        Self { format, title_length: 0, separator: b',', has_envelope: false }
    }
}

/// The layout of a file that starts with this text.
pub(super) fn recognise(text: &str, records: &mut RecordReader) -> Option<Layout> {
    let mut at = 0;
    let mut title_lines = 0;
    // The first line that may be a broken event. It doesn't count as part of the title, so that it gets
    // reported.
    let mut broken_event_at = None;
    for line in text.split_inclusive('\n') {
        let start = at;
        at += line.len();
        let line = line.trim_ascii();
        let is_comment = line.starts_with(';') || (line.starts_with("//") && !is_row_of_event(line));
        if line.is_empty() || is_comment {
            continue;
        }
        if is_call(line) {
            return Some(Layout::of(Format::JepsenLog));
        }
        if title_lines <= TITLE_LINES_MAX {
            let title_length = broken_event_at.unwrap_or(start);
            if let Some((format, shape)) = shape_of_document(line, &text[start..], records) {
                return Some(Layout {
                    title_length,
                    has_envelope: shape == Shape::Envelope,
                    ..Layout::of(format)
                });
            }
            let names = &records.names;
            if let Some(format) = format_of_first_map(line, &text[start..], names) {
                return Some(Layout { title_length, ..Layout::of(format) });
            }
            if let Some((separator, _)) = header(line, names) {
                return Some(Layout { title_length: start, separator, ..Layout::of(Format::Csv) });
            }
            if let Some(separator) = separator_of_row(line, |kind| kind == EventKind::Invoke) {
                return Some(Layout { title_length, separator, ..Layout::of(Format::Csv) });
            }
        }
        if !line.starts_with("# ") && (line.contains(":inv") || is_row_of_event(line)) {
            broken_event_at = broken_event_at.or(Some(start));
        }
        // A map that is neither an event nor a title ends the search for maps, because the maps inside it
        // aren't events either.
        let is_map = line.starts_with(['{', '(']) || line.starts_with("[{");
        if is_map && title_lines <= TITLE_LINES_MAX && !is_title(line, &records.names) {
            title_lines = TITLE_LINES_MAX;
        }
        title_lines += 1;
    }
    // A Jepsen run may end before its first operation, or log more than one chunk before it.
    text.lines().take(TITLE_LINES_MAX).any(is_message_of_jepsen).then(|| Layout::of(Format::JepsenLog))
}

/// The format and the shape of a text that starts with this line, if it has operations.
fn shape_of_document(line: &str, text: &str, records: &mut RecordReader) -> Option<(Format, Shape)> {
    if !line.starts_with(['{', '[', '(']) {
        return None;
    }
    let (_, map) = text.split_once('{')?;
    let is_json = map.trim_ascii_start().starts_with('"');
    let shape = shape(&mut Notation::new(text, is_json, false), records).ok()?;
    (shape != Shape::Other).then_some((if is_json { Format::Json } else { Format::Edn }, shape))
}

/// Whether a line is a whole map that has nothing of an operation, such as `{"version": 1}`.
fn is_title(line: &str, names: &Names) -> bool {
    let is_json = line[1..].trim_ascii_start().starts_with('"');
    let mut roles = Vec::new();
    roles_of_map(Notation::new(line, is_json, true), names, &mut roles).is_ok()
        && roles.iter().all(|(role, _)| {
            matches!(role, Role::Kind | Role::Time | Role::Start | Role::End | Role::Duration)
        })
}

fn is_row_of_event(line: &str) -> bool {
    separator_of_row(line, |_| true).is_some()
}

/// Finds a separator with which the second cell of this line is a wanted event type.
fn separator_of_row(line: &str, is_wanted: fn(EventKind) -> bool) -> Option<u8> {
    SEPARATORS.into_iter().find(|separator| {
        let mut cells = line.split(char::from(*separator)).skip(1);
        let kind = cells.next().and_then(|cell| EventKind::of_name(cell.trim_matches([' ', '"'])));
        kind.is_some_and(is_wanted) && cells.next().is_some()
    })
}

/// Returns JSON or EDN if the first map in `text`, which starts with `line`, is an event or an operation.
fn format_of_first_map(line: &str, text: &str, names: &Names) -> Option<Format> {
    if !line.starts_with(['{', '[', '(', '#']) {
        return None;
    }
    let mut notation = Notation::new(text, false, false);
    if matches!(notation.peek_after_tag().ok()?, b'[' | b'(') {
        notation.at += 1;
    }
    if notation.peek_after_tag().ok()? != b'{' {
        return None;
    }
    let map = &text[notation.at..];
    // JSON has quotes around the names of fields.
    let is_json = map[1..].trim_ascii_start().starts_with('"');
    let mut roles = Vec::new();
    let is_whole = roles_of_map(Notation::new(map, is_json, false), names, &mut roles).is_ok();
    let has = |role| roles.iter().any(|(found, _)| *found == role);
    let has_operation = [Role::Function, Role::Input, Role::Value].into_iter().any(has);
    let has_first_ranked_process = roles.contains(&(Role::Process, 0));
    let is_event = has_operation
        && (has(Role::Kind) || has(Role::Outcome))
        && (has(Role::Process) || has(Role::Function));
    let is_edn_event = !is_json && has(Role::Kind) && has(Role::Value);
    let is_whole_operation = has_operation && has(Role::Start) && (has(Role::End) || has(Role::Duration));
    let is_broken_event =
        !is_whole && map[..map.floor_char_boundary(BROKEN_MAP_SEARCH_MAX)].contains("process");
    let is_record =
        has_first_ranked_process || is_event || is_edn_event || is_whole_operation || is_broken_event;
    is_record.then_some(if is_json { Format::Json } else { Format::Edn })
}

/// Adds the role and rank of each field to `roles`. On an error, those before it remain.
fn roles_of_map(mut map: Notation<'_>, names: &Names, roles: &mut Vec<(Role, u8)>) -> Result<(), Stop> {
    map.open()?;
    while !map.closes(b'}')? {
        roles.extend(names.role(&map.name()?));
        map.peek()?;
        map.value()?;
    }
    Ok(())
}

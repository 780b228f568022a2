//! Shows the statements that a client sends, and the rows, results and errors that it receives.

use super::super::reader::Reader;
use super::super::text_in_bytes::text_in;
use super::{Postgres, next_message, number_at};

/// The types of the messages with which a request or a reply can begin.
const FIRST_TYPES: &[u8] = b"QPBTDCEN12";

/// `None` unless the data begins with a message of this protocol, and says something that people read.
pub(crate) fn words(data: &[u8]) -> Option<String> {
    // Longer messages are rare, and the zero tells a length from text.
    if !matches!(data, [kind, 0, ..] if FIRST_TYPES.contains(kind)) {
        let is_login = Postgres::begins_with(data) && data.windows(5).any(|bytes| bytes == b"user\0");
        return is_login.then(|| "login".to_owned());
    }
    // Some types have another meaning in each direction.
    let is_request = b"QPB".contains(&data[0]);
    let mut reader = Reader::default();
    reader.push(data);
    let mut parts = Vec::new();
    while let Some((kind, body)) = next_message(&mut reader, |_| data.len()) {
        parts.extend(message_text(kind, &body, is_request));
    }
    if let [kind, _, _, _, _, beginning @ ..] = reader.unread() {
        parts.extend(message_text(*kind, beginning, is_request).map(|text| text + "…"));
    }
    parts.retain(|part| !part.is_empty());
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn message_text(kind: u8, body: &[u8], is_request: bool) -> Option<String> {
    let mut strings = body.split(|byte| *byte == 0).map(String::from_utf8_lossy);
    let in_one_line = |statement: &str| Vec::from_iter(statement.split_whitespace()).join(" ");
    match (kind, is_request) {
        (b'Q', true) | (b'C', false) => Some(in_one_line(&strings.next()?)),
        (b'P', true) => Some(in_one_line(&strings.nth(1)?)),
        // The parameters follow the names of the portal and of the statement.
        (b'B', true) => Some(text_in(body.splitn(3, |byte| *byte == 0).nth(2)?)),
        (b'D', false) => Some(format!("({})", columns(body.get(2..)?).join(", "))),
        (b'E', false) => strings.find_map(|field| Some(format!("ERROR: {}", field.strip_prefix('M')?))),
        _ => None,
    }
}

fn columns(mut row: &[u8]) -> Vec<String> {
    let mut columns = Vec::new();
    while let Some(length) = number_at(row, 0) {
        let is_null = length == u32::MAX;
        let value;
        (value, row) = row[4..].split_at(if is_null { 0 } else { (length as usize).min(row.len() - 4) });
        columns.push(if is_null { "NULL".to_owned() } else { text_in(value) });
    }
    columns
}

//! Handles opaque messages, which have the two strings `payload` and `text`. Reports show the text, and only the
//! receiver reads the payload.

use serde::Deserialize;
use serde_json::value::RawValue;

#[derive(Deserialize)]
struct OpaqueMessage<'a> {
    #[serde(borrow)]
    payload: &'a RawValue,
    text: String,
}

/// The messages of an input or of an output.
#[derive(Deserialize)]
struct Messages<'a> {
    #[serde(borrow)]
    message: Option<&'a RawValue>,
    #[serde(borrow)]
    sends: Option<Vec<&'a RawValue>>,
}

impl<'a> OpaqueMessage<'a> {
    fn parse(json: &'a str) -> Option<Self> {
        // A search is much faster than parsing a long message of another kind.
        if !json.contains("\"payload\"") {
            return None;
        }
        serde_json::from_str::<Self>(json).ok().filter(|message| message.payload.get().starts_with('"'))
    }
}

/// A message's text, or `None` if the message is not opaque.
pub(super) fn opaque_text(message: &str) -> Option<String> {
    OpaqueMessage::parse(message).map(|message| message.text)
}

/// Replaces the payload of each opaque message in an input or output line with `…`.
pub(super) fn without_payloads(line: &str) -> String {
    // The line is either an array of outputs, or a single input or output.
    let parts: Vec<Messages<'_>> =
        serde_json::from_str(line).unwrap_or_else(|_| Vec::from_iter(serde_json::from_str(line).ok()));
    let messages = parts.iter().flat_map(|part| part.sends.as_deref().unwrap_or(part.message.as_slice()));
    let mut shown = String::new();
    let mut end = 0;
    for message in messages.filter_map(|message| OpaqueMessage::parse(message.get())) {
        let payload = message.payload.get();
        let start = offset_in(line, payload);
        shown.extend([&line[end..start], "\"…\""]);
        end = start + payload.len();
    }
    shown + &line[end..]
}

/// Where a slice of `text` begins.
fn offset_in(text: &str, part: &str) -> usize {
    text.as_bytes().element_offset(&part.as_bytes()[0]).expect("it is a slice of the text")
}

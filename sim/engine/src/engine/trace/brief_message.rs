//! Condenses the `Debug` form of a message for a report that shows dozens of them. The trace shows each in more detail.

use super::bracketed_text::{Outline, Part};
use super::shortened::{Width, fitted};
use super::value_names::{field, is_body, split_type, wrapped_kind};
use crate::interface::replica::MessageFacts;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::printable;

/// The first of these that has room for all the fields of a message is used.
const WIDTHS: [Width; 2] = [Width { bare: 56, named: 140 }, Width { bare: 100, named: 300 }];

/// The names of the fields that repeat the sender and the receiver, which a step already shows.
const SENDER_FIELDS: [&str; 4] = ["from", "sender", "src", "source"];
const RECEIVER_FIELDS: [&str; 5] = ["to", "receiver", "dst", "dest", "destination"];

/// Turns `Message { from: 1, term: 2, body: Vote { granted: true } }` into `Message(Vote) { term: 2, granted: true }`, and
/// shortens long lists and strings. Returns `None` for a text that is no struct or tuple, or has too many fields.
pub fn brief_message(message: &MessageFacts, text: &str) -> Option<String> {
    let outline = Outline::of(text);
    let group =
        outline.whole().first_group().filter(|group| group.after.text.is_empty() && group.open != '[')?;
    let (before_type, outer) = split_type(group.before);
    if !before_type.is_empty() || outer.is_empty() {
        return None;
    }
    let inner = wrapped_kind(outer, text);
    let mut fields = Vec::new();
    add_fields(&mut fields, message, group.inside, inner.as_deref());

    let (open, close) =
        if fields.iter().any(|item| field(item).is_some()) { (" { ", " }") } else { ("(", ")") };
    let content =
        if fields.is_empty() { String::new() } else { format!("{open}{}{close}", fields.join(", ")) };
    // The placeholder name makes the text a struct, so that shortening keeps all of its fields.
    let flat = Outline::of(&format!("Flat{content}"));
    let line = WIDTHS.into_iter().find_map(|width| fitted(flat.whole(), &[], width))?;
    let kind = message.kind.to_string();
    let kind_prefix = if kind == outer { String::new() } else { kind + " " };
    let inner = inner.map(|inner| format!("({inner})")).unwrap_or_default();
    Some(printable(&format!("{kind_prefix}{outer}{inner}{}", line.strip_prefix("Flat")?), usize::MAX))
}

/// Adds the items of an envelope, with the fields of the `inner` kind in place of that message. Addresses are left out.
fn add_fields(fields: &mut Vec<String>, message: &MessageFacts, items: Part<'_>, mut inner: Option<&str>) {
    let is_envelope = inner.is_some();
    for item in items.items().into_iter().filter(|item| !is_address(item.text, message, is_envelope)) {
        let group = item.first_group();
        let (before, name) = split_type(group.map_or(item.text, |group| group.before));
        let may_be_body = before.is_empty() || is_body(before);
        let holds_kind = |kind: &str| name == kind || (name.ends_with("Message") && item.text.contains(kind));
        if !(may_be_body && inner.is_some_and(holds_kind)) {
            fields.push(item.text.to_owned());
            continue;
        }
        // Only one item is unwrapped. If it is a further envelope, the search goes on inside it.
        let still_wanted = inner.take().filter(|kind| *kind != name);
        if let Some(group) = group {
            add_fields(fields, message, group.inside, still_wanted);
        }
    }
}

/// Whether a field repeats the sender or the receiver. Outside an envelope, a bare number may just as well be a log index.
fn is_address(item: &str, message: &MessageFacts, is_in_envelope: bool) -> bool {
    let Some((name, value)) = field(item) else { return false };
    let number = value.trim_matches(|c: char| !c.is_ascii_digit());
    let repeats = |names: &[&str], node: NodeId| names.contains(&name) && number.parse() == Ok(node.get());
    let is_bare_number = number == value.trim();
    (is_in_envelope || !is_bare_number)
        && (repeats(&SENDER_FIELDS, message.from) || repeats(&RECEIVER_FIELDS, message.to))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn brief(kind: &str, text: &str) -> Option<String> {
        brief_message(&MessageFacts::named(NodeId::new(1), NodeId::new(2), kind), text)
    }

    #[test]
    fn a_message_loses_its_envelope_but_none_of_its_numbers() {
        for (kind, text, expected) in [
            (
                "Message",
                "Message { from: n1, to: NodeId(2), term: 3, body: Vote { granted: true } }",
                "Message(Vote) { term: 3, granted: true }",
            ),
            ("Raft", "Raft(Message { from: 1, body: Ack(7) })", "Raft(Ack)(7)"),
            ("Ping", "Message { from: 1, term: 3, body: Probe }", "Ping Message(Probe) { term: 3 }"),
            // These are not the nodes of the link.
            ("Copy", "Copy { from: 4, to: 9 }", "Copy { from: 4, to: 9 }"),
            // These only happen to equal them.
            ("Fetch", "Fetch { from: 1, to: 2 }", "Fetch { from: 1, to: 2 }"),
            ("Message", "Message { from: 1, body: Fetch { from: 1 } }", "Message(Fetch) { from: 1 }"),
            ("Ping", "Ping { from: n1, round: 2 }", "Ping { round: 2 }"),
        ] {
            assert_eq!(brief(kind, text).as_deref(), Some(expected));
        }
        assert_eq!(brief("Ping", r#"{"from":1}"#), None);
    }

    #[test]
    fn long_lists_are_cut_and_the_fields_after_them_stay() {
        let entry = format!("Entry {{ term: 3, data: {:?} }}", [200; 30]);
        let line =
            brief("Append", &format!("Append {{ prev: 41, entries: [{entry}, {entry}], commit: 39 }}"))
                .unwrap();
        assert!(
            line.starts_with("Append { prev: 41, entries: [") && line.ends_with("], commit: 39 }"),
            "{line}"
        );
        assert!(line.chars().count() <= 145, "{line}");
    }
}

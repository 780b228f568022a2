//! Finds the kind inside a message that wraps another, such as the `Append` in `Message { from: 1, body: Append { .. } }`.

use super::system_text::guarded;
use super::value_names::wrapped_kind;
use crate::base::execution::catch_panic::catch_panic;
use crate::base::text::short_text::debug_up_to;
use crate::interface::replica::{MessageKind, MessageName};
use std::fmt::{self, Debug, Write};

/// How many bytes of a message's `Debug` form are searched for its label.
const LABELLED_BYTES: usize = 512;

/// How many message beginnings the cache holds. Messages with a string before their kind may all begin differently.
const KNOWN_MAX: usize = 64;

/// The kind of a message as traces print it, such as `Message(Append)`.
pub(crate) fn whole_kind(kind: MessageKind, message: &dyn Debug) -> MessageKind {
    inner_kind(kind, &beginning_of(message)).map_or(kind, |inner| kind.wrapping(inner))
}

/// The kind that a message with this `Debug` form wraps. Raft's own kinds wrap none.
pub(super) fn inner_kind(kind: MessageKind, text: &str) -> Option<MessageName> {
    let MessageKind::Other(name) = kind else { return None };
    wrapped_kind(name.as_str(), text).map(MessageName::from)
}

/// The beginning of the `Debug` form of a message, up to a whole word.
pub(super) fn beginning_of(message: &dyn Debug) -> String {
    let mut text = guarded(&|| Some(debug_up_to(&message, LABELLED_BYTES))).unwrap_or_default();
    text.truncate(text.trim_end_matches(|c: char| c == '…' || c.is_alphanumeric()).len());
    text
}

/// A cache for [`whole_kind`], because one call costs as much as many steps of a run. A message that begins like an
/// earlier one, apart from numbers, is formatted only up to its inner kind.
#[derive(Debug, Default)]
pub(crate) struct InnerKinds {
    /// The kinds that the scenario names.
    named: Vec<MessageKind>,
    /// The kinds that have wrapped nothing, and are not looked into again. The scenario names no kind inside them.
    plain: Vec<MessageKind>,
    known: Vec<KnownBeginning>,
    buffer: Vec<u8>,
}

#[derive(Debug)]
struct KnownBeginning {
    outer: MessageKind,
    /// The `Debug` form without its numbers, up to the character after the inner kind.
    beginning: Vec<u8>,
    whole: MessageKind,
}

impl InnerKinds {
    pub(crate) fn for_named(named: Vec<MessageKind>) -> Self {
        Self { named, ..Self::default() }
    }

    #[inline(never)]
    pub(crate) fn whole_kind(&mut self, kind: MessageKind, message: &dyn Debug) -> MessageKind {
        if !matches!(kind, MessageKind::Other(_)) || self.plain.contains(&kind) {
            return kind;
        }
        self.buffer.clear();
        let mut lookup = Lookup { kind, known: &self.known, text: &mut self.buffer, found: None };
        // An error only means that the lookup has ended. After a panic, `learn` treats the message as a trace does.
        let _ = catch_panic(|| write!(lookup, "{message:?}"));
        lookup.found.unwrap_or_else(|| self.learn(kind, &beginning_of(message)))
    }

    /// Finds the whole kind of a message that begins with `text`, and remembers the shortest beginning that shows it.
    #[cold]
    fn learn(&mut self, kind: MessageKind, text: &str) -> MessageKind {
        let Some(inner) = inner_kind(kind, text) else {
            let names_kind_inside = self.named.iter().any(|named| *named != kind && kind.covers(*named));
            if !names_kind_inside {
                self.plain.push(kind);
            }
            return kind;
        };
        let name = inner.as_str();
        let whole = kind.wrapping(inner);
        // Don't cache an inner envelope: another message with the same beginning may have a further kind inside it.
        let is_envelope = name.ends_with("Message");
        if !is_envelope && self.known.len() < KNOWN_MAX {
            let mut prefixes =
                text.match_indices(name).filter_map(|(start, _)| text.get(..=start + name.len()));
            if let Some(prefix) = prefixes.find(|prefix| inner_kind(kind, prefix) == Some(inner)) {
                let mut beginning = Vec::new();
                push_without_numbers(&mut beginning, prefix);
                self.known.push(KnownBeginning { outer: kind, beginning, whole });
            }
        }
        whole
    }
}

/// A writer that consumes a message's `Debug` form, and stops as soon as it matches a known beginning or no longer can.
struct Lookup<'a> {
    kind: MessageKind,
    known: &'a [KnownBeginning],
    text: &'a mut Vec<u8>,
    found: Option<MessageKind>,
}

impl Write for Lookup<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        push_without_numbers(self.text, text);
        let agrees = |known: &&KnownBeginning| {
            let length = known.beginning.len().min(self.text.len());
            known.beginning[..length] == self.text[..length] && known.outer == self.kind
        };
        let known = self.known.iter().find(agrees).ok_or(fmt::Error)?;
        if self.text.len() < known.beginning.len() {
            return Ok(());
        }
        self.found = Some(known.whole);
        // The error stops the formatting.
        Err(fmt::Error)
    }
}

/// Appends `text` without its numbers. Digits that are part of a name, such as `Phase2`, are kept.
fn push_without_numbers(bytes: &mut Vec<u8>, text: &str) {
    for byte in text.bytes() {
        let is_in_word = |last: &u8| last.is_ascii_alphanumeric() || *last == b'_' || !last.is_ascii();
        if !byte.is_ascii_digit() || bytes.last().is_some_and(is_in_word) {
            bytes.push(byte);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    fn kind(name: &str) -> MessageKind {
        MessageKind::Other(name.to_owned().into())
    }

    /// A message that is formatted one character at a time, counting them in `written`.
    fn message<'a>(text: &'a str, written: &'a Cell<usize>) -> impl Debug + 'a {
        fmt::from_fn(move |f| {
            text.chars().try_for_each(|character| {
                written.set(written.get() + 1);
                f.write_char(character)
            })
        })
    }

    #[test]
    fn the_cache_gives_the_kind_of_the_trace_after_any_other_message() {
        let messages = [
            ("Raft(Append { term: 1 })", "Raft(Append)"),
            ("Raft(AppendReply { term: 1 })", "Raft(AppendReply)"),
            ("Raft(Phase1(7))", "Raft(Phase1)"),
            ("Raft(Phase2(7))", "Raft(Phase2)"),
            ("Raft(NodeId(1), Node)", "Raft(Node)"),
            ("Raft(NodeId(12), Ping)", "Raft(Ping)"),
            ("Raft(PeerMessage(None))", "Raft(PeerMessage)"),
            ("Raft(PeerMessage(Vote))", "Raft(Vote)"),
            ("Raft { last: Vote, body: Ack(1) }", "Raft(Ack)"),
            ("Raft { last: Vote, body: Vote }", "Raft(Vote)"),
            ("Raft(InstallSnapshotChunkResponse(1))", "Raft(InstallSnapshotChunkResponse)"),
            ("Raft(None)", "Raft"),
        ];
        let outer = kind("Raft");
        let written = Cell::new(0);
        for (first, _) in messages {
            let mut kinds = InnerKinds::for_named(vec![kind("Raft(Append)")]);
            kinds.whole_kind(outer, &message(first, &written));
            for (text, whole) in [messages, messages].concat() {
                assert_eq!(whole_kind(outer, &message(text, &written)), kind(whole));
                assert_eq!(kinds.whole_kind(outer, &message(text, &written)), kind(whole), "after {first}");
            }
        }
    }

    #[test]
    fn a_known_message_is_formatted_only_up_to_its_kind_and_a_plain_one_not_at_all() {
        let mut kinds = InnerKinds::default();
        let mut written_of = |outer, text| {
            let written = Cell::new(0);
            kinds.whole_kind(kind(outer), &message(text, &written));
            written.get()
        };
        written_of("Message", "Message { term: 1, body: Append { entries: [] } }");
        written_of("Ping", "Ping { round: 1 }");
        let known = written_of("Message", "Message { term: 25, body: Append { entries: [1, 2] } }");
        assert_eq!(known, "Message { term: 25, body: Append ".len());
        assert_eq!(written_of("Ping", "Ping { round: 2 }"), 0);
    }
}

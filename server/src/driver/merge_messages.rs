//! Merges outgoing messages to the same peer.
//!
//! A leader sends each new entry to each follower at once, and a follower answers every message. When a server handles
//! many inputs in a row, several messages to one peer can be replaced by one that means the same.

use seaworthy_core::message::{AppendOutcome, Body, Entry, Message};
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;

/// The maximum size of the entries in a merged message, in bytes.
const MERGED_MAX: usize = 1 << 20;

/// The messages of several steps. The order per peer is kept.
#[derive(Debug, Default)]
pub(super) struct CoalescingOutbox {
    messages: Vec<Message>,
    /// For each peer, the position of the last message to it, and the bytes of entries in that message.
    latest: BTreeMap<NodeId, (usize, usize)>,
}

impl CoalescingOutbox {
    /// Merges a message into the last one to the same peer if possible, or appends it.
    pub(super) fn push(&mut self, message: Message) {
        let size = size(&message);
        let latest = self.latest.get_mut(&message.to);
        let message = match latest {
            Some((position, merged)) if *merged + size <= MERGED_MAX => {
                *merged += size;
                let Some(message) = merge(&mut self.messages[*position], message) else { return };
                message
            }
            _ => message,
        };
        self.latest.insert(message.to, (self.messages.len(), size));
        self.messages.push(message);
    }

    /// Removes and returns all messages.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = Message> {
        self.latest.clear();
        self.messages.drain(..)
    }
}

fn size(message: &Message) -> usize {
    match &message.body {
        Body::AppendEntries { entries, .. } => entries.iter().map(Entry::size).sum(),
        _ => 0,
    }
}

/// Merges `later` into `earlier` if the result means the same as both messages in a row. Otherwise returns `later`.
///
/// - Entries that follow those of the earlier message directly are appended to it. The receiver acknowledges only the
///   last entry, which implies the others. A heartbeat stays as it is: it is answered at once, and entries are answered
///   when they are durable.
/// - An acknowledgement replaces an earlier one if neither its round nor its index is lower.
fn merge(earlier: &mut Message, later: Message) -> Option<Message> {
    if earlier.term != later.term {
        return Some(later);
    }
    match (&mut earlier.body, later.body) {
        (
            Body::AppendEntries { entries, commit, round, .. },
            Body::AppendEntries { prev: next, entries: more, commit: newer, round: latest },
        ) if *round == latest && !more.is_empty() && entries.last().is_some_and(|entry| entry.id == next) => {
            entries.extend(more);
            *commit = newer.max(*commit);
            None
        }
        (
            Body::AppendReply { round, outcome: AppendOutcome::Accepted { matched } },
            Body::AppendReply { round: latest, outcome: AppendOutcome::Accepted { matched: further } },
        ) if *round <= latest && *matched <= further => {
            *round = latest;
            *matched = further;
            None
        }
        (_, body) => Some(Message { body, ..later }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::message::Payload;
    use seaworthy_core::types::{Bytes, EntryId, LogIndex, Round, Term};

    const ONE: NodeId = NodeId::new(1);

    fn message(to: u64, body: Body) -> Message {
        Message { from: ONE, to: NodeId::new(to), term: Term(3), body }
    }

    /// Entries `first..=last` of term 3, after the one before the first.
    fn append(to: u64, first: u64, last: u64, round: u64) -> Message {
        let entry = |index| Entry { id: EntryId::new(3, index), payload: Payload::Noop };
        let prev = EntryId::new(3, first - 1);
        let commit = LogIndex(last - 1);
        let entries = (first..=last).map(entry).collect();
        message(to, Body::AppendEntries { prev, entries, commit, round: Round(round) })
    }

    fn reply(matched: u64, round: u64) -> Message {
        let outcome = AppendOutcome::Accepted { matched: LogIndex(matched) };
        message(2, Body::AppendReply { round: Round(round), outcome })
    }

    /// The messages that leave after these were pushed.
    fn coalesced(messages: impl IntoIterator<Item = Message>) -> Vec<Message> {
        let mut outbox = CoalescingOutbox::default();
        messages.into_iter().for_each(|message| outbox.push(message));
        outbox.drain().collect()
    }

    #[test]
    fn consecutive_entries_for_one_peer_are_merged_into_one_message() {
        let pushed = [append(2, 5, 5, 1), append(3, 5, 6, 1), append(2, 6, 7, 1), append(3, 7, 7, 1)];
        assert_eq!(coalesced(pushed), [append(2, 5, 7, 1), append(3, 5, 7, 1)]);
    }

    #[test]
    fn an_acknowledgement_replaces_earlier_ones() {
        assert_eq!(coalesced([reply(4, 1), reply(6, 1), reply(6, 2)]), [reply(6, 2)]);
    }

    #[test]
    fn other_messages_keep_their_form_and_order() {
        let vote = message(2, Body::VoteReply { granted: true });
        let large = |index| {
            let payload = Payload::Data(Bytes::from(vec![0; MERGED_MAX / 2 + 1]));
            let entries = vec![Entry { id: EntryId::new(3, index), payload }];
            let prev = EntryId::new(3, index - 1);
            message(2, Body::AppendEntries { prev, entries, commit: LogIndex(0), round: Round(1) })
        };
        let cases = [
            ("a gap", vec![append(2, 5, 5, 1), append(2, 7, 7, 1)]),
            ("a repetition", vec![append(2, 5, 6, 1), append(2, 5, 6, 1)]),
            ("a heartbeat", vec![append(2, 5, 5, 1), append(2, 6, 5, 1), append(2, 6, 6, 1)]),
            ("another round", vec![append(2, 5, 5, 1), append(2, 6, 6, 2)]),
            ("another term", vec![reply(4, 1), Message { term: Term(4), ..reply(5, 1) }]),
            ("an older acknowledgement", vec![reply(6, 1), reply(4, 1)]),
            ("another message in between", vec![append(2, 5, 5, 1), vote, append(2, 6, 6, 1)]),
            ("too many bytes", vec![large(5), large(6)]),
        ];
        for (case, messages) in cases {
            assert_eq!(coalesced(messages.clone()), messages, "{case}");
        }
    }
}

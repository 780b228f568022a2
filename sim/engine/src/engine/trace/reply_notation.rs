//! Distinguishes an `AppendReply` about an empty log from one that names no entry at all.
//!
//! Both have `0@0` in their facts. If other replies in the run name an entry, the zero is real, and the trace prints it.

use super::{Record, TraceLine};
use crate::base::observation::Promise;
use crate::interface::replica::{MessageFacts, MessageKind};
use seaworthy_core::types::EntryId;

/// How the system of a run fills in the replies that accept without a promise.
#[derive(Clone, Copy)]
pub struct ReplyNotation {
    names_entries: bool,
}

impl ReplyNotation {
    pub fn of(trace: &[TraceLine]) -> Self {
        let mut messages = trace.iter().filter_map(|line| message(line.record.as_ref()?));
        Self { names_entries: messages.any(|reply| only_accepts(reply) && reply.about != EntryId::ZERO) }
    }

    /// Adds the entry 0 to the text of a message that names it.
    pub fn complete(self, message: &MessageFacts, text: String) -> String {
        if self.names_entries && only_accepts(message) && message.about == EntryId::ZERO {
            text.replacen(" yes", " yes, at 0@0", 1)
        } else {
            text
        }
    }

    /// Like `complete`, for any record. Only records about a message are changed.
    pub(super) fn complete_record(self, record: &Record, text: String) -> String {
        match message(record) {
            Some(message) => self.complete(message, text),
            None => text,
        }
    }
}

fn only_accepts(message: &MessageFacts) -> bool {
    message.kind == MessageKind::AppendReply && message.granted && message.promise == Promise::Nothing
}

fn message(record: &Record) -> Option<&MessageFacts> {
    match record {
        Record::Sent { message, .. }
        | Record::Duplicated { message, .. }
        | Record::Lost { message, .. }
        | Record::Delivered { message } => Some(message),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::Trace;
    use super::*;
    use crate::base::time::Time;
    use seaworthy_core::types::{NodeId, Term};

    #[test]
    fn a_reply_names_entry_0_only_if_others_name_theirs() {
        let first_line = |entries: [EntryId; 2]| {
            let (mut trace, named) =
                (Trace::new(true), MessageFacts::named(NodeId::new(1), NodeId::new(2), ""));
            for about in entries {
                let message = MessageFacts {
                    kind: MessageKind::AppendReply,
                    term: Term(2),
                    granted: true,
                    about,
                    ..named
                };
                trace.note(Time::ZERO, 1, Record::Delivered { message });
            }
            trace.into_lines().remove(0).text
        };
        assert_eq!(first_line([EntryId::ZERO; 2]), "n2 ← n1@2 AppendReply yes");
        assert_eq!(first_line([EntryId::ZERO, EntryId::new(2, 3)]), "n2 ← n1@2 AppendReply yes, at 0@0");
    }
}

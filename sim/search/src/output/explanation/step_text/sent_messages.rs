//! Describes the messages that a step sends, and what became of them.

use super::{abridged, round};
use crate::output::explanation::selection::Selection;
use crate::output::explanation::steps::{Effect, Fate, Step};
use seaworthy_core::types::NodeId;
use seaworthy_engine::checking::list_nodes;
use seaworthy_engine::engine::trace::{MessageLabel, write_content};
use std::fmt;

/// How many of a step's messages are considered. If there are more, the middle ones are skipped.
const MESSAGES_MAX: usize = 64;

/// Describes the messages that a step sends. Equal messages to several nodes are joined: `→ n2, n3 ⇥ n4 (cut)
/// RequestVote last 7@2`.
pub(super) fn messages(selection: &Selection, step: &Step) -> Vec<String> {
    let mut sent: Vec<&Effect> =
        step.effects.iter().filter(|effect| matches!(effect, Effect::Sent { .. })).collect();
    let count = sent.len();
    if MESSAGES_MAX < count {
        sent.drain(MESSAGES_MAX / 2..count - MESSAGES_MAX / 2);
    }
    let mut sendings = Vec::new();
    for effect in sent {
        let Effect::Sent { message, waited, fate, label } = effect else { continue };
        let content = match label {
            Some(MessageLabel::Wraps(inner)) => format!("{}({inner:?})", message.kind),
            _ => format!("{}{}", fmt::from_fn(|f| write_content(f, message)), round(selection, *label)),
        };
        let outgoing =
            Outgoing { content: selection.run.replies.complete(message, content), waited: *waited };
        sendings.push((outgoing, (*fate, message.to)));
    }
    let texts = grouped(sendings).into_iter().map(|(outgoing, fates)| outgoing.text(step, fates));
    let mut texts = abridged(texts.collect());
    if MESSAGES_MAX < count {
        texts.push(format!("{count} messages in all"));
    }
    texts
}

/// What messages must have in common to be shown as one.
#[derive(PartialEq)]
struct Outgoing {
    content: String,
    /// Whether the message waited for a sync.
    waited: bool,
}

impl Outgoing {
    /// Describes this message, given what became of it on the way to each receiver.
    fn text(&self, step: &Step, fates: Vec<(Fate, NodeId)>) -> String {
        let mut receivers = Vec::new();
        for (fate, nodes) in grouped(fates) {
            let nodes = list_nodes(nodes.into_iter());
            receivers.push(match fate {
                Fate::Left => format!("→ {nodes}"),
                Fate::Held => format!("→ {nodes} (not sent)"),
                Fate::Lost(cause) => format!("⇥ {nodes} ({})", cause.name()),
            });
        }
        let when = if self.waited {
            "after sync "
        } else if step.writes_text(|_| true) {
            "before sync "
        } else {
            ""
        };
        format!("{when}{} {}", receivers.join(" "), self.content)
    }
}

/// Groups values by key, in the order in which the keys first appear.
fn grouped<K: PartialEq, V>(pairs: impl IntoIterator<Item = (K, V)>) -> Vec<(K, Vec<V>)> {
    let mut groups: Vec<(K, Vec<V>)> = Vec::new();
    for (key, value) in pairs {
        match groups.iter_mut().find(|(group_key, _)| *group_key == key) {
            Some((_, values)) => values.push(value),
            None => groups.push((key, vec![value])),
        }
    }
    groups
}

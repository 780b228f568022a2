//! Compares what the nodes have answered in the read-back, if their reads may lag.
//!
//! After two concurrent writes, either value is a right answer, so no single read shows that two copies differ for good.

use crate::base::sorted_map::{SortedMap, SortedSet};
use crate::base::time::{Span, Time};
use crate::base::workloads::{Answer, Kind};
use seaworthy_core::types::NodeId;

/// The first pause before a key is read again, and the longest.
const PAUSES: (Span, Span) = (Span::millis(50), Span::seconds(5));

pub(super) struct Copies {
    /// The workloads whose copies are compared.
    kinds: SortedSet<Kind>,
    answers: SortedMap<(Kind, String), SortedMap<NodeId, Answer>>,
    /// When the first difference was found.
    since: Option<Time>,
    /// The key of the last round, and the pause before it.
    last_round: Option<((Kind, String), Span)>,
}

/// One key is read again at these nodes.
pub(super) struct Round {
    pub(super) kind: Kind,
    pub(super) key: String,
    pub(super) nodes: Vec<NodeId>,
    /// The pause before that; `None` if the copies have had their time.
    pub(super) pause: Option<Span>,
}

impl Copies {
    pub(super) fn new(kinds: SortedSet<Kind>) -> Self {
        Self { kinds, answers: SortedMap::new(), since: None, last_round: None }
    }

    pub(super) fn forget_answers(&mut self) {
        self.answers.clear();
        (self.since, self.last_round) = (None, None);
    }

    /// A node has given an answer that misses no update.
    pub(super) fn note(&mut self, kind: Kind, key: &str, node: NodeId, answer: &Answer) {
        if self.kinds.contains(&kind) {
            self.answers.get_or_default((kind, key.to_owned())).insert(node, answer.clone());
        }
    }

    /// `None` if all nodes agree.
    pub(super) fn next_round(&mut self, now: Time, patience: Span) -> Option<Round> {
        let differ = |answers: &SortedMap<NodeId, Answer>| {
            answers.values().zip(answers.values().skip(1)).any(|(one, other)| one != other)
        };
        let name = self.answers.iter().find(|(_, answers)| differ(answers))?.0.clone();
        let nodes = self.answers.remove(&name)?.keys().copied().collect();
        let pause = match self.last_round.take() {
            Some((last, pause)) if last == name => Span(2 * pause.0).min(PAUSES.1),
            _ => PAUSES.0,
        };
        self.last_round = Some((name.clone(), pause));
        let has_time = now < *self.since.get_or_insert(now) + patience;
        Some(Round { kind: name.0, key: name.1, nodes, pause: has_time.then_some(pause) })
    }
}

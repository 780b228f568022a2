//! Compares what the nodes have answered in the final reads, if their reads may lag.
//!
//! After two concurrent writes, either value is a correct answer, so no single read shows that two copies differ
//! permanently.

use super::BACKOFF;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::{Answer, Kind};
use seaworthy_engine::engine::workload::retries::Backoff;

pub(super) struct Copies {
    /// The workloads whose copies are compared.
    kinds: SortedSet<Kind>,
    answers: SortedMap<(Kind, String), SortedMap<NodeId, Answer>>,
    /// When the first difference was found.
    since: Option<Time>,
    /// The key of the last round, and the backoff for further rounds on that key.
    last_round: Option<((Kind, String), Backoff)>,
}

/// A round of reads in which one key is read again at these nodes.
pub(super) struct Round {
    pub(super) kind: Kind,
    pub(super) key: String,
    pub(super) nodes: Vec<NodeId>,
    /// The pause before the round, or `None` if the time for the copies to converge is over.
    pub(super) pause: Option<Span>,
}

impl Copies {
    pub(super) fn new(kinds: SortedSet<Kind>) -> Self {
        Self { kinds, answers: SortedMap::new(), since: None, last_round: None }
    }

    pub(super) fn forget_answers(&mut self) {
        self.answers.clear();
        self.since = None;
        self.last_round = None;
    }

    /// Notes a node's answer that misses no update.
    pub(super) fn note(&mut self, kind: Kind, key: &str, node: NodeId, answer: &Answer) {
        if self.kinds.contains(&kind) {
            self.answers.get_or_default((kind, key.to_owned())).insert(node, answer.clone());
        }
    }

    /// The next round for a key whose answers differ, or `None` if all nodes agree.
    pub(super) fn next_round(&mut self, now: Time, time_limit: Span) -> Option<Round> {
        let differ = |answers: &SortedMap<NodeId, Answer>| {
            answers.values().zip(answers.values().skip(1)).any(|(one, other)| one != other)
        };
        let name = self.answers.iter().find(|(_, answers)| differ(answers))?.0.clone();
        let nodes = self.answers.remove(&name)?.keys().copied().collect();
        let same_key = self.last_round.take().filter(|(last, _)| *last == name);
        let (_, backoff) = self.last_round.insert(same_key.unwrap_or((name.clone(), BACKOFF)));
        let pause = backoff.next_pause();
        let has_time = now < *self.since.get_or_insert(now) + time_limit;
        Some(Round { kind: name.0, key: name.1, nodes, pause: has_time.then_some(pause) })
    }
}

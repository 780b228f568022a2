//! The messages with entries that leaders have sent and followers have not acknowledged, counted from the messages and
//! not from the leader's own figures.

use super::observed_cluster::position;
use crate::base::observation::View;
use seaworthy_core::types::{LogIndex, NodeId, Term};
use std::collections::VecDeque;

/// The messages in flight of all leaders.
#[derive(Clone, Debug)]
pub(crate) struct InflightMessages {
    /// Node n is at position n - 1.
    senders: Vec<Sender>,
}

/// A leader, as of its latest step.
#[derive(Clone, Debug)]
struct Sender {
    term: Term,
    /// The index of its configuration. After a change it may restart replication to some followers.
    membership_index: LogIndex,
    /// Follower n is at position n - 1.
    sequences: Vec<MessageSequence>,
}

/// Messages to one follower, each of which continues where the one before ended. A leader that continues anywhere else
/// no longer counts the earlier messages.
#[derive(Clone, Debug, Default)]
struct MessageSequence {
    /// The last index of each message, ascending.
    lasts: VecDeque<LogIndex>,
    /// The index before the first entry of the newest message.
    previous: LogIndex,
}

impl InflightMessages {
    pub(crate) fn new(nodes: usize) -> Self {
        let sequences = vec![MessageSequence::default(); nodes];
        let sender = Sender { term: Term::ZERO, membership_index: LogIndex::ZERO, sequences };
        Self { senders: vec![sender; nodes] }
    }

    /// A message of `term` leaves, with the entries after `previous` up to `last`.
    pub(crate) fn send(&mut self, from: NodeId, to: NodeId, term: Term, previous: LogIndex, last: LogIndex) {
        let sender = &mut self.senders[position(from)];
        if sender.term != term {
            return;
        }
        let sequence = &mut sender.sequences[position(to)];
        if sequence.lasts.back() != Some(&previous) {
            sequence.lasts.clear();
        }
        sequence.previous = previous;
        sequence.lasts.push_back(last);
    }

    /// A leader has taken a step, and perhaps received acknowledgements. A follower that `is_blank` gets a snapshot as
    /// soon as it says so, and then the leader no longer counts what it sent before.
    pub(crate) fn step(&mut self, view: &View, is_blank: impl Fn(NodeId) -> bool) {
        let sender = &mut self.senders[position(view.node)];
        if (sender.term, sender.membership_index) != (view.term, view.membership_index) {
            sender.term = view.term;
            sender.membership_index = view.membership_index;
            for sequence in &mut sender.sequences {
                sequence.lasts.clear();
            }
        }
        for follower in &view.followers {
            let sequence = &mut sender.sequences[position(follower.node)];
            while sequence.lasts.front().is_some_and(|last| *last <= follower.matched) {
                sequence.lasts.pop_front();
            }
            let restarts = |last: &LogIndex| follower.next <= *last || is_blank(follower.node);
            if sequence.lasts.back().is_some_and(restarts) {
                sequence.lasts.clear();
            }
        }
    }

    /// Looks for a follower to which more than `reported` messages are certainly in flight, and returns their number. Only the
    /// followers for which `counts` returns true are considered.
    ///
    /// A sequence is certainly in flight if the leader will continue right after it, and if it starts after the leader's snapshot,
    /// which the leader could send instead.
    pub(crate) fn count_if_more_than(
        &self,
        reported: usize,
        view: &View,
        counts: impl Fn(NodeId) -> bool,
    ) -> Option<usize> {
        let sender = &self.senders[position(view.node)];
        let covered = view.snapshot.map_or(LogIndex::ZERO, |snapshot| snapshot.index);
        view.followers.iter().find_map(|follower| {
            let MessageSequence { lasts, previous } = &sender.sequences[position(follower.node)];
            let continues = || lasts.back().is_some_and(|last| last.next() == follower.next);
            let certain =
                reported < lasts.len() && continues() && covered <= *previous && counts(follower.node);
            certain.then_some(lasts.len())
        })
    }

    /// The number of messages kept.
    pub(crate) fn len(&self) -> usize {
        self.senders.iter().flat_map(|sender| &sender.sequences).map(|sequence| sequence.lasts.len()).sum()
    }
}

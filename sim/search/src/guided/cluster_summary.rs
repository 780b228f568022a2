//! The state of a cluster at the moment from which mutants begin, as far as the records of its run show it.

use crate::generators::language::amendments::StartingPoint;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, NodeId};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::trace::Record;

#[derive(Clone, Debug)]
pub(crate) struct ClusterSummary {
    /// The moment, with its leader and the node that broke a rule, was elected or reached a goal.
    pub(crate) starting_point: StartingPoint,
    /// The nodes that believe they are leaders or candidates.
    pub(crate) contenders: Vec<u64>,
    /// All nodes, sorted so that those with the oldest logs come first. They would vote for the most candidates.
    pub(crate) by_log: Vec<u64>,
    /// Equal for moments that are alike. It has one bit for each class of nodes that occurs (see [`SummaryReader::class_of`]).
    pub(crate) kind: u128,
    /// The number of records until this moment, which measures the cost of getting there.
    pub(crate) records: usize,
}

/// The order of the fields makes the more up-to-date log the greater one (Raft §5.4.1).
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct LogPosition {
    term: u64,
    index: u64,
}

#[derive(Clone, Copy, Default)]
struct Node {
    term: u64,
    last_entry: LogPosition,
    contends: bool,
}

/// Reads the records of a run from one moment to the next.
pub(crate) struct SummaryReader<'a> {
    records: &'a [(Time, Record)],
    read: usize,
    nodes: Vec<Node>,
    /// The node that was last elected.
    leader: Option<u64>,
    /// The applied entry with the highest index.
    applied: LogPosition,
    /// The first node that applied that entry.
    first_to_apply: u64,
}

impl From<EntryId> for LogPosition {
    fn from(id: EntryId) -> Self {
        Self { term: id.term.0, index: id.index.0 }
    }
}

impl<'a> SummaryReader<'a> {
    pub(crate) fn new(records: &'a [(Time, Record)], nodes: u64) -> Self {
        Self {
            records,
            read: 0,
            nodes: vec![Node::default(); nodes as usize],
            leader: None,
            applied: LogPosition::default(),
            first_to_apply: 1,
        }
    }

    /// Summarizes the state after all steps up to the time `at`, which must not be before that of the last call. The summary is
    /// about `node`, or else about the leader.
    pub(crate) fn summary_at(&mut self, at: Time, node: Option<NodeId>) -> ClusterSummary {
        while let Some((time, record)) = self.records.get(self.read)
            && *time <= at
        {
            self.take(record);
            self.read += 1;
        }
        let leader = self.leader.unwrap_or(self.first_to_apply);
        let node = node.map_or(leader, NodeId::get);
        let mut by_log = Vec::from_iter(1..=self.nodes.len() as u64);
        by_log.sort_shared_by_key(|number| self.state(*number).last_entry);
        let highest_term = self.nodes.iter().map(|node| node.term).max().unwrap_or(0);
        let mut kind = 0;
        for &number in &by_log {
            kind |= 1 << self.class_of(number, node, highest_term);
        }
        ClusterSummary {
            starting_point: StartingPoint { at: at.since_start(), leader, node },
            contenders: by_log.iter().copied().filter(|number| self.state(*number).contends).collect(),
            kind,
            by_log,
            records: self.read,
        }
    }

    /// Classifies a node with a number below 108. The class depends on the node's role and term, and on how its log compares with
    /// the last applied entry and with the log of the `subject`.
    fn class_of(&self, number: u64, subject: u64, highest_term: u64) -> i8 {
        let Node { term, last_entry, contends } = self.state(number);
        let comparisons = [
            last_entry.term.cmp(&self.applied.term),
            last_entry.index.cmp(&self.applied.index),
            last_entry.index.cmp(&self.state(subject).last_entry.index),
        ];
        let mut class =
            if number == subject { 3 } else { i8::from(contends) + i8::from(term == highest_term) };
        // Each comparison adds a digit in base 3.
        for ordering in comparisons {
            class = 3 * class + (ordering as i8 + 1);
        }
        class
    }

    fn state(&self, number: u64) -> Node {
        self.nodes[number as usize - 1]
    }

    fn take(&mut self, record: &Record) {
        match *record {
            Record::Stepped { node, term, last, .. } => {
                let node = &mut self.nodes[position(node)];
                node.term = term.0;
                node.last_entry = last.into();
            }
            Record::Became { node, role, .. } => {
                self.nodes[position(node)].contends = matches!(role, Role::Leader | Role::Candidate);
                if role == Role::Leader {
                    self.leader = Some(node.get());
                }
            }
            Record::Crashed { node, .. } => self.nodes[position(node)].contends = false,
            Record::Applied { node, id, .. } if self.applied.index < id.index.0 => {
                self.applied = id.into();
                self.first_to_apply = node.get();
            }
            _ => {}
        }
    }
}

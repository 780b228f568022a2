//! The state of a cluster at the moment from which mutants begin, as far as the records of its run show it.

use crate::base::shared_sort::SharedSort;
use crate::base::time::Time;
use crate::engine::host::position;
use crate::engine::trace::Record;
use crate::generators::language::amendments::Aim;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, NodeId};

#[derive(Clone, Debug)]
pub(crate) struct Danger {
    /// Targets the node that broke a rule, was elected or reached a goal.
    pub(crate) aim: Aim,
    /// The nodes that take themselves for leaders or candidates.
    pub(crate) contenders: Vec<u64>,
    /// All nodes, those with the oldest logs first. They would vote for the most candidates.
    pub(crate) by_log: Vec<u64>,
    /// Equal for moments whose nodes stand alike to the highest term, to the last applied entry and to the log of that node.
    pub(crate) kind: u128,
    /// The number of records until then: the cost of getting there.
    pub(crate) records: usize,
}

#[derive(Clone, Copy, Default)]
struct Node {
    term: u64,
    last: (u64, u64),
    contends: bool,
}

/// Reads the records of a run from one moment to the next.
pub(crate) struct DangerReader<'a> {
    records: &'a [(Time, Record)],
    read: usize,
    nodes: Vec<Node>,
    /// The node that was last elected.
    leader: Option<u64>,
    /// The applied entry with the highest index, and the first node that has applied it.
    applied: ((u64, u64), u64),
}

fn term_and_index(id: EntryId) -> (u64, u64) {
    (id.term.0, id.index.0)
}

impl<'a> DangerReader<'a> {
    pub(crate) fn new(records: &'a [(Time, Record)], nodes: u64) -> Self {
        Self {
            records,
            read: 0,
            nodes: vec![Node::default(); nodes as usize],
            leader: None,
            applied: ((0, 0), 1),
        }
    }

    /// The state after all steps `at` a time, which is not before that of the last call. Without a `node`, the leader counts.
    pub(crate) fn danger(&mut self, at: Time, node: Option<NodeId>) -> Danger {
        while let Some((_, record)) = self.records.get(self.read).filter(|(time, _)| *time <= at) {
            self.take(record);
            self.read += 1;
        }
        let leader = self.leader.unwrap_or(self.applied.1);
        let node = node.map_or(leader, NodeId::get);
        let state = |number: &u64| self.nodes[*number as usize - 1];
        let mut by_log = Vec::from_iter(1..=self.nodes.len() as u64);
        by_log.sort_shared_by_key(|number| state(number).last);
        let highest = self.nodes.iter().map(|node| node.term).max();
        let standing = |number: &u64| {
            let (Node { term, last, contends }, applied) = (state(number), self.applied.0);
            let rank = if *number == node { 3 } else { i8::from(contends) + i8::from(Some(term) == highest) };
            let orders = [last.0.cmp(&applied.0), last.1.cmp(&applied.1), last.1.cmp(&state(&node).last.1)];
            orders.into_iter().fold(rank, |all, order| 3 * all + order as i8 + 1)
        };
        Danger {
            aim: Aim { at: at.since_start(), leader, node },
            contenders: by_log.iter().copied().filter(|number| state(number).contends).collect(),
            kind: by_log.iter().fold(0, |set, number| set | 1 << standing(number)),
            by_log,
            records: self.read,
        }
    }

    fn take(&mut self, record: &Record) {
        match *record {
            Record::Stepped { node, term, last, .. } => {
                let node = &mut self.nodes[position(node)];
                (node.term, node.last) = (term.0, term_and_index(last));
            }
            Record::Became { node, role, .. } => {
                self.nodes[position(node)].contends = matches!(role, Role::Leader | Role::Candidate);
                if role == Role::Leader {
                    self.leader = Some(node.get());
                }
            }
            Record::Crashed { node, .. } => self.nodes[position(node)].contends = false,
            Record::Applied { node, id, .. } if self.applied.0.1 < id.index.0 => {
                self.applied = (term_and_index(id), node.get());
            }
            _ => {}
        }
    }
}

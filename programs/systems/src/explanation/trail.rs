//! The packets and the copies in files by which one update can be followed through a run.
//!
//! Clients normally write a different value each time, so an update is found by its value, as decimal digits or as a 32-bit
//! integer. The same digits in a key don't count. That fails for a value that is compressed, encrypted, shorter than six digits
//! or stored by two operations, and for deletes and counters. The report then follows what the node wrote while it handled the update.

use super::lines::is_power_loss;
use super::operations::Operation;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::engine::trace::{DataFlow, FileCopy, Recording};
use seaworthy_terms::HostId;
use std::ops::RangeInclusive;

/// All of it is before the wrong answer. A time is the position of a line in the trace.
pub(super) struct Trail<'a> {
    /// The value, or else the command.
    pub(super) name: String,
    pub(super) value: Option<u64>,
    pub(super) packets: Vec<Hop>,
    /// In the order of their writes.
    pub(super) copies: Vec<CopyLife<'a>>,
}

/// A packet with the value.
pub(super) struct Hop {
    pub(super) from: HostId,
    pub(super) to: HostId,
    pub(super) has_arrived: bool,
    pub(super) line: usize,
}

/// What became of one copy.
pub(super) struct CopyLife<'a> {
    pub(super) node: NodeId,
    /// The path when it was written, and the last one.
    pub(super) path: &'a str,
    pub(super) last_path: &'a str,
    pub(super) written: usize,
    /// When a sync has put it on the disk.
    pub(super) synced: Option<usize>,
    /// When a power loss has spared it, although no sync had covered it.
    pub(super) spared: Option<usize>,
    /// Since when it cannot be read.
    pub(super) gone: Option<usize>,
    /// When a power loss has undone its removal.
    pub(super) back: Option<usize>,
}

impl CopyLife<'_> {
    /// Since when it is known to be on the disk.
    pub(super) fn on_disk(&self) -> Option<usize> {
        self.synced.or(self.spared)
    }
}

impl<'a> Trail<'a> {
    /// The trail of a unique value up to the line `end`.
    pub(super) fn of_value(recording: &'a Recording, value: u64, end: usize) -> Self {
        let hops = recording.flows(end).filter_map(|(line, flow)| match *flow {
            DataFlow::Packet { from, to, has_arrived, ref values } if values.contains(&value) => {
                Some(Hop { from, to, has_arrived, line })
            }
            _ => None,
        });
        let copies = lives(recording, end, &|_, _, copy| copy.value == Some(value));
        Self { name: value.to_string(), value: Some(value), packets: hops.collect(), copies }
    }

    /// For an operation without such a value, which `node` has `answered` at a line: what the node has written during an update,
    /// or had not synced at the end of a read.
    pub(super) fn of_writes(
        recording: &'a Recording,
        operation: &Operation,
        node: NodeId,
        answered: usize,
        end: usize,
    ) -> Self {
        let first = operation.asked.filter(|_| operation.is_update).map_or(0, |(line, _)| line);
        let is_wanted = |line, at, copy: &FileCopy| {
            at == node && (first..answered).contains(&line) && copy.value.is_none()
        };
        let mut copies = lives(recording, end, &is_wanted);
        // Such a line may also be the sync of an earlier write.
        copies.retain(|copy| copy.synced != Some(copy.written) || !operation.is_update);
        if !operation.is_update {
            // Beside files that are synced while clients work, one that never is holds no data, but such as a log for people.
            let first = recording.trace.iter().position(|line| line.node.is_none() && line.record.is_none());
            let synced = copies.iter().filter(|copy| copy.synced.is_some() && first < Some(copy.written));
            let with_syncs = SortedSet::from_iter(synced.map(|copy| copy.last_path));
            let is_pending =
                |copy: &CopyLife| [copy.on_disk(), copy.gone].iter().flatten().all(|line| answered < *line);
            copies.retain(|copy| {
                is_pending(copy) && (with_syncs.is_empty() || with_syncs.contains(&copy.last_path))
            });
        }
        Self { name: operation.command.clone(), value: None, packets: Vec::new(), copies }
    }

    pub(super) fn at(&self, node: NodeId) -> impl DoubleEndedIterator<Item = &CopyLife<'a>> + Clone {
        self.copies.iter().filter(move |copy| copy.node == node)
    }

    /// The copy that was gone last, if a node had some and has none left.
    pub(super) fn loss_at(&self, node: NodeId) -> Option<&CopyLife<'a>> {
        let last = self.at(node).rev().max_by_key(|copy| copy.gone.unwrap_or(usize::MAX));
        last.filter(|copy| copy.gone.is_some())
    }

    /// The nodes that have had a copy, in the order of their first ones.
    pub(super) fn nodes(&self) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        for copy in &self.copies {
            if !nodes.contains(&copy.node) {
                nodes.push(copy.node);
            }
        }
        nodes
    }
}

/// Whether `node` has written anything at these lines that it can still read at the line `end`.
pub(super) fn keeps_writes(
    recording: &Recording,
    node: NodeId,
    lines: RangeInclusive<usize>,
    end: usize,
) -> bool {
    lives(recording, end, &|line, at, _| at == node && lines.contains(&line))
        .iter()
        .any(|copy| copy.gone.is_none())
}

/// The lives of the copies that are wanted when they first appear.
fn lives<'a>(
    recording: &'a Recording,
    end: usize,
    is_wanted: &dyn Fn(usize, NodeId, &FileCopy) -> bool,
) -> Vec<CopyLife<'a>> {
    let mut lives = SortedMap::<u64, CopyLife>::new();
    for (line, flow) in recording.flows(end) {
        if let DataFlow::Moved { path, copies } = flow {
            for id in copies {
                // A report names the place from which a copy vanished, even if its file moves later.
                if let Some(life) = lives.get_mut(id).filter(|life| life.gone.is_none()) {
                    life.last_path = path;
                }
            }
        }
        let DataFlow::File { node, path, copies } = flow else { continue };
        let loses_power = is_power_loss(&recording.trace[line]);
        for copy in copies {
            if copy.is_readable && is_wanted(line, *node, copy) {
                let (synced, spared, gone, back) = (None, None, None, None);
                let life = CopyLife {
                    node: *node,
                    path,
                    last_path: path,
                    written: line,
                    synced,
                    spared,
                    gone,
                    back,
                };
                lives.get_or_insert_with(copy.id, || life);
            }
            let Some(life) = lives.get_mut(&copy.id) else { continue };
            life.last_path = path;
            if copy.is_synced && life.on_disk().is_none() {
                *if loses_power { &mut life.spared } else { &mut life.synced } = Some(line);
            }
            if !copy.is_readable {
                life.gone.get_or_insert(line);
            } else if life.gone.take().is_some() {
                life.back = loses_power.then_some(line);
            }
        }
    }
    lives.into_values().collect()
}

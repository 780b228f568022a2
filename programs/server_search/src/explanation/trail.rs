//! Follows one update through a run, by the packets that carried it and its copies in files.
//!
//! Clients normally write a different value each time, so an update is found by its value, as decimal digits or as a 32-bit
//! integer. The same digits in a key don't count. That fails for a value that is compressed, encrypted, shorter than six digits
//! or stored by two operations, and for deletes and counters. The report then follows what the node wrote while it handled the update.

use super::lines::is_power_loss;
use super::operations::Operation;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::engine::trace::{DataFlow, FileCopy, Recording};
use seaworthy_shared_types::HostId;
use std::ops::RangeInclusive;

/// What happened to one update before the wrong answer. In this file, a point in time is the index of a trace line.
pub(super) struct Trail<'a> {
    /// How the report names the update: by its value, or else by its command.
    pub(super) name: String,
    pub(super) value: Option<u64>,
    pub(super) packets: Vec<Hop>,
    /// The copies in files, in the order in which they were written.
    pub(super) copies: Vec<CopyLife<'a>>,
}

/// A packet with the value.
pub(super) struct Hop {
    pub(super) from: HostId,
    pub(super) to: HostId,
    pub(super) has_arrived: bool,
    pub(super) line: usize,
}

/// What became of one copy of the update in a file.
pub(super) struct CopyLife<'a> {
    pub(super) node: NodeId,
    /// The file's path when the copy was written, and its latest path.
    pub(super) path: &'a str,
    pub(super) last_path: &'a str,
    pub(super) written: usize,
    /// When a sync put the copy on the disk.
    pub(super) synced: Option<usize>,
    /// When the copy survived a power loss, although no sync had covered it.
    pub(super) spared: Option<usize>,
    /// When the copy became unreadable.
    pub(super) gone: Option<usize>,
    /// When a power loss undid the copy's removal.
    pub(super) back: Option<usize>,
}

impl CopyLife<'_> {
    /// Since when the copy is known to be on the disk.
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

    /// The trail of an operation that has no unique value, and that `node` answered at the line `answered`. For an
    /// update, it follows what the node wrote meanwhile. For a read, it follows what the node had not yet synced.
    pub(super) fn of_writes(
        recording: &'a Recording,
        operation: &Operation,
        node: NodeId,
        answered: usize,
        end: usize,
    ) -> Self {
        let first_line = match operation.asked {
            Some((line, _)) if operation.is_update => line,
            _ => 0,
        };
        let is_wanted = |line, writer, copy: &FileCopy| {
            writer == node && (first_line..answered).contains(&line) && copy.value.is_none()
        };
        let mut copies = lives(recording, end, &is_wanted);
        if operation.is_update {
            // Leave out a copy that is synced as soon as it appears, because it may stem from the sync of an earlier write.
            copies.retain(|copy| copy.synced != Some(copy.written));
        } else {
            keep_unsynced_data(&mut copies, recording, answered);
        }
        Self { name: operation.command.clone(), value: None, packets: Vec::new(), copies }
    }

    pub(super) fn at(&self, node: NodeId) -> impl DoubleEndedIterator<Item = &CopyLife<'a>> + Clone {
        self.copies.iter().filter(move |copy| copy.node == node)
    }

    /// If `node` had copies and has none left, returns the one that it lost last.
    pub(super) fn loss_at(&self, node: NodeId) -> Option<&CopyLife<'a>> {
        let last = self.at(node).rev().max_by_key(|copy| copy.gone.unwrap_or(usize::MAX));
        last.filter(|copy| copy.gone.is_some())
    }

    /// The nodes that have had a copy, in the order in which they first wrote one.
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

/// Keeps the `copies` in data files that were neither on the disk nor gone at the line `answered`.
fn keep_unsynced_data(copies: &mut Vec<CopyLife<'_>>, recording: &Recording, answered: usize) {
    // If some files are synced while clients work, then a file that is never synced holds no data. It may be a text log,
    // for example.
    let first_operation =
        recording.trace.iter().position(|line| line.node.is_none() && line.record.is_none());
    let synced = copies.iter().filter(|copy| copy.synced.is_some() && first_operation < Some(copy.written));
    let synced_files = SortedSet::from_iter(synced.map(|copy| copy.last_path));
    copies.retain(|copy| {
        let is_pending = [copy.on_disk(), copy.gone].iter().flatten().all(|line| answered < *line);
        let holds_data = synced_files.is_empty() || synced_files.contains(&copy.last_path);
        is_pending && holds_data
    });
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

/// Follows each copy that `is_wanted` accepts when it first appears, up to the line `end`.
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
                let life = CopyLife {
                    node: *node,
                    path,
                    last_path: path,
                    written: line,
                    synced: None,
                    spared: None,
                    gone: None,
                    back: None,
                };
                lives.get_or_insert_with(copy.id, || life);
            }
            let Some(life) = lives.get_mut(&copy.id) else { continue };
            life.last_path = path;
            if copy.is_synced && life.on_disk().is_none() {
                if loses_power {
                    life.spared = Some(line);
                } else {
                    life.synced = Some(line);
                }
            }
            if !copy.is_readable {
                life.gone.get_or_insert(line);
            } else if life.gone.is_some() {
                life.gone = None;
                life.back = loses_power.then_some(line);
            }
        }
    }
    lives.into_values().collect()
}

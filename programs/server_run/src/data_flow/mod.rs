//! Follows the values of clients through the packets and files of a server, while a run is recorded. Nothing here influences the run.

pub mod long_values;
mod known_additions;
pub(crate) mod known_values;

use crate::ServerRun;
use crate::connections::packet::Packet;
use crate::machine::files::{ALL_FILES, ServerFiles};
use known_additions::KnownAdditions;
use known_values::KnownValues;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::text::safe_text::printable_path;
use seaworthy_engine::base::workloads::{answer_words, command_words};
use seaworthy_engine::engine::trace::{DataFlow, Detail, FileCopy};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_wire::host::Call;
use std::collections::BTreeMap;
use std::ops::Range;

/// A write is represented by this many of its last bytes, so that it can be followed even without a known value.
const END_BYTES: usize = 16;

/// The most bytes that one copy of a value can take.
const COPY_BYTES_MAX: u64 = 18;

/// The values that clients have sent, and their copies by node and file.
#[derive(Debug, Default)]
pub(crate) struct FollowedData {
    known: KnownValues,
    additions: KnownAdditions,
    files: BTreeMap<(NodeId, u64), FollowedFile>,
    /// The id of the latest copy.
    last_copy_id: u64,
}

#[derive(Debug, Default)]
struct FollowedFile {
    path: String,
    /// Whether the file still has a name in some directory.
    is_named: bool,
    /// The copies that are readable or synced, each with its bytes, by offset and id.
    copies: BTreeMap<(u64, u64), (FileCopy, Vec<u8>)>,
}

impl FollowedFile {
    /// Updates the path, and reports the move if the file had a different one before.
    fn move_to(&mut self, path: String) -> Option<DataFlow> {
        let old = std::mem::replace(&mut self.path, path);
        let has_moved = !old.is_empty() && old != self.path;
        if !has_moved || self.copies.is_empty() {
            return None;
        }
        Some(DataFlow::Moved {
            path: self.path.clone(),
            copies: self.copies.values().map(|(copy, _)| copy.id).collect(),
        })
    }
}

/// What may have changed on a disk.
#[derive(Clone)]
pub(crate) enum Scope {
    /// This range of bytes in one file.
    Bytes(u64, Range<u64>),
    /// Which data of this file is synced. It may be [`ALL_FILES`].
    Sync(u64),
    Names,
    All,
}

impl FollowedData {
    /// Adds the copies in a write that has been carried out.
    fn add(&mut self, node: NodeId, file: u64, offset: u64, data: &[u8]) {
        let followed = self
            .files
            .entry((node, file))
            .or_insert_with(|| FollowedFile { is_named: true, ..FollowedFile::default() });
        // The last bytes before any trailing zeros are followed too, as a copy without a value.
        let end = data.iter().rposition(|byte| *byte != 0).map(|last| last + 1);
        let last_bytes = end.map(|end| (end.saturating_sub(END_BYTES)..end, None));
        let values = self.known.find(data).into_iter().map(|(place, value)| (place, Some(value)));
        for (place, value) in values.chain(last_bytes) {
            let start = offset + place.start as u64;
            let bytes = &data[place];
            let mut at_same_offset = followed.copies.range((start, 0)..(start + 1, 0));
            let is_followed = at_same_offset.any(|(_, (copy, old))| copy.value == value && old == bytes);
            if !is_followed {
                self.last_copy_id += 1;
                let copy = FileCopy { id: self.last_copy_id, value, is_readable: false, is_synced: false };
                followed.copies.insert((start, copy.id), (copy, bytes.to_vec()));
            }
        }
    }

    /// Compares the copies of a node with its disk, and returns those that have changed.
    fn review(&mut self, node: NodeId, disk: &ServerFiles, scope: &Scope) -> Vec<DataFlow> {
        let (numbers, offsets) = match scope {
            Scope::Bytes(file, bytes) => {
                (*file..=*file, bytes.start.saturating_sub(COPY_BYTES_MAX)..bytes.end)
            }
            Scope::Sync(file) if *file != ALL_FILES => (*file..=*file, 0..u64::MAX),
            _ => (0..=u64::MAX, 0..u64::MAX),
        };
        let named = matches!(scope, Scope::Names | Scope::All).then(|| disk.named_files());
        let mut changes = Vec::new();
        for ((_, number), file) in self.files.range_mut((node, *numbers.start())..=(node, *numbers.end())) {
            let is_named = named.as_ref().map_or(file.is_named, |named| named.contains(number));
            if is_named {
                changes.extend(file.move_to(printable_path(&disk.path(*number))));
            }
            let was_named = std::mem::replace(&mut file.is_named, is_named);
            if was_named == is_named && matches!(scope, Scope::Names) {
                continue;
            }
            let mut copies = Vec::new();
            let mut gone = Vec::new();
            for (place, (copy, bytes)) in file.copies.range_mut((offsets.start, 0)..(offsets.end, 0)) {
                if matches!(scope, Scope::Sync(_)) && copy.is_readable == copy.is_synced {
                    continue;
                }
                let [is_cached, is_synced] = disk.has_bytes(*number, place.0, bytes);
                let current = FileCopy { is_readable: is_cached && is_named, is_synced, ..*copy };
                if *copy != current {
                    *copy = current;
                    copies.push(current);
                }
                if !is_cached && !is_synced {
                    gone.push(*place);
                }
            }
            for place in gone {
                file.copies.remove(&place);
            }
            if !copies.is_empty() {
                changes.push(DataFlow::File { node, path: file.path.clone(), copies });
            }
        }
        changes
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Learns the values in the history's latest event, and rewrites that event's trace line in words.
    pub(crate) fn follow_client_event(&mut self) {
        let (Some(followed), Some(history)) = (&mut self.world.nodes.followed, &self.world.observers.history)
        else {
            return;
        };
        let Some(mut event) = history.last().cloned() else { return };
        match &mut event {
            HistoryEvent::Invoked { client, command, .. } => {
                followed.known.add_those_of(command);
                followed.additions.on_command(*client, command);
                command.text = command_words(&command.text);
            }
            HistoryEvent::Completed { operation, completion: Completion::Ok(answer), .. } => {
                let command = history.iter().rev().find_map(|event| match event {
                    HistoryEvent::Invoked { operation: own, command, .. } if own == operation => {
                        Some(command)
                    }
                    _ => None,
                });
                let Some(command) = command else { return };
                *answer = answer_words(&command.text, answer);
            }
            HistoryEvent::Completed { .. } => return,
        }
        self.world.observers.trace.reword_client(&event);
    }

    /// Notes the values in a packet that leaves or arrives.
    pub(crate) fn follow_packet(&mut self, packet: &Packet, has_arrived: bool) {
        let Some(followed) = &mut self.world.nodes.followed else { return };
        let data = self.world.nodes.streams.data_of(packet, usize::MAX);
        let found = followed.known.find(&data);
        let values = Vec::from_iter(found.into_iter().map(|(_, value)| value));
        let (from, _) = packet.from;
        let (to, _) = packet.to;
        let additions = if to.node().is_some() { followed.additions.find(from, &data) } else { Vec::new() };
        if !additions.is_empty() {
            self.world
                .observers
                .note_detail(|| Detail::Data(DataFlow::Addition { from, to, has_arrived, additions }));
        }
        let is_departing_reply = !has_arrived && to.client().is_some() && 0 < packet.bytes;
        if !values.is_empty() || is_departing_reply {
            self.world
                .observers
                .note_detail(|| Detail::Data(DataFlow::Packet { from, to, has_arrived, values }));
        }
    }

    /// Notes what a call on a file has done to the values.
    pub(crate) fn follow_file_call(&mut self, node: usize, call: &Call) {
        let Some(followed) = &mut self.world.nodes.followed else { return };
        let scope = match call {
            Call::Write { file, offset, data } => {
                followed.add(self.world.hosts[node].id, *file, *offset, data);
                Scope::Bytes(*file, *offset..offset + data.len() as u64)
            }
            Call::Resize { file, size } => Scope::Bytes(*file, *size..u64::MAX),
            Call::Link { .. } | Call::Rename { .. } | Call::Remove { .. } => Scope::Names,
            Call::Install => Scope::Sync(ALL_FILES),
            _ => return,
        };
        self.follow_disk(node, &scope);
    }

    /// Notes what has changed for the values on a disk.
    pub(crate) fn follow_disk(&mut self, node: usize, scope: &Scope) {
        let Some(followed) = &mut self.world.nodes.followed else { return };
        let changes =
            followed.review(self.world.hosts[node].id, &self.world.nodes.machines[node].files, scope);
        for change in changes {
            self.world.observers.note_detail(|| Detail::Data(change));
        }
    }
}

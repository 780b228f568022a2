//! Leaves out the beginning of a long recording, so that its memory does not grow with the run.
//!
//! A few old lines are carried over, because the rest cannot be read without them: each node's last start, role and fault of
//! each kind, the cuts that are in force, and the open and the last operations. A [`NodeSoFar`] replaces the details of a node.

use super::{Detail, NodeSoFar, PlacedDetail, Record, Recording, TraceLine};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{HistoryEvent, RecordedEvent};
use crate::engine::network::Owner;
use crate::scenarios::model::Action;
use std::mem::discriminant;

/// The number of ended operations that are carried over. In a quiet run, the write that a read has missed can be very old.
const OPERATIONS_CARRIED: usize = 100;

/// When a run leaves out the older half of its recording, and what it keeps of that half.
#[derive(Clone, Copy, Debug)]
pub struct RecordingLimit {
    pub lines: usize,
    /// The most bytes in values of any size, such as the log with which a node starts.
    pub value_bytes: usize,
    pub pack_history: Option<Pack<RecordedEvent>>,
    pub pack_trace: Option<Pack<TraceLine>>,
    /// Whether the lines have each message, write and state in full.
    pub has_whole_values: bool,
}

/// Compresses the items of a list, starting at the given position.
type Pack<T> = fn(&[T], usize) -> Vec<u8>;

impl RecordingLimit {
    /// A limit that needs up to about 100 MB, including the explanation and the page.
    pub const END_ONLY: Self = Self {
        lines: 80_000,
        value_bytes: 32 << 20,
        pack_history: None,
        pack_trace: None,
        has_whole_values: false,
    };

    /// Raises the limit to about 650 MB, for a recording that loses most of its use without its beginning. The
    /// explanation of a server follows a value back to its write, and the shrinker turns a whole run into a timeline.
    pub fn enlarged(self) -> Self {
        Self { lines: 600_000, value_bytes: 256 << 20, ..self }
    }
}

impl Recording {
    /// Replaces the details before the line `start`. An action stays with the lines of its time that are `carried` over.
    /// Returns the number of details that it has replaced.
    fn omit_details(&mut self, start: usize, carried: &[usize]) -> usize {
        let count = self.details.partition_point(|placed| placed.lines_before <= start);
        let mut nodes = SortedMap::new();
        let mut kept = Vec::new();
        let mut action_stays = Vec::new();
        for placed in self.details.drain(..count) {
            if !matches!(placed.detail, Detail::Action) {
                NodeSoFar::add(&mut nodes, placed.detail);
                continue;
            }
            let lines_before = carried.partition_point(|line| *line < placed.lines_before);
            let is_fault = !matches!(self.applied[action_stays.len()].action, Action::Invoke { .. });
            let stays = carried.get(lines_before).is_some_and(|line| self.trace[*line].at == placed.at);
            action_stays.push(stays);
            if stays {
                kept.push(PlacedDetail { lines_before, ..placed });
            } else if is_fault {
                self.omitted.faults += 1;
            }
        }
        for line in carried {
            match self.trace[*line].record {
                Some(Record::Booted { node, .. }) => nodes.get_or_default(node).is_up = true,
                Some(Record::Crashed { node, .. }) => nodes.get_or_default(node).is_up = false,
                _ => {}
            }
        }
        let TraceLine { at, step, .. } = self.trace[start];
        kept.extend(nodes.into_iter().map(|(node, state)| PlacedDetail {
            lines_before: carried.len(),
            at,
            step,
            detail: Detail::SoFar(node, Box::new(state)),
        }));
        retain_flagged(&mut self.applied, &action_stays);
        self.details.iter_mut().for_each(|placed| placed.lines_before -= start - carried.len());
        self.details.splice(..0, kept);
        count
    }

    /// The first line from `line` on that begins a step, or else `line`.
    pub fn start_of_step(&self, line: usize) -> usize {
        let begins = |line: &TraceLine| {
            matches!(
                line.record,
                Some(Record::Delivered { .. } | Record::Timeout { .. } | Record::RequestDelivered { .. })
            )
        };
        line + self.trace[line..].iter().position(begins).unwrap_or(0)
    }

    /// Leaves out what comes before the line `start`. Returns the former position of the first detail that stays.
    pub fn omit_before(&mut self, start: usize, pack_history: Option<Pack<RecordedEvent>>) -> usize {
        let old = &self.trace[..start];
        let until = self.trace[start].at;
        // The lines of clients correspond to the events of the history, in the same order.
        let is_of_client = |line: &usize| old[*line].record.is_none() && old[*line].node.is_none();
        let client_lines = Vec::from_iter((0..start).filter(is_of_client).take(self.history.len()));
        let old_events = &self.history[..client_lines.len()];
        if let Some(pack) = pack_history {
            self.omitted.history.push(pack(old_events, self.omitted.carried_events));
        }
        let mut line_stays = lasting_lines(old);
        let event_stays = lasting_events(old_events);
        for (line, stays) in client_lines.iter().zip(&event_stays) {
            line_stays[*line] = *stays;
        }
        let carried = Vec::from_iter((0..start).filter(|line| line_stays[*line]));
        let first_detail = self.omit_details(start, &carried);
        retain_flagged(&mut self.trace, &line_stays);
        let omitted_events = retain_flagged(&mut self.history, &event_stays);
        self.omitted.faults += self.firings.extract_if(.., |firing| firing.at < until).count();
        // Each omitted operation had two events: its start and its end.
        self.omitted.operations += omitted_events / 2;
        self.omitted.carried_events = event_stays.len() - omitted_events;
        self.omitted.carried_lines = carried.len();
        self.omitted.until = Some(until);
        first_detail
    }
}

/// A cut that has not been healed.
struct OpenCut {
    line: usize,
    record: Record,
    owner: Owner,
}

/// For each line, whether it is the last start, role or fault of its kind at its node, or a cut that is not healed.
fn lasting_lines(lines: &[TraceLine]) -> Vec<bool> {
    let mut latest = Vec::new();
    let mut cuts = Vec::<OpenCut>::new();
    for (line, traced) in lines.iter().enumerate() {
        let Some(record) = traced.record else { continue };
        match record {
            Record::Sent { .. }
            | Record::Duplicated { .. }
            | Record::Lost { .. }
            | Record::Delivered { .. }
            | Record::Timeout { .. }
            | Record::Committed { .. }
            | Record::Applied { .. }
            | Record::Synced { .. }
            | Record::RequestDelivered { .. }
            | Record::ReplyDelivered { .. }
            | Record::CallLost { .. } => continue,
            Record::Cut { owner, .. } => {
                if !cuts.iter().any(|cut| cut.record == record) {
                    cuts.push(OpenCut { line, record, owner });
                }
                continue;
            }
            Record::Healed | Record::LinksHealed { owner: Owner::Timeline, .. } => cuts.clear(),
            Record::LinksHealed { owner, .. } => cuts.retain(|cut| cut.owner != owner),
            _ => {}
        }
        let kind = (record.node(), discriminant(&record));
        latest.retain(|(_, other)| *other != kind);
        latest.push((line, kind));
    }
    let mut lasting = vec![false; lines.len()];
    for (line, _) in latest {
        lasting[line] = true;
    }
    for cut in cuts {
        lasting[cut.line] = true;
    }
    lasting
}

/// For each event, whether its operation is open or one of the last.
fn lasting_events(events: &[RecordedEvent]) -> Vec<bool> {
    let mut ended = SortedMap::new();
    let mut count = 0;
    let mut lasting = vec![true; events.len()];
    for (event, is_lasting) in events.iter().zip(&mut lasting).rev() {
        match event {
            HistoryEvent::Completed { operation, .. } => {
                count += 1;
                *is_lasting = count <= OPERATIONS_CARRIED;
                ended.insert(*operation, *is_lasting);
            }
            HistoryEvent::Invoked { operation, .. } => *is_lasting = ended.remove(operation).unwrap_or(true),
        }
    }
    lasting
}

/// Removes each item whose entry in `stays` is false, and returns how many it removed. Items beyond `stays` are kept.
fn retain_flagged<T>(items: &mut Vec<T>, stays: &[bool]) -> usize {
    let before = items.len();
    let mut stays = stays.iter();
    items.retain(|_| stays.next() != Some(&false));
    before - items.len()
}

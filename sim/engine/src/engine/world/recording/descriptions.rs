//! Asks a system for its writes and states in its own words, while a run is recorded. Nothing here influences the run.

use super::{Nodes, Observers, World};
use crate::base::collections::shared_sort::SharedSort;
use crate::base::execution::catch_panic::catch_panic;
use crate::base::text::short_text::debug_up_to;
use crate::engine::host::{Host, position};
use crate::engine::trace::bracketed_text::{RequestId, requests};
use crate::engine::trace::system_text::{Place, VALUE_WIDTH, Values, guarded};
use crate::engine::trace::{Detail, TraceEvent, UNKNOWN_WRITE};
use crate::interface::replica::{MessageKind, Replica};
use seaworthy_core::kv::Store;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::printable;
use std::any::Any;

/// How many bytes of a durable state are formatted.
const DISK_BYTES_MAX: usize = 8 << 20;

/// Roughly how many bytes are formatted for the last changes of the disks, and again for a sample of the earlier ones.
const HISTORY_BYTES: usize = 8 << 20;

/// How many lines of a state's appendix are shown, and how many characters of each.
const APPENDIX_LINES_MAX: usize = 24;
const APPENDIX_WIDTH: usize = 1_000;

/// What the descriptions of a run need to remember.
pub struct Descriptions<R: Replica> {
    /// The last [`Replica::state_text`] of each node, since its start.
    states: Vec<Option<String>>,
    /// The changes of the disks. Describing a disk takes time
    /// proportional to its size, and the last changes matter most, so the disks are only described when the run has ended.
    changes: Vec<PlacedChange<R>>,
    /// The number of writes to each disk, by which the size of a copy is estimated if the system does not describe it.
    writes: Vec<usize>,
    /// The bytes of one write, for that estimate.
    write_size: usize,
    /// The disks as they were before `changes`.
    disks: Vec<R::DurableState>,
    /// Whether the trace shows durable states. A Raft's is shown as its log instead, and a server has files.
    shows_disks: bool,
}

struct PlacedChange<R: Replica> {
    /// The position of its [`Detail::Disk`] in the recording.
    detail: usize,
    node: NodeId,
    change: DiskChange<R>,
}

enum DiskChange<R: Replica> {
    Loaded(R::DurableState),
    Written(R::Write),
}

impl<R: Replica> Descriptions<R> {
    /// Describes the disk from which a node starts. The last line of the trace must be that start.
    pub(crate) fn on_boot(&mut self, host: &Host<R>, observers: &mut Observers<R>) {
        self.states[position(host.id)] = None;
        if self.shows_disks {
            if let Some(text) = disk_text::<R>(host.disk.durable()) {
                observers.trace.value_bytes += text.len();
                let text = observers.trace.values.shorten(Place::Disk(host.id), &text);
                observers.trace.add_remark(&format_args!("disk {text}"));
            } else {
                observers.trace.value_bytes +=
                    self.writes[position(host.id)].saturating_mul(self.write_size).min(DISK_BYTES_MAX);
            }
            self.add(host.id, DiskChange::Loaded(host.disk.durable().clone()), observers);
        }
    }

    /// Notes that a node's oldest pending write is about to become durable.
    pub(crate) fn on_durable(&mut self, host: &Host<R>, observers: &mut Observers<R>) {
        if self.shows_disks
            && let Some(write) = host.disk.pending().next()
        {
            self.writes[position(host.id)] += 1;
            self.add(host.id, DiskChange::Written(write.clone()), observers);
        }
    }

    /// Catches up after the recording has dropped the details before `first`, and moved that detail to `moved_to`.
    pub(super) fn omit_before(&mut self, first: usize, moved_to: usize) {
        let count = self.changes.partition_point(|placed| placed.detail < first);
        for PlacedChange { node, change, .. } in self.changes.drain(..count) {
            match change {
                DiskChange::Loaded(loaded) => self.disks[position(node)] = loaded,
                DiskChange::Written(write) => R::persist(&mut self.disks[position(node)], write),
            }
        }
        for placed in &mut self.changes {
            placed.detail = placed.detail - first + moved_to;
        }
    }

    fn add(&mut self, node: NodeId, change: DiskChange<R>, observers: &mut Observers<R>) {
        let is_write = matches!(change, DiskChange::Written(_));
        let detail = observers.details.as_ref().map_or(0, Vec::len);
        self.changes.push(PlacedChange { detail, node, change });
        observers.note_detail(|| Detail::Disk { node, is_write, text: None, removed: Vec::new() });
    }
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub(crate) fn begin_descriptions(&mut self) {
        self.effects.is_recorded = self.options.record;
        if !self.declaration.capabilities.shows_raft_state() {
            self.observers.trace.use_system_text();
        }
        if self.observers.details.is_some() {
            self.descriptions = Some(Descriptions {
                states: vec![None; self.hosts.len()],
                changes: Vec::new(),
                writes: vec![0; self.hosts.len()],
                write_size: self.replica_type.write_size,
                disks: vec![(self.replica_type.blank_disk)(); self.hosts.len()],
                shows_disks: self.observers.trace.has_system_text() && !self.hosts[0].disk.holds_only_faults,
            });
        }
    }

    /// Describes the message that has arrived in the last line of the trace.
    #[cold]
    pub(crate) fn describe_delivery(&mut self, kind: MessageKind, message: &R::Message) {
        let trace = &mut self.observers.trace;
        let opaque = R::opaque_message_text(message);
        let is_in_line = opaque.is_some() || matches!(kind, MessageKind::Other(_)) || trace.values.are_whole;
        let text = opaque.unwrap_or_else(|| trace.values.format(message));
        if is_in_line {
            trace.add_message_text(&text);
        }
        // The line is not enough if it was shortened, nor for a system's own kinds, of which reports make their own brief form.
        let needs_whole_text = matches!(kind, MessageKind::Other(_)) || VALUE_WIDTH < text.len();
        if !is_in_line || (needs_whole_text && !trace.values.are_whole) {
            self.observers.note_detail(|| Detail::Content(text));
        }
    }

    /// Describes the message that was sent, or lost at once, in the last line of the trace.
    #[cold]
    pub(crate) fn describe_sending(&mut self, kind: MessageKind, message: &R::Message) {
        if self.observers.trace.values.are_whole {
            self.describe_delivery(kind, message);
        }
        if let Some(label) = self.observers.trace.label_message(kind, message) {
            self.observers.note_detail(|| Detail::Label(label));
        }
    }

    /// Describes the writes of a step and the state after it, before a checker can end the run.
    #[cold]
    pub(crate) fn describe_step(&mut self, node: usize) {
        let Some(descriptions) = &mut self.descriptions else { return };
        let host = &self.hosts[node];
        let id = host.id;
        let observers = &mut self.observers;
        for (_, write) in &self.effects.writes {
            let whole = match (guarded(&|| R::write_text(write)), (R::DEBUG_FORMS.write)(write)) {
                (Some(text), _) => text,
                _ if !observers.trace.has_system_text() => continue,
                (None, Some(form)) => observers.trace.values.format(form),
                (None, None) => UNKNOWN_WRITE.to_owned(),
            };
            observers.trace.value_bytes += whole.len();
            let text = observers.trace.values.shorten(Place::Write(id), &whole);
            observers.trace.note_event(observers.now, observers.steps, id, TraceEvent::Write(text.clone()));
            observers.note_detail(|| Detail::WriteText { node: id, text, requests: requests(&whole) });
        }
        let state = guarded(&|| host.replica.as_ref()?.state_text());
        let current = state.as_deref().map(without_appendix);
        let previous = descriptions.states[node].as_deref().map(without_appendix);
        if current != previous
            && let Some(whole) = current
        {
            let text = observers.trace.values.shorten(Place::State(id), whole);
            observers.trace.note_event(observers.now, observers.steps, id, TraceEvent::State(text.clone()));
            observers.note_detail(|| Detail::StateText(id, text));
        }
        descriptions.states[node] = state;
    }

    /// Describes the nodes at the end of the run, and the history of their disks.
    #[cold]
    pub fn describe_end(&mut self) {
        let Some(Descriptions { states, changes, disks: first_disks, shows_disks, .. }) =
            self.descriptions.take()
        else {
            return;
        };
        let has_system_text = self.observers.trace.has_system_text();
        let mut running_states = Vec::new();
        let mut appendices = Vec::new();
        let mut disks = Vec::new();
        let mut stores = Vec::new();
        for (host, state) in self.hosts.iter().zip(&states) {
            let replica = host.replica.as_ref();
            let running_state = if replica.is_some() { state.as_deref() } else { None };
            let (state, appendix) = running_state.map(split_state).unzip();
            running_states.push(state.map(str::to_owned));
            appendices.push(appendix.unwrap_or_default());
            disks.push(if shows_disks { disk_text::<R>(host.disk.durable()) } else { None });
            let describe_store = || {
                let application: &dyn Any = replica?.application()?;
                store_text(application.downcast_ref()?)
            };
            stores.push(if has_system_text { guarded(&describe_store) } else { None });
        }
        let mut parts = vec![Vec::new(); stores.len()];
        for (label, texts) in [("", &running_states), ("disk ", &disks), ("store ", &stores)] {
            add_side_by_side(&self.observers.trace.values, &mut parts, label, texts);
        }
        for ((host, parts), appendix) in self.hosts.iter().zip(parts).zip(appendices) {
            let observers = &mut self.observers;
            let first = (!parts.is_empty()).then(|| parts.join("; "));
            let further =
                appendix.lines().take(APPENDIX_LINES_MAX).map(|line| printable(line, APPENDIX_WIDTH));
            for text in first.into_iter().chain(further) {
                observers.trace.note_event(observers.now, observers.steps, host.id, TraceEvent::End(text));
            }
        }
        if let Some(size) = disks.iter().flatten().map(String::len).max() {
            // If `persist` panics here, it also panicked during the run, which reports that.
            let _ = catch_panic(|| self.describe_disks(first_disks, changes, size));
        }
    }

    /// Repeats the changes of the disks, whose texts have about this `size`, and fills in their details.
    fn describe_disks(&mut self, disks: Vec<R::DurableState>, changes: Vec<PlacedChange<R>>, size: usize) {
        let count = changes.len();
        let texts_in_budget = HISTORY_BYTES / size.max(1) + 1;
        // Each disk is paired with the requests that it holds, if its last change was described.
        let mut disks = Vec::from_iter(disks.into_iter().map(|disk| (disk, None)));
        for (number, PlacedChange { detail, node, change }) in changes.into_iter().enumerate() {
            let (durable, known_requests) = &mut disks[position(node)];
            let mut before: Option<Vec<RequestId>> = known_requests.take();
            match change {
                DiskChange::Loaded(loaded) => {
                    *durable = loaded;
                    before = None;
                }
                DiskChange::Written(write) => R::persist(durable, write),
            }
            let is_among_last = count - number <= texts_in_budget;
            let is_sampled = number % count.div_ceil(texts_in_budget) == 0;
            if (is_among_last || is_sampled)
                && let Some(whole) = disk_text::<R>(durable)
                && let Some(details) = &mut self.observers.details
                && let Detail::Disk { text, removed, .. } = &mut details[detail].detail
            {
                *text = Some(self.observers.trace.values.shorten(Place::Disk(node), &whole));
                *known_requests = (whole.len() < DISK_BYTES_MAX).then(|| requests(&whole));
                if let (Some(before), Some(after)) = (before, known_requests) {
                    *removed = missing(&before, after);
                }
            }
        }
    }
}

/// A state, and its appendix: the lines after an empty one, which are shown only at the end of the run.
fn split_state(text: &str) -> (&str, &str) {
    text.split_once("\n\n").unwrap_or((text, ""))
}

fn without_appendix(text: &str) -> &str {
    let (state, _) = split_state(text);
    state
}

fn disk_text<R: Replica>(durable: &R::DurableState) -> Option<String> {
    let debug_form = || Some(debug_up_to(&(R::DEBUG_FORMS.durable)(durable)?, DISK_BYTES_MAX));
    guarded(&|| R::durable_text(durable).or_else(debug_form))
}

/// Formats the keys and values of a store as a map. Returns `None` if the store is empty, or too large to format.
fn store_text(store: &Store) -> Option<String> {
    let values = std::fmt::from_fn(|f| f.debug_map().entries(store.iter()).finish());
    let text = debug_up_to(&values, DISK_BYTES_MAX);
    let is_empty = store.iter().next().is_none();
    let is_cut_off = text.ends_with('…');
    (!is_empty && !is_cut_off).then_some(text)
}

/// Adds a text to the parts of each node that has one, so that its differences from the others stay visible.
fn add_side_by_side(values: &Values, parts: &mut [Vec<String>], label: &str, texts: &[Option<String>]) {
    let all: Vec<&str> = texts.iter().flatten().map(String::as_str).collect();
    for (parts, text) in parts.iter_mut().zip(texts) {
        if let Some(text) = text {
            parts.push(format!("{label}{}", values.shorten_beside(text, &all)));
        }
    }
}

/// The requests of `before` that are not in `after`.
fn missing(before: &[RequestId], after: &[RequestId]) -> Vec<RequestId> {
    let common = before.iter().zip(after).take_while(|(before, after)| before == after).count();
    if common == before.len() {
        return Vec::new();
    }
    let mut after = after.to_vec();
    after.sort_shared();
    before[common..].iter().copied().filter(|request| after.binary_search(request).is_err()).collect()
}

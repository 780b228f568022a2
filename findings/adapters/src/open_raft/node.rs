//! The state that the tasks of one node share.

use super::disk::{Disk, Record};
use super::message::{CallId, Response};
use super::types::{LogId, SnapshotMeta, Types};
use super::{OpenRaft, bugs};
use openraft::metrics::{RaftDataMetrics, RaftServerMetrics};
use seaworthy_core::config::Config as Settings;
use seaworthy_core::kv::state_machine::StateMachine;
use seaworthy_executor::{DiskProgress, oneshot, watch};
use seaworthy_sim::prelude::*;
use std::cell::{RefCell, RefMut};
use std::collections::BTreeMap;
use std::mem;
use std::rc::Rc;

/// The library's log storage, state machine and network. Clones share their state.
#[derive(Clone)]
pub(super) struct Node(Rc<RefCell<NodeState>>);

type Metrics = (watch::Receiver<RaftServerMetrics<Types>>, watch::Receiver<RaftDataMetrics<Types>>);

pub(super) struct NodeState {
    pub(super) settings: Settings,
    bugs: Vec<&'static str>,
    /// The effects of the current step.
    pub(super) effects: Effects<OpenRaft>,
    /// `None` while the library starts.
    pub(super) metrics: Option<Metrics>,

    /// Everything that the node has written, durable or not.
    pub(super) disk: Disk,
    pub(super) disk_progress: DiskProgress,
    /// The last entry that the library has passed on to be applied.
    pub(super) commit: Option<LogId>,

    pub(super) machine: StateMachine,
    /// The last entry and the last configuration that `machine` has applied.
    pub(super) applied: SnapshotMeta,

    /// The last entry of the newest log that a voter has reported to this candidate.
    pub(super) newest_log_seen: Option<LogId>,
    /// The number of the last [`CallId`].
    pub(super) last_call: u64,
    /// The calls of this node that wait for their response.
    pub(super) calls: BTreeMap<CallId, oneshot::Sender<Response>>,
    /// For each stream from a leader, the number of its requests that the library has got.
    pub(super) streams: BTreeMap<CallId, watch::Sender<usize>>,
}

impl Node {
    pub(super) fn new(boot: &Boot<'_>, disk: Disk) -> Self {
        Self(Rc::new(RefCell::new(NodeState {
            settings: boot.config.clone(),
            bugs: bugs::ALL.iter().copied().filter(|bug| boot.has_bug(bug)).collect(),
            effects: Effects::default(),
            metrics: None,
            disk,
            disk_progress: DiskProgress::default(),
            commit: None,
            machine: StateMachine::new(boot.limits),
            applied: SnapshotMeta::default(),
            newest_log_seen: None,
            last_call: 0,
            calls: BTreeMap::new(),
            streams: BTreeMap::new(),
        })))
    }

    /// The result must not be held across `.await`.
    pub(super) fn state(&self) -> RefMut<'_, NodeState> {
        self.0.borrow_mut()
    }

    /// Lends `effects` to the tasks while they run.
    pub(super) fn collect_effects(&self, effects: &mut Effects<OpenRaft>, run_tasks: impl FnOnce()) {
        mem::swap(&mut self.state().effects, effects);
        run_tasks();
        mem::swap(&mut self.state().effects, effects);
    }

    /// Waits until all writes before this call are durable.
    pub(super) fn sync(&self) -> impl Future<Output = ()> + use<> {
        let state = self.state();
        let write =
            if state.has_bug(bugs::SENDS_EARLY) { WriteSeq::ZERO } else { state.effects.last_write() };
        state.disk_progress.wait_for(write.0)
    }
}

impl NodeState {
    pub(super) fn has_bug(&self, name: &str) -> bool {
        self.bugs.contains(&name)
    }

    pub(super) fn write(&mut self, record: Record) {
        self.disk.write(record.clone());
        self.effects.write(record);
    }
}

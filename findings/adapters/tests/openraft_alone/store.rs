//! A log, and a state machine that is the list of the applied values. Only its snapshots survive a crash.

use crate::Types;
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft::{EntryPayload, LogState, Membership, RaftLogReader, RaftSnapshotBuilder, StoredMembership};
use std::cell::{RefCell, RefMut};
use std::io::Result;
use std::ops::RangeBounds;
use std::rc::Rc;

type LogId = LogIdOf<Types>;
pub(crate) type Snapshot = SnapshotOf<Types, Vec<u64>>;

#[derive(Clone, Default)]
pub(crate) struct Disk {
    pub(crate) vote: Option<VoteOf<Types>>,
    pub(crate) purged: Option<LogId>,
    pub(crate) log: Vec<EntryOf<Types>>,
    pub(crate) snapshot: Option<Snapshot>,
}

#[derive(Clone)]
pub(crate) struct Store(Rc<RefCell<State>>);

#[derive(Default)]
pub(crate) struct State {
    pub(crate) disk: Disk,
    /// Appended entries can be read, but are not reported as durable.
    pub(crate) flush_hangs: bool,
    /// A purge never begins.
    pub(crate) purge_hangs: bool,
    pub(crate) values: Vec<u64>,
    applied: SnapshotMetaOf<Types>,
    unflushed: Vec<IOFlushed<Types>>,
}

impl Disk {
    /// The disk of a founder of the cluster of nodes 1, 2 and 3.
    pub(crate) fn founder() -> Self {
        let entry = openraft::Entry {
            log_id: LogId::new_term_index(0, 0),
            payload: EntryPayload::Membership(founders()),
        };
        Self { log: vec![entry], ..Self::default() }
    }
}

fn founders() -> Membership<u64, ()> {
    Membership::new_with_defaults(vec![[1, 2, 3].into()], [])
}

pub(crate) fn blank_entry(term: u64, index: u64) -> EntryOf<Types> {
    openraft::Entry { log_id: LogId::new_term_index(term, index), payload: EntryPayload::Blank }
}

/// A snapshot of blank entries.
pub(crate) fn snapshot(term: u64, index: u64) -> Snapshot {
    let last_membership = StoredMembership::new(Some(LogId::new_term_index(0, 0)), founders());
    let meta =
        openraft::SnapshotMeta { last_log_id: Some(LogId::new_term_index(term, index)), last_membership };
    Snapshot { meta, snapshot: Vec::new() }
}

impl Store {
    pub(crate) fn new(disk: Disk) -> Self {
        Self(Rc::new(RefCell::new(State { disk, ..State::default() })))
    }

    pub(crate) fn state(&self) -> RefMut<'_, State> {
        self.0.borrow_mut()
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Vec<EntryOf<Types>>> {
        Ok(self
            .state()
            .disk
            .log
            .iter()
            .filter(|entry| range.contains(&entry.log_id.index))
            .cloned()
            .collect())
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        Ok(self.state().disk.vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let disk = &self.state().disk;
        let last_log_id = disk.log.last().map(|entry| entry.log_id).or(disk.purged);
        Ok(LogState { last_purged_log_id: disk.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        self.state().disk.vote = Some(*vote);
        Ok(())
    }

    async fn append<I: IntoIterator<Item = EntryOf<Types>>>(
        &mut self,
        entries: I,
        flushed: IOFlushed<Types>,
    ) -> Result<()> {
        let mut state = self.state();
        state.disk.log.extend(entries);
        if state.flush_hangs {
            state.unflushed.push(flushed);
        } else {
            flushed.io_completed(Ok(()));
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<()> {
        self.state().disk.log.retain(|entry| Some(entry.log_id) <= last);
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> Result<()> {
        if self.state().purge_hangs {
            return std::future::pending().await;
        }
        self.state().disk.log.retain(|entry| last.index < entry.log_id.index);
        self.state().disk.purged = Some(last);
        Ok(())
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = Vec<u64>;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembershipOf<Types>)> {
        let applied = self.state().applied.clone();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<S: Stream<Item = Result<EntryResponder<Types>>> + Unpin>(
        &mut self,
        mut entries: S,
    ) -> Result<()> {
        while let Some((entry, responder)) = entries.try_next().await? {
            let mut state = self.state();
            let id = Some(entry.log_id);
            state.applied.last_log_id = id;
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(value) => state.values.push(value),
                EntryPayload::Membership(members) => {
                    state.applied.last_membership = StoredMembership::new(id, members)
                }
            }
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, values: Vec<u64>) -> Result<()> {
        self.state().applied = meta.clone();
        self.state().values = values;
        self.build_snapshot().await.map(drop)
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>> {
        Ok(self.state().disk.snapshot.clone())
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = Vec<u64>;

    async fn build_snapshot(&mut self) -> Result<Snapshot> {
        let mut state = self.state();
        let snapshot = Snapshot { meta: state.applied.clone(), snapshot: state.values.clone() };
        Ok(state.disk.snapshot.insert(snapshot).clone())
    }
}

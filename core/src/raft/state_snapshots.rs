//! Snapshots of the state: when to take one, and how to continue from one that a leader has sent. Encoding and decoding
//! are work beside the steps.

use super::{Effects, Outcome, Raft, Reply};
use crate::application::Application;
use crate::background_work::{BackgroundWork, FinishedWork, WorkResult};
use crate::config::{Config, StartError};
use crate::durable_state::DurableState;
use crate::injected_bug::{Bugs, NoBugs};
use crate::input::{Input, SnapshotCheck};
use crate::message::SnapshotId;
use crate::node::Node;
use crate::snapshot::Snapshot;
use crate::state_machine::StateMachine;
use crate::types::{EntryId, Instant, Token};
use alloc::boxed::Box;
use core::mem;

impl<A: Application> Raft<A> {
    /// Like [`new`](Self::new), for a driver that has already decoded the snapshot in `durable`, for example while it
    /// was reading the log. `machine` must be the state in that snapshot.
    ///
    /// # Errors
    /// Fails in the same cases as [`new`](Self::new).
    pub fn with_decoded_snapshot(
        config: Config,
        durable: &DurableState,
        machine: StateMachine<A>,
        now: Instant,
    ) -> Result<Self, StartError> {
        Ok(Self::start(&config, durable, Node::new(config.clone(), durable, now)?, machine, NoBugs))
    }
}

impl<A: Application, B: Bugs> Raft<A, B> {
    /// Whether enough has been applied since the last snapshot.
    fn is_snapshot_due(&mut self) -> bool {
        let Some(last) = self.node.snapshot() else { return false };
        let entries = self.applied.0.saturating_sub(last.last.index.0);
        let bytes = self.bytes_since_snapshot;
        if self.snapshot_interval.is_some_and(|interval| interval.get() <= entries)
            || self.snapshot_bytes.is_some_and(|limit| limit.get() <= bytes)
        {
            return true;
        }
        let share = last.data.size().saturating_mul(self.snapshot_log_percent) / 100;
        let limit = share.max(self.snapshot_bytes_min);
        limit <= bytes && (2 * limit <= bytes || self.has_snapshot_turn(entries))
    }

    /// Whether it is this voter's turn to take a large snapshot, which is due after `entries` entries. A disk that is
    /// writing a snapshot has no time for the log, so voters take turns, and the remaining majority keeps committing
    /// (thesis §5.1.2).
    ///
    /// The turns are derived from the index alone, so the nodes don't have to agree on them. Between two snapshots,
    /// each voter gets one turn, followed by a pause. Snapshots are due after nearly the same number of entries on all
    /// nodes, and taking the logarithm makes their turns equally long.
    fn has_snapshot_turn(&mut self, entries: u64) -> bool {
        let view = self.node.view();
        let voters = view.membership.voters.incoming.voters();
        let Some(position) = voters.iter().position(|voter| *voter == view.id) else { return true };
        let count = 2 * voters.len() as u64;
        let turn = *self.snapshot_turn.get_or_insert((entries / count).max(1).ilog2());
        (self.applied.0 >> turn) % count == 2 * position as u64
    }

    pub(super) fn take_snapshot_if_due(&mut self, effects: &mut Effects<A>) {
        if self.is_snapshot_due() {
            self.take_snapshot(effects);
        }
    }

    /// Freezes the state as of what is applied, to be encoded beside the steps. Returns whether a state is being encoded
    /// now. There is one snapshot at a time, and none without a new entry.
    fn take_snapshot(&mut self, effects: &mut Effects<A>) -> bool {
        let is_new = self.node.snapshot().is_some_and(|last| last.last.index < self.applied);
        if is_new && !self.encodes_state && !self.node.is_taking_snapshot() {
            self.encodes_state = true;
            self.bytes_since_snapshot = 0;
            self.snapshot_turn = None;
            self.snapshot_files += 1;
            let work = BackgroundWork::encode(self.applied, self.freeze(), self.snapshot_files);
            effects.background_work.push(work);
        }
        self.encodes_state
    }

    /// A copy of the state, which takes constant time.
    fn freeze(&self) -> StateMachine<A> {
        if B::INJECTED { self.freeze_with_bugs() } else { self.machine.clone() }
    }

    /// An operator asks for a snapshot. The answer follows once it is being written.
    pub(super) fn on_take_snapshot(&mut self, token: Token, effects: &mut Effects<A>) {
        if self.take_snapshot(effects) {
            self.snapshot_requests.push(token);
        } else {
            effects.replies.push(Reply { token, result: Ok(Outcome::Done) });
        }
    }

    pub(super) fn on_finished_work(
        &mut self,
        now: Instant,
        finished: FinishedWork<A>,
        effects: &mut Effects<A>,
    ) {
        match finished.result {
            WorkResult::Encoded { index, data } => {
                self.encodes_state = false;
                self.step_node(now, Input::SnapshotTaken { index, data }, effects);
                let done = |token| Reply { token, result: Ok(Outcome::Done) };
                effects.replies.extend(self.snapshot_requests.drain(..).map(done));
            }
            WorkResult::Decoded { id, check, state } => self.on_decoded(now, id, check, state, effects),
        }
    }

    fn on_decoded(
        &mut self,
        now: Instant,
        id: SnapshotId,
        check: SnapshotCheck,
        state: Option<Box<StateMachine<A>>>,
        effects: &mut Effects<A>,
    ) {
        self.decoded = state;
        self.step_node(now, Input::SnapshotChecked { id, check }, effects);
        // The node did not need the snapshot any more.
        let unused = self.decoded.take().map(|state| BackgroundWork::drop_state(*state));
        effects.background_work.extend(unused);
    }

    /// The log continues from a received snapshot, and so does the state.
    pub(super) fn continue_from_snapshot(&mut self, last: EntryId, effects: &mut Effects<A>) {
        let state = self.decoded.take().expect("only a decoded snapshot is installed");
        let before = mem::replace(&mut self.machine, *state);
        effects.background_work.push(BackgroundWork::drop_state(before));
        self.applied = last.index;
        self.bytes_since_snapshot = 0;
    }
}

/// Decodes the state from which a node starts.
pub(super) fn read_state<A: Application>(durable: &DurableState) -> Result<StateMachine<A>, StartError> {
    let Some(Snapshot { data, .. }) = &durable.snapshot else { return Ok(StateMachine::default()) };
    let mut failed = false;
    let pieces = data.parts().map(|part| part.read()).inspect(|piece| failed |= piece.is_none());
    let state = StateMachine::decode_in_pieces(&mut pieces.map_while(|piece| piece));
    if failed { Err(StartError::StateNotRead) } else { state.map_err(StartError::State) }
}

//! Steps the consensus, and turns its events into replies and work.

use super::{Effects, Raft, Reply};
use crate::application::Application;
use crate::background_work::BackgroundWork;
use crate::effect::Event;
use crate::injected_bug::Bugs;
use crate::input;
use crate::state_machine::Outcome;
use crate::types::Instant;
use alloc::vec::Vec;

impl<A: Application, B: Bugs> Raft<A, B> {
    /// Steps the consensus and handles its events.
    pub(super) fn step_node(&mut self, now: Instant, input: input::Input, effects: &mut Effects<A>) {
        self.node.step(now, input, &mut self.effects);
        move_all(&mut self.effects.writes, &mut effects.writes);
        move_all(&mut self.effects.sends, &mut effects.sends);
        if !self.effects.events.is_empty() {
            self.handle_events(effects);
        }
    }

    fn handle_events(&mut self, effects: &mut Effects<A>) {
        let mut installed = None;
        for event in self.effects.events.drain(..) {
            match event {
                Event::Proposed { token, id } => {
                    self.writers.insert((id.index, token), id.term);
                }
                Event::ReadReady { token, index } => {
                    if let Some(command) = self.unconfirmed_reads.remove(&token) {
                        self.confirmed_reads.insert((index, token), command);
                    }
                }
                Event::Done { token } => effects.replies.push(Reply { token, result: Ok(Outcome::Done) }),
                Event::Refused { token, refusal } => {
                    self.unconfirmed_reads.remove(&token);
                    effects.replies.push(Reply { token, result: Err(refusal) });
                }
                Event::SnapshotReceived { snapshot } => {
                    self.snapshot_files += 1;
                    effects.background_work.push(BackgroundWork::decode(snapshot, self.snapshot_files));
                }
                Event::SnapshotInstalled { last } => installed = Some(last),
                Event::Compacted { entries, snapshot } => {
                    effects.background_work.push(BackgroundWork::drop_log(entries, snapshot));
                }
                Event::SnapshotRefused { node, refusal } => effects.refused_snapshots.push((node, refusal)),
                Event::StateLost { node } => effects.nodes_with_lost_state.push(node),
                // `apply` asks for the commit index itself.
                Event::Committed { .. } => {}
            }
        }
        if let Some(last) = installed {
            self.continue_from_snapshot(last, effects);
        }
    }
}

/// As [`Vec::append`], but without a copy in the usual case.
fn move_all<T>(from: &mut Vec<T>, to: &mut Vec<T>) {
    if to.is_empty() { core::mem::swap(from, to) } else { to.append(from) }
}

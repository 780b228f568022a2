//! Passes the calls of other nodes and the requests of clients and operators to the library. Each runs as a task.

use super::bugs;
use super::message::{Call, CallId, Message, Response};
use super::node::Node;
use super::types::{EncodedRequest, LogId, Snapshot, Types, Vote};
use openraft::ReadPolicy;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::raft::AppendEntriesRequest;
use openraft::raft::linearizable_read::{Linearizer, ReadLogId};
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Operation, Outcome, Request};
use seaworthy_core::raft::{Instruction, ReadMode, Refusal};
use seaworthy_core::types::{NodeId, Token};
use seaworthy_executor::spawn;

/// A running library with its storage and network.
#[derive(Clone)]
pub(super) struct Server {
    pub(super) raft: openraft::Raft<Types, Node>,
    pub(super) node: Node,
}

impl Server {
    pub(super) async fn on_call(self, id: CallId, call: Call) {
        let term = call.term();
        if let Some(response) = self.respond(call).await {
            self.node.state().effects.send_now(id.caller, Message::Response { call: id, term, response });
        }
    }

    /// The library fails only if it has stopped, which the end of the step reports.
    async fn respond(&self, call: Call) -> Option<Response> {
        match call {
            Call::PreVote(request) => self.raft.pre_vote(request).await.ok().map(Response::PreVote),
            Call::Vote(request) => {
                let response = self.raft.vote(request).await.ok()?;
                if response.vote_granted && !self.node.state().has_bug(bugs::KEEPS_ELECTION_TIMEOUT) {
                    spawn(self.clone().campaign_unless_elected(response.vote));
                }
                Some(Response::Vote(response))
            }
            Call::Append(request, position) => {
                if let Some(position) = position {
                    self.node.wait_for_turn(position).await?;
                }
                let previous = request.prev_log_id;
                let last = request.entries.last().map(|entry| entry.log_id).or(previous);
                let response = self.raft.append_entries(request).await.ok()?;
                Some(Response::Append(response.into_stream_result(previous, last)))
            }
            Call::Snapshot(vote, snapshot) => {
                self.install_snapshot(vote, snapshot).await.map(Response::Snapshot)
            }
            Call::Transfer(request) => {
                // The caller doesn't wait for a response.
                self.raft.handle_transfer_leader(request).await.ok();
                None
            }
            Call::ReadIndex(_) => Some(Response::ReadIndex(self.read_index().await)),
        }
    }

    async fn install_snapshot(&self, vote: Vote, snapshot: Snapshot) -> Option<Vote> {
        // If the snapshot ends inside the log, first tell the library that its entries are committed, so that it skips
        // the snapshot. Installing it would make the library forget that it has written the later entries.
        let last = snapshot.meta.last_log_id;
        let is_inside_log = self.node.state().commit < last && self.node.state().disk.contains(last?);
        if is_inside_log && !self.node.state().has_bug(bugs::INSTALLS_SNAPSHOT_INSIDE_LOG) {
            let commit =
                AppendEntriesRequest { vote, prev_log_id: last, entries: Vec::new(), leader_commit: last };
            self.raft.append_entries(commit).await.ok()?;
        }
        let response = self.raft.install_full_snapshot(vote, snapshot).await.ok()?;
        // Wait for the disk, because the library answers at once if it has committed the snapshot's entries, even if
        // they are not durable here.
        if !self.node.state().has_bug(bugs::ACKNOWLEDGES_SNAPSHOT_EARLY) {
            self.node.sync().await;
        }
        Some(response.vote)
    }

    pub(super) async fn on_request(self, token: Token, request: Request, mode: ReadMode) {
        let result = match &request.operation {
            Operation::Command(command) if command.is_read() => self.read(command, mode).await,
            Operation::Command(_) | Operation::Register => self.write(&request).await,
        };
        self.node.state().effects.reply(token, result);
    }

    async fn write(&self, request: &Request) -> Result<Outcome, Refusal> {
        match self.raft.client_write(EncodedRequest(request.encode())).await {
            Ok(response) => Ok(response.data.expect("a request has an outcome")),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => Err(self.not_leader()),
            Err(_) => Err(Refusal::Unknown { leader: self.other_leader() }),
        }
    }

    async fn read(&self, command: &Command, mode: ReadMode) -> Result<Outcome, Refusal> {
        if mode != ReadMode::Stale {
            let index = match self.other_leader() {
                Some(leader) if mode == ReadMode::Follower => self.read_index_of(leader).await,
                _ => self.read_index().await,
            };
            let index = ReadLogId::from_log_id(index.ok_or_else(|| self.not_leader())?);
            let linearizer = Linearizer::new(*self.raft.node_id(), index, None);
            linearizer.await_ready(&self.raft).await.map_err(|_| self.not_leader())?;
        }
        Ok(Outcome::Answer(self.node.state().machine.query(command).expect("the command only reads")))
    }

    /// The entry that must be applied before a read (thesis §6.4); `None` unless a quorum confirms that this node leads.
    async fn read_index(&self) -> Option<LogId> {
        let linearizer = self.raft.get_read_linearizer(ReadPolicy::ReadIndex).await.ok()?;
        Some(*linearizer.read_log_id().log_id())
    }

    async fn read_index_of(&self, leader: NodeId) -> Option<LogId> {
        let term = self.node.state().disk.hard_state.term;
        match self.node.call(leader, Call::ReadIndex(term)).await.ok()? {
            Response::ReadIndex(index) => index,
            other => unreachable!("{other:?} answers another call"),
        }
    }

    pub(super) async fn on_instruction(self, token: Token, instruction: Instruction) {
        let result = match instruction {
            Instruction::TakeSnapshot => self.raft.trigger().snapshot().await.map_err(|_| Refusal::Busy),
            _ if !self.raft.is_leader() => Err(self.not_leader()),
            Instruction::ChangeMembership(changes) => self.change_membership(&changes).await,
            Instruction::TransferLeadership(to) => self.transfer_leadership(to).await,
            Instruction::StepDown => {
                self.step_down().await;
                Ok(())
            }
        };
        self.node.state().effects.reply(token, result.map(|()| Outcome::Done));
    }

    fn not_leader(&self) -> Refusal {
        Refusal::NotLeader { leader: self.other_leader() }
    }

    fn other_leader(&self) -> Option<NodeId> {
        self.node.state().leader().filter(|leader| leader.get() != *self.raft.node_id())
    }
}

//! The library's outgoing calls on the simulated network. No message waits for the disk here: that is the library's job.

use super::message::{Call, CallId, Message, Response};
use super::node::Node;
use super::types::{Snapshot, Types, Vote};
use futures_util::future::{Either, select};
use openraft::EmptyNode;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetTransferLeader, NetVote, RPCOption, RaftNetworkFactory,
};
use openraft::raft::{
    SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use seaworthy_core::types::{Bytes, NodeId};
use seaworthy_executor::{oneshot, timeout};
use std::pin::pin;

pub(super) type CallResult<T> = Result<T, RPCError<Types>>;

/// The client for one other node.
pub(super) struct Connection {
    pub(super) node: Node,
    pub(super) to: NodeId,
    /// The maximum number of `AppendEntries` in flight.
    pub(super) window: usize,
}

impl Node {
    pub(super) fn new_call_id(&self) -> CallId {
        let mut state = self.state();
        state.last_call += 1;
        CallId { caller: state.settings.id, seed: state.settings.seed, number: state.last_call }
    }

    /// Sends a call at once. The future waits for the response, at most for an election timeout.
    pub(super) fn call(&self, to: NodeId, call: Call) -> impl Future<Output = CallResult<Response>> + use<> {
        let id = self.new_call_id();
        let (sender, response) = oneshot::channel();
        let mut state = self.state();
        // Forget the oldest calls, as long as nobody waits for them any more.
        while let Some(abandoned) = state.calls.first_entry().filter(|call| call.get().is_closed()) {
            abandoned.remove();
        }
        state.calls.insert(id, sender);
        state.effects.send_now(to, Message::Call { id, call });
        let response = timeout(state.settings.election_timeout_min, response);
        async move {
            let response = response.await.map_err(|elapsed| NetworkError::new(&elapsed))?;
            Ok(response.expect("a call is kept while its caller waits"))
        }
    }

    /// Ignores a response that is late or a duplicate.
    pub(super) fn on_response(&self, call: CallId, response: Response) {
        if let Some(caller) = self.state().calls.remove(&call) {
            caller.send(response).ok();
        }
    }
}

impl RaftNetworkFactory<Types> for Node {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        let window = self.state().settings.max_inflight_messages;
        Connection { node: self.clone(), to: NodeId::new(target), window }
    }

    async fn new_heartbeat_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        Connection { node: self.clone(), to: NodeId::new(target), window: 1 }
    }
}

impl NetVote<Types> for Connection {
    async fn vote(
        &mut self,
        mut request: VoteRequest<Types>,
        _: RPCOption,
    ) -> CallResult<VoteResponse<Types>> {
        // Without `check_quorum`, voters must not protect their leader. This flag is the library's only switch for that.
        request.leadership_transfer |= !self.node.state().settings.check_quorum;
        match self.node.call(self.to, Call::Vote(request)).await? {
            Response::Vote(response) => {
                let mut state = self.node.state();
                state.newest_log_seen = state.newest_log_seen.max(response.last_log_id);
                Ok(response)
            }
            other => unreachable!("{other:?} answers another call"),
        }
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> CallResult<VoteResponse<Types>> {
        match self.node.call(self.to, Call::PreVote(request)).await? {
            Response::PreVote(response) => Ok(response),
            other => unreachable!("{other:?} answers another call"),
        }
    }
}

impl NetSnapshot<Types> for Connection {
    type SnapshotData = Bytes;

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let response = async { self.node.call(self.to, Call::Snapshot(vote, snapshot)).await };
        match select(pin!(cancel), pin!(response)).await {
            Either::Left((closed, _)) => Err(closed.into()),
            Either::Right((response, _)) => match response? {
                Response::Snapshot(vote) => Ok(SnapshotResponse::new(vote)),
                other => unreachable!("{other:?} answers another call"),
            },
        }
    }
}

impl NetTransferLeader<Types> for Connection {
    /// Has no response, since the library would only log it.
    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> CallResult<TransferLeaderResponse<Types>> {
        drop(self.node.call(self.to, Call::Transfer(request)));
        Ok(Ok(()))
    }
}

impl NetBackoff<Types> for Connection {
    fn backoff(&self) -> Option<Backoff> {
        None
    }
}

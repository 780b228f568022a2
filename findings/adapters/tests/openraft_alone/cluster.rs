//! Nodes that call each other directly. A link can be cut in one direction, and can delay responses.

use crate::store::{Disk, Snapshot, Store};
use crate::{Types, wait};
use futures_util::{Stream, StreamExt};
use openraft::Config;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::VoteOf;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

type Raft = openraft::Raft<Types, Store>;
type CallResult<T> = Result<T, RPCError<Types>>;

#[derive(Clone, Default)]
pub(crate) struct Cluster(Rc<RefCell<State>>);

#[derive(Default)]
struct State {
    config: Config,
    nodes: BTreeMap<u64, (Raft, Store)>,
    cut: BTreeSet<(u64, u64)>,
    response_delays: BTreeMap<(u64, u64), u64>,
}

struct Client {
    cluster: Cluster,
    from: u64,
    to: u64,
}

impl Cluster {
    /// Three voters, led by node 1.
    pub(crate) async fn of_three(config: Config) -> Self {
        let cluster = Self::default();
        cluster.0.borrow_mut().config = config.validate().unwrap();
        for id in 1..=3 {
            cluster.start(id, Disk::founder()).await;
        }
        cluster.raft(1).trigger().elect(false).await.unwrap();
        wait(10).await;
        assert!(cluster.raft(1).is_leader());
        cluster
    }

    pub(crate) async fn start(&self, id: u64, disk: Disk) -> Raft {
        let config = self.0.borrow().config.clone();
        let store = Store::new(disk);
        let network = Client { cluster: self.clone(), from: id, to: id };
        let raft = Raft::new(id, config.into(), network, store.clone(), store.clone()).await.unwrap();
        self.0.borrow_mut().nodes.insert(id, (raft.clone(), store));
        raft
    }

    pub(crate) fn raft(&self, id: u64) -> Raft {
        self.0.borrow().nodes[&id].0.clone()
    }

    pub(crate) fn store(&self, id: u64) -> Store {
        self.0.borrow().nodes[&id].1.clone()
    }

    /// The values that a node has applied.
    pub(crate) fn values(&self, id: u64) -> Vec<u64> {
        self.store(id).state().values.clone()
    }

    /// Cuts these links, each given as sender and receiver, and repairs all others.
    pub(crate) fn cut(&self, links: &[(u64, u64)]) {
        self.0.borrow_mut().cut = links.iter().copied().collect();
    }

    pub(crate) fn delay_responses(&self, from: u64, to: u64, millis: u64) {
        self.0.borrow_mut().response_delays.insert((from, to), millis);
    }

    /// A call with a lost message fails after 100 ms.
    async fn cross_link(&self, from: u64, to: u64) -> CallResult<()> {
        if self.0.borrow().cut.contains(&(from, to)) || !self.0.borrow().nodes.contains_key(&to) {
            wait(100).await;
            return Err(NetworkError::new(&std::io::Error::other("no answer")).into());
        }
        Ok(())
    }
}

impl Client {
    async fn call<T, E: std::error::Error + 'static>(
        &self,
        handle: impl AsyncFnOnce(Raft) -> Result<T, E>,
    ) -> CallResult<T> {
        self.cluster.cross_link(self.from, self.to).await?;
        let response = handle(self.cluster.raft(self.to)).await;
        self.cluster.cross_link(self.to, self.from).await?;
        let delay = self.cluster.0.borrow().response_delays.get(&(self.to, self.from)).copied();
        wait(delay.unwrap_or(1)).await;
        response.map_err(|error| NetworkError::new(&error).into())
    }
}

impl RaftNetworkFactory<Types> for Client {
    type Network = Self;

    async fn new_client(&mut self, to: u64, (): &()) -> Self {
        Self { cluster: self.cluster.clone(), from: self.from, to }
    }
}

impl RaftNetworkV2<Types> for Client {
    type SnapshotData = Vec<u64>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> CallResult<AppendEntriesResponse<Types>> {
        self.call(async |raft| raft.append_entries(request).await).await
    }

    /// Pipelined, with requests and responses in order.
    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        _: RPCOption,
    ) -> BoxFuture<'s, CallResult<BoxStream<'s, CallResult<StreamAppendResult<Types>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Unpin + 'static,
    {
        let client = &*self;
        let calls = requests.map(move |request| async move {
            let previous = request.prev_log_id;
            let last = request.entries.last().map(|entry| entry.log_id).or(previous);
            let response = client.call(async |raft| raft.append_entries(request).await).await?;
            Ok(response.into_stream_result(previous, last))
        });
        Box::pin(async { Ok(calls.buffered(2).boxed_local()) })
    }

    async fn vote(&mut self, request: VoteRequest<Types>, _: RPCOption) -> CallResult<VoteResponse<Types>> {
        self.call(async |raft| raft.vote(request).await).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> CallResult<TransferLeaderResponse<Types>> {
        self.call(async |raft| raft.handle_transfer_leader(request).await).await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed> + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self.call(async |raft| raft.install_full_snapshot(vote, snapshot).await).await?)
    }
}

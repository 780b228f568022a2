//! Sends the messages of a server to the other servers, over streams that are kept open.

use super::admission::{Admission, is_of_leader, with_roster};
use super::proto::{self, item, peer_client};
use super::{Tls, peer_codec};
use crate::application_name::ApplicationName;
use crate::driver::{Leadership, Network};
use crate::roster::Roster;
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::journal::Identity;
use seaworthy_core::membership::MAX_NODES;
use seaworthy_core::message::{Body, Message};
use seaworthy_core::types::{NodeId, Term};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::spawn_blocking;
use tokio::time;
use tokio_stream::Stream;
use tonic::transport::{Channel, Endpoint};

/// How many messages can wait for a stream. Further ones are lost, as in any network.
const QUEUE: usize = 256;

/// The maximum length of an address that a server announces, in bytes.
const ADDRESS_MAX: usize = 256;

/// How long an attempt to connect may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The first pause before a stream is opened again. It doubles with each attempt.
const PAUSE_MIN: Duration = Duration::from_millis(10);

/// The longest pause before a stream is opened again.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The streams to the other servers: two per server, since large snapshots would delay all other messages. A stream
/// that ends is opened again.
///
/// Clones share the streams. They end when the last clone is dropped.
#[derive(Clone, Debug)]
pub struct Peers(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    application: ApplicationName,
    identity: Identity,
    /// The address at which this server is reached.
    address: String,
    tls: Option<Tls>,
    /// The roster's admission rules. Without them, only `identity` distinguishes this cluster from others.
    admission: Option<Arc<Admission>>,
    leadership: watch::Sender<Leadership>,
    /// The addresses in the configuration of this server.
    configured: BTreeMap<NodeId, String>,
    /// The addresses that other servers have announced when they connected.
    announced: Mutex<BTreeMap<NodeId, String>>,
    peers: Mutex<BTreeMap<NodeId, PeerStreams>>,
    /// The connections of the open streams.
    channels: Mutex<BTreeMap<NodeId, Channel>>,
}

/// The streams to one server.
#[derive(Debug)]
struct PeerStreams {
    /// The queue for all messages except snapshots.
    log: mpsc::Sender<Message>,
    snapshots: mpsc::Sender<Message>,
}

impl Peers {
    /// Like [`for_application`](Self::for_application), for a server of the key-value store.
    pub fn new(
        identity: Identity,
        address: String,
        configured: BTreeMap<NodeId, String>,
        tls: Option<Tls>,
    ) -> Self {
        Self::for_application(ApplicationName::STORE, identity, address, configured, tls)
    }

    /// Opens streams from the server `identity` to all `configured` servers, and announces its own `address` to them.
    /// Servers that are not configured become reachable when they connect and announce theirs.
    ///
    /// The server accepts every peer with the same `identity.cluster`, so draw that number at random for each cluster.
    pub fn for_application(
        application: ApplicationName,
        identity: Identity,
        address: String,
        configured: BTreeMap<NodeId, String>,
        tls: Option<Tls>,
    ) -> Self {
        Self::with_admission(application, identity, address, configured, tls, None)
    }

    /// Like [`for_application`](Self::for_application), but a roster can decide which peers belong to the cluster.
    pub(crate) fn with_admission(
        application: ApplicationName,
        identity: Identity,
        address: String,
        configured: BTreeMap<NodeId, String>,
        tls: Option<Tls>,
        admission: Option<Arc<Admission>>,
    ) -> Self {
        let others: Vec<NodeId> = configured.keys().copied().filter(|node| *node != identity.node).collect();
        let (leadership, terms) = watch::channel(Leadership::default());
        if let Some(admission) = &admission {
            tokio::spawn(Arc::clone(admission).record_terms(terms));
        }
        let peers = Self(Arc::new(Inner {
            leadership,
            application,
            identity,
            address,
            tls,
            admission,
            configured,
            announced: Mutex::default(),
            peers: Mutex::default(),
            channels: Mutex::default(),
        }));
        // Open the streams now, before there are messages: the others can only reach a new server that has connected.
        others.into_iter().for_each(|node| peers.open(node));
        peers
    }

    pub(super) fn application(&self) -> ApplicationName {
        self.0.application
    }

    pub(super) fn identity(&self) -> Identity {
        self.0.identity
    }

    pub(super) fn tls(&self) -> Option<&Tls> {
        self.0.tls.as_ref()
    }

    pub(super) fn admission(&self) -> Option<&Arc<Admission>> {
        self.0.admission.as_ref()
    }

    /// The address of a server for clients: the one that it has announced, or else the configured one.
    pub fn address(&self, node: NodeId) -> Option<String> {
        if node == self.0.identity.node {
            return Some(self.0.address.clone());
        }
        lock_unpoisoned(&self.0.announced).get(&node).or(self.0.configured.get(&node)).cloned()
    }

    /// The addresses of all known servers for clients, see [`address`](Self::address).
    pub(super) fn addresses(&self) -> Vec<(NodeId, String)> {
        let mut addresses = self.0.configured.clone();
        addresses.extend(lock_unpoisoned(&self.0.announced).clone());
        addresses.insert(self.0.identity.node, self.0.address.clone());
        addresses.into_iter().collect()
    }

    /// Remembers the address that a server has announced.
    pub(super) fn learn_address(&self, node: NodeId, address: String) {
        let mut announced = lock_unpoisoned(&self.0.announced);
        if (1..=ADDRESS_MAX).contains(&address.len())
            && (announced.len() < MAX_NODES || announced.contains_key(&node))
        {
            announced.insert(node, address);
        }
    }

    /// Sends state hashes to all servers with an open stream. Calls `compare` with each answer.
    pub(super) async fn compare_states(
        &self,
        hashes: &[proto::StateHash],
        compare: impl Fn(NodeId, Vec<proto::StateHash>),
    ) {
        let nodes = Vec::from_iter(lock_unpoisoned(&self.0.channels).keys().copied());
        for node in nodes {
            // A server that does not answer is compared the next time; one with an earlier version never answers.
            if let Some(theirs) = self.exchange_hashes(node, hashes).await {
                compare(node, theirs);
            }
        }
    }

    /// Whether the roster lists `node`, but the server with the listed data directory does not answer.
    pub(super) async fn is_listed_and_gone(&self, node: NodeId) -> bool {
        let is_listed = self.admission().is_some_and(|it| it.roster().borrow().members.contains_key(&node));
        // A server with another directory refuses the call.
        is_listed && self.exchange_hashes(node, &[]).await.is_none()
    }

    async fn exchange_hashes(
        &self,
        node: NodeId,
        hashes: &[proto::StateHash],
    ) -> Option<Vec<proto::StateHash>> {
        let channel = lock_unpoisoned(&self.0.channels).get(&node)?.clone();
        let hello = Some(self.0.greeting(node).hello());
        let request = proto::CompareStatesRequest { hello, hashes: hashes.to_vec() };
        let mut client = peer_client::PeerClient::new(channel);
        let reply = time::timeout(CONNECT_TIMEOUT, client.compare_states(request)).await;
        Some(reply.ok()?.ok()?.into_inner().hashes)
    }

    fn open(&self, node: NodeId) {
        lock_unpoisoned(&self.0.peers).entry(node).or_insert_with(|| PeerStreams::open(&self.0, node));
    }
}

impl Inner {
    fn greeting(&self, node: NodeId) -> Greeting {
        let ends = proto::Hello {
            application: self.application.as_str().to_owned(),
            cluster: self.identity.cluster,
            from: self.identity.node.get(),
            to: node.get(),
            address: self.address.clone(),
            roster: None,
        };
        Greeting { ends, roster: self.admission.as_ref().map(|admission| admission.roster()) }
    }
}

type Wait = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The source of a stream's `Hello`s, which identify the cluster and both ends of the connection.
struct Greeting {
    ends: proto::Hello,
    roster: Option<watch::Receiver<Roster>>,
}

impl Greeting {
    fn hello(&mut self) -> proto::Hello {
        match &mut self.roster {
            Some(roster) => with_roster(self.ends.clone(), &roster.borrow_and_update()),
            None => self.ends.clone(),
        }
    }

    /// Whether the roster has changed since the last [`hello`](Self::hello).
    fn is_outdated(&self) -> bool {
        self.roster.as_ref().is_some_and(|roster| roster.has_changed().unwrap_or(false))
    }

    /// Returns a future that completes once this server has stored the id of a term that it leads, or `None` if it
    /// already has.
    fn wait_for_id(&self, term: Term) -> Option<Wait> {
        let has_id = move |roster: &Roster| roster.lineage.as_ref().is_none_or(|it| term <= it.latest_term());
        let mut roster = self.roster.as_ref().filter(|roster| !has_id(&roster.borrow()))?.clone();
        // It fails only if the server has stopped, and then the stream ends too.
        Some(Box::pin(async move { drop(roster.wait_for(has_id).await) }))
    }
}

impl Network for Peers {
    fn send(&self, message: Message) {
        let mut peers = lock_unpoisoned(&self.0.peers);
        let streams = peers.entry(message.to).or_insert_with(|| PeerStreams::open(&self.0, message.to));
        let queue = match message.body {
            Body::InstallSnapshot(_) => &streams.snapshots,
            _ => &streams.log,
        };
        // The message is lost if the queue is full.
        let _ = queue.try_send(message);
    }

    fn note_leadership(&self, leadership: Leadership) {
        self.0.leadership.send_replace(leadership);
    }
}

impl PeerStreams {
    fn open(inner: &Arc<Inner>, node: NodeId) -> Self {
        let (log, log_queue) = mpsc::channel(QUEUE);
        let (snapshots, unread) = mpsc::channel(QUEUE);
        let (read, snapshot_queue) = mpsc::channel(QUEUE);
        tokio::spawn(read_snapshots(unread, read));
        for queue in [log_queue, snapshot_queue] {
            // A weak reference, so that the task does not keep the streams open after the last `Peers` is dropped.
            tokio::spawn(keep_stream_open(Arc::downgrade(inner), node, queue));
        }
        Self { log, snapshots }
    }
}

/// Loads the bytes of outgoing snapshot chunks. They come from a file, so this runs apart from the stream.
async fn read_snapshots(mut unread: mpsc::Receiver<Message>, read: mpsc::Sender<Message>) {
    while let Some(mut message) = unread.recv().await {
        if let Body::InstallSnapshot(chunk) = &mut message.body {
            let part = std::mem::take(&mut chunk.bytes);
            // What cannot be read is lost like any other message.
            let Ok(Some(bytes)) = spawn_blocking(move || part.read()).await else { continue };
            chunk.bytes = bytes.into();
        }
        let _ = read.try_send(message);
    }
}

/// Keeps a stream to a server open until `inner` is dropped.
async fn keep_stream_open(inner: std::sync::Weak<Inner>, node: NodeId, queue: mpsc::Receiver<Message>) {
    let queue = Arc::new(Mutex::new(queue));
    let mut pause = PAUSE_MIN;
    let mut logged_refusal = String::new();
    loop {
        let Some(strong) = inner.upgrade() else { return };
        // Prefer the configured address: the announced one may not be reachable from here.
        let address = strong
            .configured
            .get(&node)
            .cloned()
            .or_else(|| lock_unpoisoned(&strong.announced).get(&node).cloned());
        let tls = strong.tls.clone();
        let greeting = strong.greeting(node);
        drop(strong);
        if let Some(address) = address {
            let begun = time::Instant::now();
            let ended =
                run_stream(&address, tls.as_ref(), &inner, greeting, &queue, &mut logged_refusal).await;
            tracing::debug!(peer = %node, %address, reason = ended, "a stream to a peer has ended");
            if PAUSE_MAX < begun.elapsed() {
                pause = PAUSE_MIN;
            }
        }
        let jitter = Duration::from_millis(crate::randomness::random_below(1 + pause.as_millis() as u64 / 2));
        time::sleep(pause / 2 + jitter).await;
        pause = (2 * pause).min(PAUSE_MAX);
        // Drop the messages that have waited: they are outdated, and Raft repeats what still matters.
        loop {
            match lock_unpoisoned(&queue).try_recv() {
                Ok(_) => {}
                Err(mpsc::error::TryRecvError::Empty) => break,
                Err(mpsc::error::TryRecvError::Disconnected) => return,
            }
        }
    }
}

/// Opens a stream and sends the messages of the queue. Returns the reason why the stream ended.
async fn run_stream(
    address: &str,
    tls: Option<&Tls>,
    inner: &std::sync::Weak<Inner>,
    greeting: Greeting,
    queue: &Queue,
    logged_refusal: &mut String,
) -> String {
    let node = NodeId::new(greeting.ends.to);
    let endpoint = match endpoint(address, tls, Some(node)) {
        Ok(endpoint) => endpoint,
        Err(error) => return error.to_string(),
    };
    let channel = match endpoint.connect().await {
        Ok(channel) => channel,
        Err(error) => return describe(&error),
    };
    if let Some(inner) = inner.upgrade() {
        lock_unpoisoned(&inner.channels).insert(node, channel.clone());
    }
    let stream =
        OutgoingStream { greeting, has_begun: false, next: None, wait: None, queue: Arc::clone(queue) };
    match peer_client::PeerClient::new(channel).exchange(stream).await {
        Ok(_) => "closed by this server".to_owned(),
        Err(status) => {
            let reason = status.message();
            // An operator must correct the configuration. Log the reason once, not for every attempt.
            if status.code() == tonic::Code::FailedPrecondition && reason != logged_refusal {
                tracing::warn!(peer = %node, %address, %reason, "a peer refuses this server");
                reason.clone_into(logged_refusal);
            }
            reason.to_owned()
        }
    }
}

/// The messages for one peer. The queue is reused when the stream is opened again.
type Queue = Arc<Mutex<mpsc::Receiver<Message>>>;

/// The items of a stream: first a `Hello`, then the messages of the queue. If the roster changes, another `Hello` precedes the next
/// message. A follower therefore knows a new member's directory before it receives the entry that makes the member a voter.
struct OutgoingStream {
    greeting: Greeting,
    has_begun: bool,
    /// The message that waits for a repeated `Hello`.
    next: Option<Message>,
    /// Holds `next` back, because no follower may get entries of a term without its id.
    wait: Option<Wait>,
    queue: Queue,
}

impl Stream for OutgoingStream {
    type Item = proto::Item;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<proto::Item>> {
        if self.has_begun && self.next.is_none() {
            let Some(message) = ready!(lock_unpoisoned(&self.queue).poll_recv(context)) else {
                return Poll::Ready(None);
            };
            self.wait = is_of_leader(&message).then(|| self.greeting.wait_for_id(message.term)).flatten();
            self.next = Some(message);
        }
        if let Some(wait) = &mut self.wait {
            ready!(wait.as_mut().poll(context));
            self.wait = None;
        }
        self.has_begun = true;
        let is_outdated = self.greeting.is_outdated();
        let item = match self.next.take_if(|_| !is_outdated) {
            Some(message) => item::Item::Message(peer_codec::encode(message)),
            None => item::Item::Hello(self.greeting.hello()),
        };
        Poll::Ready(Some(proto::Item { item: Some(item) }))
    }
}

/// The connection settings for an address. With TLS, the server must have the certificate of `node`, or of any server
/// of the cluster if `node` is `None`.
pub(super) fn endpoint(
    address: &str,
    tls: Option<&Tls>,
    node: Option<NodeId>,
) -> Result<Endpoint, tonic::transport::Error> {
    let scheme = if tls.is_some() { "https" } else { "http" };
    let endpoint = Endpoint::from_shared(format!("{scheme}://{address}"))?
        .connect_timeout(CONNECT_TIMEOUT)
        .tcp_nodelay(true)
        .http2_keep_alive_interval(Duration::from_secs(2))
        .keep_alive_timeout(Duration::from_secs(2))
        .keep_alive_while_idle(true);
    match tls {
        Some(tls) => endpoint.tls_config(tls.connector(node)),
        None => Ok(endpoint),
    }
}

/// How the libraries' error messages end when only one side uses TLS, each with the advice for users.
const TLS_MISMATCHES: [(&str, &str); 2] = [
    ("frame with invalid size", "the server uses TLS: add --tls-ca, --tls-cert and --tls-key"),
    ("of type InvalidContentType", "the server does not use TLS: remove --tls-ca, --tls-cert and --tls-key"),
];

/// The message for an error, including its causes.
pub(super) fn describe(error: &dyn std::error::Error) -> String {
    tls_mismatch(error).map_or_else(|| chain(error), str::to_owned)
}

/// The message for users if the error means that only one side uses TLS.
pub(super) fn tls_mismatch(error: &dyn std::error::Error) -> Option<&'static str> {
    let text = chain(error);
    TLS_MISMATCHES.iter().find(|(end, _)| text.ends_with(end)).map(|(_, message)| *message)
}

/// The messages of an error and its causes, separated by colons.
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        let more = error.to_string();
        // Some errors already include the message of their cause.
        if !text.ends_with(&more) {
            text = format!("{text}: {more}");
        }
        source = error.source();
    }
    text
}

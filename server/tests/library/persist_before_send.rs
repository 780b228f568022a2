//! With a slow or failing disk, no message leaves before the writes on which it depends are durable.

use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use seaworthy_core::kv::{Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Body, Message};
use seaworthy_core::raft::{Instruction, founding_disk};
use seaworthy_core::types::{EntryId, NodeId, Term};
use seaworthy_server::driver::Network;
use seaworthy_server::driver::{Server, ServerError};
use seaworthy_server::storage::{MemoryStorage, Storage, StorageError};
use std::sync::mpsc as std_mpsc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;

const ONE: NodeId = NodeId::new(1);
const TWO: NodeId = NodeId::new(2);

/// Longer than any step takes on the slowest machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A network that passes all sent messages to the test.
struct RecordingNetwork(mpsc::UnboundedSender<Message>);

impl Network for RecordingNetwork {
    fn send(&self, message: Message) {
        let _ = self.0.send(message);
    }
}

/// A disk that waits for the test before it writes a batch.
struct SlowDisk {
    inner: MemoryStorage,
    /// Receives the number of records of each batch.
    started: mpsc::UnboundedSender<usize>,
    /// `true` writes the batch, `false` makes it fail.
    go: std_mpsc::Receiver<bool>,
}

impl Storage for SlowDisk {
    fn recover(&mut self) -> Result<DurableState, StorageError> {
        self.inner.recover()
    }

    fn persist(&mut self, batch: Vec<Record>) -> Result<(), StorageError> {
        let _ = self.started.send(batch.len());
        match self.go.recv() {
            Ok(true) => self.inner.persist(batch),
            _ => Err(StorageError::InUse("the disk".into())),
        }
    }
}

/// Server 1 of a cluster of three, with a slow disk. The test plays the other servers.
struct Fixture {
    server: Server,
    disk: MemoryStorage,
    /// The messages that the server has sent.
    sent: mpsc::UnboundedReceiver<Message>,
    started: mpsc::UnboundedReceiver<usize>,
    go: std_mpsc::Sender<bool>,
}

impl Fixture {
    fn new() -> Self {
        let members = Membership::new([1, 2, 3].map(NodeId::new));
        let disk = MemoryStorage::new(founding_disk::<Store>(members, Limits::default()));
        let (started_in, started) = mpsc::unbounded_channel();
        let (go, go_out) = std_mpsc::channel();
        let (sender, sent) = mpsc::unbounded_channel();
        let slow = SlowDisk { inner: disk.clone(), started: started_in, go: go_out };
        // The server does not start an election during the test.
        let config = Config {
            election_timeout_min: Duration::from_secs(3_000),
            election_timeout_max: Duration::from_secs(6_000),
            ..Config::new(ONE, 0)
        };
        let server = Server::start(config, slow, RecordingNetwork(sender)).expect("the state is valid");
        Self { server, disk, sent, started, go }
    }

    /// Delivers a message from server 2.
    async fn deliver(&self, term: u64, body: Body) {
        self.server.handle().deliver(Message { from: TWO, to: ONE, term: Term(term), body }).await;
    }

    async fn next_sent(&mut self) -> Message {
        timeout(TIMEOUT, self.sent.recv()).await.expect("a message is sent in time").expect("the server runs")
    }

    /// Waits until the disk gets a batch. Returns its number of records.
    async fn next_batch(&mut self) -> usize {
        timeout(TIMEOUT, self.started.recv()).await.expect("a batch starts in time").expect("the disk works")
    }

    fn disk_term(&mut self) -> Term {
        self.disk.recover().expect("memory does not fail").hard_state.term
    }
}

const REQUEST_VOTE: Body = Body::RequestVote { last: EntryId::ZERO, transfer: true };

#[tokio::test]
async fn a_vote_is_sent_only_when_it_is_durable_and_the_server_continues_meanwhile() {
    let mut fixture = Fixture::new();
    fixture.deliver(7, REQUEST_VOTE).await;
    fixture.next_batch().await;
    // While the disk writes, the server still sends messages that do not depend on the write.
    fixture.deliver(3, REQUEST_VOTE).await;
    assert_eq!(fixture.next_sent().await.body, Body::Stale);
    let status = fixture.server.handle().status().await.expect("the server answers");
    assert_eq!(status.term, Term(7));
    assert!(fixture.sent.try_recv().is_err(), "the vote is not durable, and must not be sent");
    assert_eq!(fixture.disk_term(), Term(0));
    fixture.go.send(true).expect("the disk waits");
    let vote = fixture.next_sent().await;
    assert_eq!((vote.body, vote.term), (Body::VoteReply { granted: true }, Term(7)));
    assert_eq!(fixture.disk_term(), Term(7));
    fixture.server.halt().await;
}

#[tokio::test]
async fn all_writes_during_a_sync_form_one_batch() {
    let mut fixture = Fixture::new();
    fixture.deliver(7, REQUEST_VOTE).await;
    let records_per_vote = fixture.next_batch().await;
    for term in 8..=12 {
        fixture.deliver(term, REQUEST_VOTE).await;
    }
    while fixture.server.handle().status().await.expect("the server answers").term < Term(12) {}
    fixture.go.send(true).expect("the disk waits");
    assert_eq!(fixture.next_sent().await.term, Term(7));
    assert_eq!(fixture.next_batch().await, 5 * records_per_vote, "five votes cost one sync");
    assert!(fixture.sent.try_recv().is_err());
    fixture.go.send(true).expect("the disk waits");
    for term in 8..=12 {
        assert_eq!(fixture.next_sent().await.term, Term(term));
    }
    fixture.server.halt().await;
}

#[tokio::test]
async fn a_server_whose_disk_fails_stops_and_sends_nothing_more() {
    let mut fixture = Fixture::new();
    fixture.deliver(7, REQUEST_VOTE).await;
    fixture.next_batch().await;
    fixture.go.send(false).expect("the disk waits");
    let error = timeout(TIMEOUT, fixture.server.failed()).await.expect("the server stops in time");
    assert!(matches!(error, ServerError::Storage(StorageError::InUse(_))), "{error}");
    assert!(fixture.sent.recv().await.is_none(), "the server has sent nothing, and its network is dropped");
    assert_eq!(fixture.disk_term(), Term(0));
    let handle = fixture.server.handle();
    assert!(handle.instruct(Instruction::StepDown).await.is_err());
    fixture.server.halt().await;
}

//! A key-value store on raft-rs, as a user of turmoil writes it: a task for each node and client, over UDP.

use super::{ATTEMPT_TIMEOUT, CLIENTS, ELECTION_TIMEOUT, HEARTBEAT, LATENCY, NODES, THINK_TIME};
use protobuf::Message as _;
use raft::eraftpb::{Entry, Message};
use raft::storage::MemStorage;
use raft::{Config, RawNode, StateRole};
use slog::{Discard, Logger, o};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, interval, sleep, timeout};
use turmoil::net::UdpSocket;

const PORT: u16 = 7000;
/// As in the adapter.
const TICKS_PER_HEARTBEAT: u32 = 10;

/// The first byte of a datagram.
const RAFT: u8 = 0;
const WRITE: u8 = 1;
const DONE: u8 = 2;
const NOT_LEADER: u8 = 3;

/// Runs the cluster for this simulated time, and returns the number of acknowledged writes.
pub(super) fn run(duration: Duration, seed: u64) -> u64 {
    let mut builder = turmoil::Builder::new();
    builder.rng_seed(seed).simulation_duration(2 * duration);
    let mut sim = builder.min_message_latency(LATENCY).max_message_latency(LATENCY).build();
    let nodes = Vec::from_iter((1..=NODES).map(|id| SocketAddr::new(sim.lookup(format!("n{id}")), PORT)));
    for id in 1..=NODES {
        let nodes = nodes.clone();
        sim.host(format!("n{id}"), move || serve(id, nodes.clone()));
    }
    let writes = Rc::new(Cell::new(0));
    for id in 1..=CLIENTS {
        sim.client(format!("c{id}"), client(id, nodes.clone(), duration, Rc::clone(&writes)));
    }
    sim.run().expect("no task fails");
    writes.get()
}

async fn client(
    id: u64,
    nodes: Vec<SocketAddr>,
    duration: Duration,
    writes: Rc<Cell<u64>>,
) -> turmoil::Result {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
    let end = Instant::now() + duration;
    let mut node = 0;
    let mut reply = [0];
    while Instant::now() < end {
        let request = [&[WRITE], format!("k{id} {}", writes.get()).as_bytes()].concat();
        socket.send_to(&request, nodes[node]).await?;
        if timeout(ATTEMPT_TIMEOUT, socket.recv_from(&mut reply)).await.is_ok() && reply == [DONE] {
            writes.set(writes.get() + 1);
            sleep(THINK_TIME).await;
        } else {
            node = (node + 1) % nodes.len();
        }
    }
    Ok(())
}

struct Node {
    raft: RawNode<MemStorage>,
    socket: UdpSocket,
    nodes: Vec<SocketAddr>,
    store: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The term and the client of each proposed entry, by its index.
    waiting: BTreeMap<u64, (u64, SocketAddr)>,
}

async fn serve(id: u64, nodes: Vec<SocketAddr>) -> turmoil::Result {
    let tick = HEARTBEAT / TICKS_PER_HEARTBEAT;
    let config = Config {
        id,
        heartbeat_tick: TICKS_PER_HEARTBEAT as usize,
        election_tick: (ELECTION_TIMEOUT.as_micros() / tick.as_micros()) as usize,
        max_size_per_msg: 32 << 10,
        pre_vote: true,
        check_quorum: true,
        ..Config::default()
    };
    let storage = MemStorage::new_with_conf_state((1..=NODES, []));
    let mut node = Node {
        raft: RawNode::new(&config, storage, &Logger::root(Discard, o!()))?,
        socket: UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?,
        nodes,
        store: BTreeMap::new(),
        waiting: BTreeMap::new(),
    };
    let mut ticks = interval(tick);
    let mut buffer = vec![0; 64 << 10];
    loop {
        tokio::select! {
            received = node.socket.recv_from(&mut buffer) => {
                let (length, from) = received?;
                node.receive(&buffer[..length], from).await?;
            }
            _ = ticks.tick() => {
                node.raft.tick();
            }
        }
        node.handle_ready().await?;
    }
}

impl Node {
    async fn receive(&mut self, datagram: &[u8], from: SocketAddr) -> turmoil::Result {
        match datagram {
            [RAFT, message @ ..] => self.raft.step(Message::parse_from_bytes(message)?)?,
            [WRITE, write @ ..] if self.raft.raft.state == StateRole::Leader => {
                self.raft.propose(Vec::new(), write.to_vec())?;
                self.waiting.insert(self.raft.raft.raft_log.last_index(), (self.raft.raft.term, from));
            }
            _ => _ = self.socket.send_to(&[NOT_LEADER], from).await?,
        }
        Ok(())
    }

    async fn handle_ready(&mut self) -> turmoil::Result {
        while self.raft.has_ready() {
            let mut ready = self.raft.ready();
            self.send(ready.take_messages()).await?;
            self.apply(ready.take_committed_entries()).await?;
            self.raft.store().wl().append(ready.entries())?;
            if let Some(state) = ready.hs() {
                self.raft.store().wl().set_hardstate(state.clone());
            }
            self.send(ready.take_persisted_messages()).await?;
            let mut rest = self.raft.advance(ready);
            self.send(rest.take_messages()).await?;
            self.apply(rest.take_committed_entries()).await?;
            self.raft.advance_apply();
        }
        Ok(())
    }

    async fn send(&self, messages: Vec<Message>) -> turmoil::Result {
        for message in messages {
            let mut datagram = vec![RAFT];
            message.write_to_vec(&mut datagram)?;
            self.socket.send_to(&datagram, self.nodes[message.to as usize - 1]).await?;
        }
        Ok(())
    }

    async fn apply(&mut self, entries: Vec<Entry>) -> turmoil::Result {
        for entry in entries {
            if let Some(space) = entry.data.iter().position(|byte| *byte == b' ') {
                self.store.insert(entry.data[..space].to_vec(), entry.data[space + 1..].to_vec());
            }
            if let Some((term, client)) = self.waiting.remove(&entry.index) {
                self.socket.send_to(&[if term == entry.term { DONE } else { NOT_LEADER }], client).await?;
            }
        }
        Ok(())
    }
}

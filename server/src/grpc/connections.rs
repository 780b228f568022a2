//! Tracks a server's open connections. It limits their number for each kind of caller, and closes idle ones.
//!
//! Every connection starts as a client's. It becomes an operator's or a peer's with the first call that only they may
//! make. When a kind exceeds its limit, its least recently used connection is closed. Silent connections therefore
//! never keep others out, and clients never displace operators or peers.

use crate::unpoisoned_lock::lock_unpoisoned;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// The limits for connections.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// The maximum number of connections of each [`Kind`].
    pub(super) connections: [usize; 3],
    /// How long a connection may be without a request.
    pub(super) idle_time: Duration,
}

impl Limits {
    pub(super) const DEFAULT: Self =
        Self { connections: [1_024, 64, 512], idle_time: Duration::from_secs(300) };
}

/// The kinds of callers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Kind {
    Client = 0,
    Operator = 1,
    Peer = 2,
}

/// All connections of a server.
#[derive(Debug)]
pub(super) struct Connections {
    limits: Limits,
    start: Instant,
    open: Mutex<Open>,
}

#[derive(Debug, Default)]
struct Open {
    /// The number of connections so far, from which the next one gets its id.
    accepted: u64,
    connections: BTreeMap<u64, (Weak<State>, oneshot::Sender<()>)>,
}

/// A handle to an open connection. The connection counts as closed when the last handle is dropped.
#[derive(Clone, Debug)]
pub(super) struct Connection(Arc<State>);

#[derive(Debug)]
struct State {
    all: Arc<Connections>,
    id: u64,
    kind: AtomicU8,
    /// The number of requests in progress.
    requests: AtomicU64,
    /// When a request last began or ended, in milliseconds since the server started.
    last_use: AtomicU64,
}

/// A request in progress on a connection.
#[derive(Debug)]
pub(super) struct RequestInProgress(Connection);

impl Connections {
    pub(super) fn new(limits: Limits) -> Arc<Self> {
        Arc::new(Self { limits, start: Instant::now(), open: Mutex::default() })
    }

    /// Registers a connection. It must be closed when the receiver completes.
    pub(super) fn open(self: &Arc<Self>) -> (Connection, oneshot::Receiver<()>) {
        let (close, closed) = oneshot::channel();
        let mut open = lock_unpoisoned(&self.open);
        open.accepted += 1;
        let state = Arc::new(State {
            all: Arc::clone(self),
            id: open.accepted,
            kind: AtomicU8::new(Kind::Client as u8),
            requests: AtomicU64::new(0),
            last_use: AtomicU64::new(self.now()),
        });
        let id = open.accepted;
        open.connections.insert(id, (Arc::downgrade(&state), close));
        drop(open);
        self.enforce_limit(Kind::Client);
        (Connection(state), closed)
    }

    /// Closes the connections that have been idle for too long.
    pub(super) fn close_idle(&self) {
        let idle_time = self.limits.idle_time.as_millis() as u64;
        let now = self.now();
        let expired = |state: &State| {
            state.requests.load(Ordering::Relaxed) == 0
                && idle_time <= now.saturating_sub(state.last_use.load(Ordering::Relaxed))
        };
        self.states().iter().filter(|state| expired(state)).for_each(|state| self.close(state.id));
    }

    /// Closes the least recently used client connection.
    pub(super) fn close_oldest(&self) {
        self.limit(Kind::Client, 0);
    }

    fn enforce_limit(&self, kind: Kind) {
        self.limit(kind, self.limits.connections[kind as usize]);
    }

    /// Closes the connection that was used least recently if there are more than `most` of this kind.
    fn limit(&self, kind: Kind, most: usize) {
        let mut states = self.states();
        states.retain(|state| state.kind.load(Ordering::Relaxed) == kind as u8);
        if most < states.len() {
            let oldest = states.iter().min_by_key(|state| {
                let busy = state.requests.load(Ordering::Relaxed) != 0;
                (busy, state.last_use.load(Ordering::Relaxed), state.id)
            });
            oldest.into_iter().for_each(|state| self.close(state.id));
        }
    }

    fn states(&self) -> Vec<Arc<State>> {
        lock_unpoisoned(&self.open).connections.values().filter_map(|(state, _)| state.upgrade()).collect()
    }

    fn close(&self, id: u64) {
        lock_unpoisoned(&self.open).connections.remove(&id);
    }

    fn now(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }
}

impl Connection {
    /// Begins a request. It ends when the returned value is dropped.
    pub(super) fn begin_request(&self) -> RequestInProgress {
        self.0.requests.fetch_add(1, Ordering::Relaxed);
        self.0.last_use.store(self.0.all.now(), Ordering::Relaxed);
        RequestInProgress(self.clone())
    }

    /// Counts the connection as one of this kind from now on.
    pub(super) fn set_kind(&self, kind: Kind) {
        if self.0.kind.swap(kind as u8, Ordering::Relaxed) != kind as u8 {
            self.0.all.enforce_limit(kind);
        }
    }

    /// Closes the connection, with all its requests.
    pub(super) fn close(&self) {
        self.0.all.close(self.0.id);
    }
}

impl Drop for RequestInProgress {
    fn drop(&mut self) {
        let state = &self.0.0;
        state.last_use.store(state.all.now(), Ordering::Relaxed);
        state.requests.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Drop for State {
    fn drop(&mut self) {
        self.all.close(self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn connections(idle_time: Duration) -> Arc<Connections> {
        Connections::new(Limits { connections: [3, 1, 1], idle_time })
    }

    fn is_closed(closed: &mut oneshot::Receiver<()>) -> bool {
        closed.try_recv() == Err(oneshot::error::TryRecvError::Closed)
    }

    #[test]
    fn the_connection_without_a_request_for_the_longest_time_makes_room() {
        let connections = connections(Duration::from_secs(60));
        let mut open: Vec<_> = (0..3).map(|_| connections.open()).collect();
        let _request = open[0].0.begin_request();
        open.push(connections.open());
        let closed: Vec<bool> = open.iter_mut().map(|(_, closed)| is_closed(closed)).collect();
        assert_eq!(
            closed,
            [false, true, false, false],
            "the first is busy, the second is the oldest idle one"
        );
    }

    #[test]
    fn clients_do_not_displace_peers_and_operators() {
        let connections = connections(Duration::from_secs(60));
        let (peer, mut peer_closed) = connections.open();
        peer.set_kind(Kind::Peer);
        let (operator, mut operator_closed) = connections.open();
        operator.set_kind(Kind::Operator);
        let mut clients: Vec<_> = (0..50).map(|_| connections.open()).collect();
        assert_eq!(
            clients.iter_mut().filter_map(|(_, closed)| (!is_closed(closed)).then_some(())).count(),
            3
        );
        assert!(!is_closed(&mut peer_closed) && !is_closed(&mut operator_closed));
        clients[49].0.set_kind(Kind::Peer);
        assert!(is_closed(&mut peer_closed), "there is room for one peer");
    }

    #[test]
    fn only_idle_connections_expire() {
        let connections = connections(Duration::ZERO);
        let (idle, mut idle_closed) = connections.open();
        let (busy, mut busy_closed) = connections.open();
        let request = busy.begin_request();
        connections.close_idle();
        assert!(is_closed(&mut idle_closed) && !is_closed(&mut busy_closed));
        drop((request, idle));
        connections.close_idle();
        assert!(is_closed(&mut busy_closed));
    }
}

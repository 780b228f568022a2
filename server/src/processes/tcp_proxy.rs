//! TCP proxies that can block and delay the traffic between two processes: one per pair of servers and direction.
//!
//! A server sends its messages over connections that it has opened itself. So each proxy carries the messages from one
//! server to one other, and blocking it is a one-way partition. Blocked connections stay open, as in a network that
//! drops packets, and their data arrives all at once when the proxy is unblocked.

use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time;

/// How a link treats data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkState {
    /// Delivers it at once.
    Healthy,
    /// Delivers it after this delay.
    Slow(Duration),
    /// A proxy holds it until the state changes; a kernel network drops it.
    Cut,
}

/// A proxy to one server. It ends when this value is dropped.
#[derive(Debug)]
pub(crate) struct TcpProxy {
    address: String,
    state: watch::Sender<LinkState>,
}

impl TcpProxy {
    /// Starts a proxy to `target` in the state [`LinkState::Healthy`].
    pub(crate) async fn start(target: String) -> io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?.to_string();
        let (state, changes) = watch::channel(LinkState::Healthy);
        tokio::spawn(connect(listener, target, changes));
        Ok(Self { address, state })
    }

    /// The address at which the proxy listens.
    pub(crate) fn address(&self) -> &str {
        &self.address
    }

    pub(crate) fn set(&self, state: LinkState) {
        self.state.send_replace(state);
    }
}

/// Accepts connections and forwards them, until the proxy is dropped.
async fn connect(listener: TcpListener, target: String, mut changes: watch::Receiver<LinkState>) {
    loop {
        let caller = tokio::select! {
            accepted = listener.accept() => accepted,
            () = dropped(&mut changes) => return,
        };
        let Ok((caller, _)) = caller else { continue };
        // If the target refuses the connection, close the caller's connection too.
        let Ok(callee) = TcpStream::connect(&target).await else { continue };
        // Without this, the proxy would delay small messages in its healthy state.
        if caller.set_nodelay(true).and_then(|()| callee.set_nodelay(true)).is_err() {
            continue;
        }
        let (from_caller, to_caller) = caller.into_split();
        let (from_callee, to_callee) = callee.into_split();
        tokio::spawn(forward(from_caller, to_callee, changes.clone()));
        tokio::spawn(forward(from_callee, to_caller, changes.clone()));
    }
}

/// Forwards one direction of a connection, until one side closes it or the proxy is dropped.
async fn forward(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut changes: watch::Receiver<LinkState>) {
    let mut buffer = vec![0; 64 << 10];
    loop {
        let read = tokio::select! {
            read = from.read(&mut buffer) => read,
            () = dropped(&mut changes) => return,
        };
        let Ok(length @ 1..) = read else { return };
        let state = *changes.borrow();
        if let LinkState::Slow(delay) = state {
            time::sleep(delay).await;
        }
        if changes.wait_for(|state| *state != LinkState::Cut).await.is_err() {
            return;
        }
        if to.write_all(&buffer[..length]).await.is_err() {
            return;
        }
    }
}

/// Waits until the proxy is dropped.
async fn dropped(changes: &mut watch::Receiver<LinkState>) {
    while changes.changed().await.is_ok() {}
}

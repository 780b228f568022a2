//! Connects the servers in one process through direct function calls.

use crate::driver::{Network, ServerHandle};
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::message::Message;
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

/// Delivers messages between its connected servers. Clones share the same network.
#[derive(Clone, Debug, Default)]
pub struct InProcessNetwork(Arc<Mutex<BTreeMap<NodeId, ServerHandle>>>);

impl InProcessNetwork {
    /// A network without servers.
    pub fn new() -> Self {
        Self::default()
    }

    /// The [`Network`] of a server. Pass it to [`Server::start`](crate::driver::Server::start), and then connect the
    /// server's handle.
    pub fn sender(&self) -> InProcessSender {
        InProcessSender(self.clone())
    }

    /// Connects a server: from now on it receives messages.
    pub fn connect(&self, handle: ServerHandle) {
        self.connected().insert(handle.id(), handle);
    }

    /// Disconnects a server: from now on messages to it are lost.
    pub fn disconnect(&self, node: NodeId) {
        self.connected().remove(&node);
    }

    /// The handles of all connected servers.
    pub fn handles(&self) -> Vec<ServerHandle> {
        self.connected().values().cloned().collect()
    }

    /// The handle of a connected server; `None` if it is not connected.
    pub fn handle(&self, node: NodeId) -> Option<ServerHandle> {
        self.connected().get(&node).cloned()
    }

    fn connected(&self) -> MutexGuard<'_, BTreeMap<NodeId, ServerHandle>> {
        lock_unpoisoned(&self.0)
    }
}

/// Sends messages through an [`InProcessNetwork`].
#[derive(Clone, Debug)]
pub struct InProcessSender(InProcessNetwork);

impl Network for InProcessSender {
    fn send(&self, message: Message) {
        if let Some(handle) = self.0.handle(message.to) {
            // A message is lost if the queue of its receiver is full.
            let _ = handle.try_deliver(message);
        }
    }
}

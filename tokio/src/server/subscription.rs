//! Runs the subscription of a client in the background, and answers the commands `Subscribe` and `Receive`.

use super::{Error, Host, Node, Server, with_causes};
use seaworthy_sim::workloads::{Command, Entries, Entry, Start};
use std::cell::{Cell, RefCell};
use std::fmt;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::{AbortHandle, spawn_local};
use tokio::time::timeout;

/// How many entries may be waiting for the simulator, which thereby controls the subscriber's speed.
const WAITING_ENTRIES_MAX: usize = 16;

/// A client's request for the entries of a log.
#[derive(Debug)]
pub struct Subscription {
    node: Node,
    from: u64,
    /// What the next answer says.
    unreported: RefCell<Entries>,
    changed: Notify,
}

impl Subscription {
    /// The node to ask.
    pub fn node(&self) -> Node {
        self.node
    }

    /// The lowest position to deliver.
    pub fn from(&self) -> u64 {
        self.from
    }

    /// Hands an entry over. A tombstone has no value. It waits while the client is slow.
    pub async fn deliver(&self, position: u64, value: Option<String>) {
        self.wait_until(|unreported| unreported.entries.len() < WAITING_ENTRIES_MAX).await;
        self.change(|unreported| unreported.entries.push(Entry::new(position, value)));
    }

    async fn wait_until(&self, holds: impl Fn(&Entries) -> bool) {
        while !holds(&self.unreported.borrow()) {
            self.changed.notified().await;
        }
    }

    fn change<T>(&self, apply: impl FnOnce(&mut Entries) -> T) -> T {
        self.changed.notify_waiters();
        apply(&mut self.unreported.borrow_mut())
    }
}

/// The error with which [`Server::subscribe`] says that the server has dropped all entries below this position.
pub fn trimmed_at(position: u64) -> Error {
    Box::new(Trimmed(position))
}

#[derive(Debug)]
struct Trimmed(u64);

impl fmt::Display for Trimmed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the log is trimmed at {}", self.0)
    }
}

impl std::error::Error for Trimmed {}

/// The one subscription of a client.
#[derive(Default)]
pub(super) struct Subscriber {
    current: RefCell<Option<(Rc<Subscription>, AbortHandle)>>,
    /// How many commands have come. Only the latest one may have entries.
    commands: Cell<u64>,
}

impl Subscriber {
    /// Returns the future answer, or `None` if the command is not about a subscription.
    pub(super) fn carry_out<S: Server>(
        self: &Rc<Self>,
        server: &Rc<S>,
        host: &Host,
        node: Node,
        command: &Command,
    ) -> Option<impl Future<Output = Entries> + use<S>> {
        let (Command::Subscribe { wait_ms, .. } | Command::Receive { wait_ms }) = *command else {
            return None;
        };
        self.commands.set(self.commands.get() + 1);
        if let Some((subscription, _)) = &*self.current.borrow() {
            subscription.changed.notify_waiters();
        }
        if let Command::Subscribe { from: Start::Position(from), .. } = *command {
            let (unreported, changed) = Default::default();
            let subscription = Rc::new(Subscription { node, from, unreported, changed });
            let task = spawn_local(follow(Rc::clone(server), host.clone(), Rc::clone(&subscription)));
            if let Some((_, earlier)) = self.current.replace(Some((subscription, task.abort_handle()))) {
                earlier.abort();
            }
        }
        Some(Rc::clone(self).receive(self.commands.get(), Duration::from_millis(wait_ms.into())))
    }

    async fn receive(self: Rc<Self>, command: u64, wait: Duration) -> Entries {
        let is_latest = || self.commands.get() == command;
        let is_last = |part: &Entries| part.has_ended || part.trimmed.is_some();
        let current = self.current.borrow().as_ref().map(|(subscription, _)| Rc::clone(subscription));
        if let Some(subscription) = &current {
            let news =
                subscription.wait_until(|part| !is_latest() || !part.entries.is_empty() || is_last(part));
            _ = timeout(wait, news).await;
        }
        let Some(subscription) = current.filter(|_| is_latest()) else {
            let mut ended = Entries::default();
            ended.has_ended = true;
            return ended;
        };
        let part = subscription.change(std::mem::take);
        if is_last(&part) {
            self.current.take();
        }
        part
    }
}

async fn follow<S: Server>(server: Rc<S>, host: Host, subscription: Rc<Subscription>) {
    let error = server.subscribe(&host, &subscription).await.err();
    if let Some(error) = &error {
        host.note(format_args!(
            "its subscription at {} has ended: {}",
            subscription.node,
            with_causes(error)
        ));
    }
    subscription.change(|unreported| {
        unreported.trimmed = error.and_then(|error| error.downcast_ref().map(|Trimmed(position)| *position));
        unreported.has_ended = unreported.trimmed.is_none();
    });
}

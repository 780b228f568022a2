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

/// The most entries that may wait for the simulator to take them. This limit lets the simulator slow a subscriber down.
const WAITING_ENTRIES_MAX: usize = 16;

/// A client's request for the entries of a log.
#[derive(Debug)]
pub struct Subscription {
    node: Node,
    from: u64,
    /// The entries and status to report in the next answer.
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

    /// Hands an entry to the client, and waits first if the client is too far behind. For a tombstone, `value` is `None`.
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

/// Manages a client's subscription. A client has at most one at a time.
#[derive(Default)]
pub(super) struct Subscriber {
    current: RefCell<Option<(Rc<Subscription>, AbortHandle)>>,
    /// The number of commands so far. Only the latest command may be answered with entries.
    commands: Cell<u64>,
}

impl Subscriber {
    /// Starts a command, and returns a future for its answer. Returns `None` if the command isn't about a subscription.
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
        // Wake an earlier command that is still waiting, so that it notices that it is no longer the latest.
        if let Some((subscription, _)) = &*self.current.borrow() {
            subscription.changed.notify_waiters();
        }
        if let Command::Subscribe { from: Start::Position(from), .. } = *command {
            let subscription = Rc::new(Subscription {
                node,
                from,
                unreported: RefCell::default(),
                changed: Notify::default(),
            });
            let task = spawn_local(follow(Rc::clone(server), host.clone(), Rc::clone(&subscription)));
            if let Some((_, earlier)) = self.current.replace(Some((subscription, task.abort_handle()))) {
                earlier.abort();
            }
        }
        Some(Rc::clone(self).receive(self.commands.get(), Duration::from_millis(wait_ms.into())))
    }

    /// Waits up to `wait` for news, and returns the answer to the command with the number `command`.
    async fn receive(self: Rc<Self>, command: u64, wait: Duration) -> Entries {
        let is_latest = || self.commands.get() == command;
        let ends_subscription = |batch: &Entries| batch.has_ended || batch.trimmed.is_some();
        let current = self.current.borrow().as_ref().map(|(subscription, _)| Rc::clone(subscription));
        if let Some(subscription) = &current {
            let news = subscription
                .wait_until(|batch| !is_latest() || !batch.entries.is_empty() || ends_subscription(batch));
            _ = timeout(wait, news).await;
        }
        let subscription = match current {
            Some(subscription) if is_latest() => subscription,
            _ => {
                let mut ended = Entries::default();
                ended.has_ended = true;
                return ended;
            }
        };
        let batch = subscription.change(std::mem::take);
        if ends_subscription(&batch) {
            self.current.take();
        }
        batch
    }
}

/// The task that runs [`Server::subscribe`], and records how it ended.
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

//! The sockets and files for one start of a host. The kernel handles reads and loopback traffic itself, and passes
//! everything else to the simulator.
//!
//! As with non-blocking system calls, an operation that would block fails with `EAGAIN`.

pub(crate) mod addresses;
pub(crate) mod streams;
mod listeners;
mod time_wait;
mod datagrams;
pub(crate) mod disk;
mod names;
mod content;
mod calls;

use calls::Calls;
use datagrams::Mailbox;
use disk::Disk;
use listeners::Listener;
use seaworthy_sim::host::{HostEvent, HostId, HostStart};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, TryLockError};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;
use std::{fmt, io};
use streams::Stream;

thread_local! {
    static CURRENT: RefCell<Option<SharedKernel>> = const { RefCell::new(None) };
}

pub(crate) struct Kernel {
    pub(crate) id: HostId,
    pub(crate) nodes: Vec<HostId>,
    pub(crate) calls: Calls,
    /// The monotonic clock.
    pub(crate) now: Duration,
    faults: Faults,
    /// The tasks that are waiting for each event.
    waiting: BTreeMap<Event, Vec<Waker>>,
    /// The tasks whose events have happened since tokio last polled for I/O.
    woken: Vec<Waker>,
    /// The last number given to a socket or a sync. It is odd, because the simulator uses even numbers for accepted streams.
    last_number: u64,
    last_port: u16,
    streams: BTreeMap<u64, Stream>,
    listeners: BTreeMap<u64, Listener>,
    mailboxes: BTreeMap<u64, Mailbox>,
    /// The time at which each local address leaves the state TIME_WAIT.
    time_waits: BTreeMap<SocketAddr, Duration>,
    disk: Disk,
}

/// Which of the host faults that affect the kernel are enabled in this scenario.
struct Faults {
    short_write: bool,
    time_wait: bool,
    refused_datagram: bool,
}

/// Something that a task can wait for. Each variant holds the number of a socket or a sync.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Event {
    Readable(u64),
    Writable(u64),
    Synced(u64),
}

/// A shared handle to a kernel. Only one thread uses it, but it needs a mutex because tokio's sockets and files are
/// `Send` and `Sync`.
#[derive(Clone)]
pub(crate) struct SharedKernel(Arc<Mutex<Kernel>>);

impl SharedKernel {
    /// Creates the kernel for a start of a host. You must [mount](Kernel::mount) its disk next.
    pub(crate) fn new(start: &HostStart, nodes: Vec<HostId>, now: Duration) -> Self {
        let is_on = |fault| start.faults.contains(&fault);
        let mut kernel = Kernel {
            id: start.id,
            nodes,
            calls: Calls::new(start),
            now,
            faults: Faults {
                short_write: is_on("short_write"),
                time_wait: is_on("time_wait"),
                refused_datagram: is_on("refused_datagram"),
            },
            waiting: BTreeMap::new(),
            woken: Vec::new(),
            last_number: 1,
            last_port: 0,
            streams: BTreeMap::new(),
            listeners: BTreeMap::new(),
            mailboxes: BTreeMap::new(),
            time_waits: BTreeMap::new(),
            disk: Disk::default(),
        };
        kernel.inherit_ports(&start.lingering);
        Self(Arc::new(Mutex::new(kernel)))
    }

    /// The kernel of the host whose code is currently running.
    pub(crate) fn current() -> io::Result<Self> {
        CURRENT.with_borrow(Clone::clone).ok_or_else(|| {
            io::Error::other("the sockets and files of seaworthy_tokio work only in a simulated host")
        })
    }

    /// Makes this the [current](Self::current) kernel while `work` runs.
    pub(crate) fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
        struct Leave;
        impl Drop for Leave {
            fn drop(&mut self) {
                CURRENT.set(None);
            }
        }
        CURRENT.set(Some(self.clone()));
        let _leave = Leave;
        work()
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Kernel> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the kernel, or returns `None` if it is in the middle of an operation.
    pub(crate) fn lock_if_free(&self) -> Option<MutexGuard<'_, Kernel>> {
        match self.0.try_lock() {
            Ok(kernel) => Some(kernel),
            Err(TryLockError::Poisoned(error)) => Some(error.into_inner()),
            Err(TryLockError::WouldBlock) => None,
        }
    }

    /// Tries an operation. If it would block, registers the task to be woken by `event`.
    pub(crate) fn poll<T>(
        &self,
        context: &mut Context<'_>,
        event: Event,
        operation: impl FnOnce(&mut Kernel) -> io::Result<T>,
    ) -> Poll<io::Result<T>> {
        // As with tokio's sockets, a task that never has to wait still lets the others run.
        let budget = ready!(tokio::task::coop::poll_proceed(context));
        let mut kernel = self.lock();
        match operation(&mut kernel) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let wakers = kernel.waiting.entry(event).or_default();
                if !wakers.iter().any(|waker| waker.will_wake(context.waker())) {
                    wakers.push(context.waker().clone());
                }
                Poll::Pending
            }
            result => {
                budget.made_progress();
                Poll::Ready(result)
            }
        }
    }

    /// Retries an operation after each `event`, until it no longer blocks.
    pub(crate) async fn wait<T>(
        &self,
        event: Event,
        mut operation: impl FnMut(&mut Kernel) -> io::Result<T>,
    ) -> io::Result<T> {
        std::future::poll_fn(|context| self.poll(context, event, &mut operation)).await
    }

    /// Wakes the tasks whose events have happened, and returns whether there were any.
    pub(crate) fn wake_tasks(&self) -> bool {
        let woken = std::mem::take(&mut self.lock().woken);
        let woke_any = !woken.is_empty();
        woken.into_iter().for_each(Waker::wake);
        woke_any
    }
}

impl fmt::Debug for SharedKernel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.lock().id)
    }
}

impl Kernel {
    pub(crate) fn mount(&mut self, start: &HostStart) {
        self.disk = Disk::new(start);
        if start.is_blank {
            self.install_directories();
        }
    }

    /// Handles an event of a socket or of the disk.
    pub(crate) fn handle(&mut self, event: HostEvent) {
        match event {
            HostEvent::Accepted { stream, port, from, from_port } => {
                self.on_accepted(stream, port, addresses::address(from, from_port));
            }
            HostEvent::Connected { stream } => self.on_connected(stream),
            HostEvent::Received { stream, data } => self.on_received(stream, data),
            HostEvent::Ended { stream } => self.on_ended(stream),
            HostEvent::Failed { stream, error } => self.on_failed(stream, error),
            HostEvent::Writable { stream, bytes } => self.on_writable(stream, bytes as usize),
            HostEvent::Datagram { port, from, from_port, data } => {
                self.on_datagram(port, from, from_port, data)
            }
            HostEvent::DatagramRefused { port, to, to_port } => {
                self.on_refused(addresses::address(self.id, port), addresses::address(to, to_port));
            }
            HostEvent::Synced { id, failed } => self.on_synced(id, failed),
            HostEvent::Disk { is_full } => self.disk.is_full = is_full,
            _ => {}
        }
    }

    fn new_number(&mut self) -> u64 {
        self.last_number += 2;
        self.last_number
    }

    /// Queues the tasks that wait for `event`, for [`SharedKernel::wake_tasks`] to wake.
    fn signal(&mut self, event: Event) {
        if let Some(wakers) = self.waiting.get_mut(&event) {
            self.woken.append(wakers);
        }
    }

    fn forget_waiting_tasks(&mut self, socket: u64) {
        self.waiting.remove(&Event::Readable(socket));
        self.waiting.remove(&Event::Writable(socket));
    }
}

/// The result of a system call that fails with this `errno`.
pub(crate) fn fail<T>(code: i32) -> io::Result<T> {
    Err(io::Error::from_raw_os_error(code))
}

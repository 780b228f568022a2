//! Defines an open file description, which several descriptors and processes can share, and the [`Endpoint`] trait for
//! open files that aren't regular files.

use super::buffers::Buffers;
use super::files::changes::new_inode;
use super::files::inode::{Body, Inode, Location, Name};
use super::files::locks::{Owner, WHOLE_FILE};
use super::files::watches::notify;
use super::wait_queue::{Events, READABLE, WRITABLE, WaitQueue};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result, Wait};
use crate::process::Pid;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::os::fd::OwnedFd;
use std::rc::Rc;

pub(super) struct Description {
    pub(super) id: u64,
    pub(super) inode: Rc<Inode>,
    /// `None` for a regular file or a directory, and with `O_PATH`.
    pub(super) endpoint: Option<Rc<dyn Endpoint>>,
    /// The flags that `F_GETFL` returns.
    pub(super) flags: Cell<i32>,
    pub(super) offset: Cell<u64>,
    pub(super) view: RefCell<View>,
    /// The process set with `F_SETOWN`.
    pub(super) signal_receiver: Cell<Pid>,
}

/// What a description caches between reads.
pub(super) enum View {
    Nothing,
    /// Keeps the real file of an input open.
    Real(#[expect(dead_code, reason = "it is only dropped")] Rc<OwnedFd>),
    Text(Vec<u8>),
    Listing(Vec<ListedName>),
}

pub(super) struct ListedName {
    pub(super) name: Name,
    pub(super) number: u64,
    pub(super) kind: u32,
}

/// An open file that can't seek, such as a pipe, socket, device or timer.
///
/// `read` and `write` never wait. They advance the buffers, or fail with `EAGAIN`.
pub(super) trait Endpoint: Any {
    fn read(&self, _: &mut Kernel, _: &mut Buffers) -> Result<()> {
        Err(Errno::INVAL.into())
    }

    fn write(&self, _: &mut Kernel, _: &mut Buffers) -> Result<()> {
        Err(Errno::INVAL.into())
    }

    fn readiness(&self, _: &mut Kernel) -> Events {
        READABLE | WRITABLE
    }

    /// The queue that is woken when readiness changes. It is `None` if the endpoint is always ready, and epoll then
    /// refuses it.
    fn queue(&self) -> Option<&WaitQueue> {
        None
    }

    /// Whether the endpoint can become ready without waking its queue. If so, it wakes the queue when `readiness`
    /// notices the change.
    fn changes_silently(&self) -> bool {
        false
    }

    /// Makes `wait` end on any event that may change the endpoint's readiness.
    fn add_causes(&self, _: &Kernel, wait: &mut Wait) {
        wait.channels.extend(self.queue().map(|queue| queue.channel));
    }

    /// Whether something [withheld](super::withheld) may change its readiness.
    fn has_withheld(&self, _: &Kernel) -> bool {
        false
    }

    /// The answer to `FIONREAD`.
    fn unread_bytes(&self) -> Result<usize> {
        Err(Errno::NOTTY.into())
    }

    /// Called when the endpoint's last descriptor is closed.
    fn close(&self, _: &mut Kernel) {}
}

/// Makes a wait end at `time` at the latest.
pub(super) fn limit_wait(wait: &mut Wait, time: Option<u64>) {
    wait.deadline = wait.deadline.into_iter().chain(time).min();
}

/// Converts the timeout of `poll` or `epoll_wait`. A negative one means that there is none.
pub(super) fn timeout_in_nanoseconds(milliseconds: i32) -> Option<u64> {
    u64::try_from(milliseconds).ok().map(|timeout| timeout * 1_000_000)
}

impl Description {
    pub(super) fn new(
        kernel: &mut Kernel,
        inode: Rc<Inode>,
        endpoint: Option<Rc<dyn Endpoint>>,
        flags: i32,
    ) -> Rc<Self> {
        kernel.io.last_description += 1;
        Rc::new(Self {
            id: kernel.io.last_description,
            inode,
            endpoint,
            flags: Cell::new(flags),
            offset: Cell::new(0),
            view: RefCell::new(View::Nothing),
            signal_receiver: Cell::new(0),
        })
    }

    /// Opens an endpoint that has no file type, such as an epoll instance. Among `flags`, only `O_NONBLOCK` is used.
    pub(super) fn anonymous(
        kernel: &mut Kernel,
        name: &str,
        endpoint: impl Endpoint,
        flags: i32,
    ) -> Rc<Self> {
        let inode = nameless_inode(kernel, 0o600, Body::Other, |_| format!("anon_inode:{name}"));
        Self::new(kernel, inode, Some(Rc::new(endpoint)), libc::O_RDWR | flags & libc::O_NONBLOCK)
    }

    pub(super) fn has_flag(&self, flag: i32) -> bool {
        self.flags.get() & flag == flag
    }

    pub(super) fn is_readable(&self) -> bool {
        matches!(self.flags.get() & (libc::O_ACCMODE | libc::O_PATH), libc::O_RDONLY | libc::O_RDWR)
    }

    pub(super) fn is_writable(&self) -> bool {
        matches!(self.flags.get() & (libc::O_ACCMODE | libc::O_PATH), libc::O_WRONLY | libc::O_RDWR)
    }

    pub(super) fn endpoint_as<T: Endpoint>(&self) -> Option<Rc<T>> {
        (self.endpoint.clone()? as Rc<dyn Any>).downcast().ok()
    }

    pub(super) fn readiness(&self, kernel: &mut Kernel) -> Events {
        self.endpoint.as_ref().map_or(READABLE | WRITABLE, |endpoint| endpoint.readiness(kernel))
    }

    pub(super) fn add_causes(&self, kernel: &Kernel, wait: &mut Wait) {
        if let Some(endpoint) = &self.endpoint {
            endpoint.add_causes(kernel, wait);
        }
    }

    pub(super) fn has_withheld(&self, kernel: &Kernel) -> bool {
        !kernel.io.withheld.streams.is_empty()
            && self.endpoint.as_ref().is_some_and(|endpoint| endpoint.has_withheld(kernel))
    }

    /// Drops one reference, and closes the file if it was the last. Anything that keeps a description beyond a call
    /// must release it this way, or the file is never closed.
    pub(super) fn release(self: Rc<Self>, kernel: &mut Kernel) {
        let Some(description) = Rc::into_inner(self) else { return };
        unlock_unless_mapped(kernel, description.id, &description.inode);
        let event = if description.is_writable() { libc::IN_CLOSE_WRITE } else { libc::IN_CLOSE_NOWRITE };
        notify(kernel, &description.inode, event);
        if let Some(endpoint) = &description.endpoint {
            endpoint.close(kernel);
        }
    }
}

/// Releases the locks of closed descriptions whose last mapping is gone.
pub(crate) fn unlock_unmapped(kernel: &mut Kernel) {
    for (description, inode) in std::mem::take(&mut kernel.io.locks.closed) {
        unlock_unless_mapped(kernel, description, &inode);
    }
}

/// Releases the locks of a closed description. A mapping keeps them, so then [`unlock_unmapped`] tries again later.
fn unlock_unless_mapped(kernel: &mut Kernel, description: u64, inode: &Rc<Inode>) {
    let owners = [Owner::Description(description), Owner::Flock(description)];
    let holds_locks = owners.iter().any(|owner| kernel.io.locks.has_owner(inode.lock_key(), *owner));
    if holds_locks && kernel.memory.has_mapping_of(description) {
        kernel.io.locks.closed.push((description, Rc::clone(inode)));
    } else {
        for owner in owners {
            unlock(kernel, inode, owner, WHOLE_FILE);
        }
    }
}

pub(super) fn unlock(kernel: &mut Kernel, inode: &Inode, owner: Owner, bytes: std::ops::Range<u64>) {
    if kernel.io.locks.release(inode.lock_key(), owner, bytes) {
        kernel.io.shared_volumes.note_unlock(inode.lock_key());
        kernel.scheduler.wake(kernel.io.fixed().unlocked);
    }
}

/// Creates a file that isn't in any directory. Given its number, `label` returns the text of its link in `/proc`.
pub(super) fn nameless_inode(
    kernel: &mut Kernel,
    mode: u32,
    body: Body,
    label: impl FnOnce(u64) -> String,
) -> Rc<Inode> {
    let inode = new_inode(kernel, &Rc::clone(&kernel.io.fixed().nameless), mode, body);
    inode.names.set(1);
    inode.place.replace(Location { directory: None, name: label(inode.shown_number).into_bytes() });
    inode
}

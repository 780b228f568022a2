//! Passes a change in a pipe or socket on to the threads and epoll instances that are waiting for it.

use crate::kernel::Kernel;
use crate::process::Pid;
use crate::process::scheduler::Channel;
use crate::signals::SignalInfo;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::{Rc, Weak};

/// A set of event bits, which are the same for `poll` and `epoll`.
pub(super) type Events = u32;

pub(super) const READABLE: Events = (libc::EPOLLIN | libc::EPOLLRDNORM) as Events;
pub(super) const WRITABLE: Events = (libc::EPOLLOUT | libc::EPOLLWRNORM) as Events;
pub(super) const FAILED: Events = libc::EPOLLERR as Events;
pub(super) const HUNG_UP: Events = libc::EPOLLHUP as Events;
pub(super) const ENDED: Events = libc::EPOLLRDHUP as Events;
pub(super) const ANY_CHANGE: Events = Events::MAX;

pub(super) fn events_if(holds: bool, events: Events) -> Events {
    if holds { events } else { 0 }
}

pub(super) struct WaitQueue {
    pub(super) channel: Channel,
    triggers: RefCell<Vec<Weak<Trigger>>>,
    /// The process that gets SIGIO, if the descriptor has `O_ASYNC`.
    pub(super) signaled: Cell<Option<Pid>>,
}

/// Connects a wait queue to the ready list of an epoll instance.
pub(super) struct Trigger {
    pub(super) key: WatchKey,
    pub(super) interest: Cell<Events>,
    is_listed: Cell<bool>,
    list: Rc<ReadyList>,
}

/// A descriptor number and the id of its description.
pub(super) type WatchKey = (i32, u64);

/// The watches of an epoll instance that may be ready, in the order in which they were triggered.
pub(super) struct ReadyList {
    triggers: RefCell<VecDeque<Weak<Trigger>>>,
    pub(super) queue: WaitQueue,
}

impl WaitQueue {
    pub(super) fn new(kernel: &mut Kernel) -> Self {
        Self {
            channel: kernel.scheduler.new_channel(),
            triggers: RefCell::default(),
            signaled: Cell::new(None),
        }
    }

    /// Announces that these events may have become true. To an edge-triggered watch, this is the edge.
    pub(super) fn wake(&self, kernel: &mut Kernel, events: Events) {
        kernel.scheduler.wake(self.channel);
        for trigger in self.triggers.borrow().iter().filter_map(Weak::upgrade) {
            if trigger.interest.get() & events != 0 {
                trigger.fire(kernel);
            }
        }
        if let Some(pid) = self.signaled.get() {
            let signal = SignalInfo::from_process(libc::SIGIO, libc::SI_USER, kernel.driver_pid());
            kernel.send_signal(pid, None, signal);
        }
    }

    pub(super) fn has_triggers(&self) -> bool {
        self.triggers.borrow().iter().any(|trigger| 0 < trigger.strong_count())
    }

    /// Adds a trigger, which stays active until it is dropped.
    pub(super) fn add_trigger(&self, key: WatchKey, list: &Rc<ReadyList>) -> Rc<Trigger> {
        let trigger = Rc::new(Trigger {
            key,
            interest: Cell::new(0),
            is_listed: Cell::new(false),
            list: Rc::clone(list),
        });
        let mut triggers = self.triggers.borrow_mut();
        triggers.retain(|trigger| trigger.strong_count() > 0);
        triggers.push(Rc::downgrade(&trigger));
        trigger
    }
}

impl Trigger {
    pub(super) fn fire(self: &Rc<Self>, kernel: &mut Kernel) {
        self.enlist();
        self.list.queue.wake(kernel, READABLE);
    }

    /// Appends the trigger to the ready list unless it is already there, without waking anything.
    pub(super) fn enlist(self: &Rc<Self>) {
        if !self.is_listed.replace(true) {
            self.list.triggers.borrow_mut().push_back(Rc::downgrade(self));
        }
    }
}

impl ReadyList {
    pub(super) fn new(kernel: &mut Kernel) -> Rc<Self> {
        Rc::new(Self { triggers: RefCell::default(), queue: WaitQueue::new(kernel) })
    }

    pub(super) fn len(&self) -> usize {
        self.triggers.borrow().len()
    }

    /// Removes the first entry. Returns `None` if the list is empty or that entry's watch is gone.
    pub(super) fn pop(&self) -> Option<Rc<Trigger>> {
        let trigger = self.triggers.borrow_mut().pop_front()?.upgrade()?;
        trigger.is_listed.set(false);
        Some(trigger)
    }

    pub(super) fn listed(&self) -> Vec<Rc<Trigger>> {
        self.triggers.borrow().iter().filter_map(Weak::upgrade).collect()
    }
}

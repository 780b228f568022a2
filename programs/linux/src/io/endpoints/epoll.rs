//! Implements epoll. As in Linux, a change in readiness puts a watch on a ready list, and a wait examines only that
//! list.

use crate::io::description::{Description, Endpoint, limit_wait, timeout_in_nanoseconds};
use crate::io::descriptors::{description, install, with_description};
use crate::io::errors::{only_flags, require};
use crate::io::wait_queue::{
    Events, FAILED, HUNG_UP, READABLE, ReadyList, Trigger, WaitQueue, WatchKey, events_if,
};
use crate::io::withheld::await_next_part;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Wait};
use crate::time::clock::Timespec;
use bytemuck::{Pod, Zeroable};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::{Rc, Weak};

const EDGE_TRIGGERED: Events = libc::EPOLLET as Events;
const ONE_SHOT: Events = libc::EPOLLONESHOT as Events;
const EXCLUSIVE: Events = libc::EPOLLEXCLUSIVE as Events;

#[repr(C, packed)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct Event {
    events: Events,
    data: u64,
}

struct Epoll {
    watches: RefCell<BTreeMap<WatchKey, Watch>>,
    /// The watches of endpoints that change silently.
    silent: RefCell<BTreeSet<WatchKey>>,
    ready: Rc<ReadyList>,
}

struct Watch {
    /// A watch ends with its description, not with its descriptor.
    description: Weak<Description>,
    data: u64,
    trigger: Rc<Trigger>,
}

pub(crate) fn epoll_create(kernel: &mut Kernel, size: i32) -> Outcome {
    require(size > 0, Errno::INVAL)?;
    epoll_create1(kernel, 0)
}

pub(crate) fn epoll_create1(kernel: &mut Kernel, flags: i32) -> Outcome {
    only_flags(flags, libc::EPOLL_CLOEXEC)?;
    let epoll =
        Epoll { watches: RefCell::default(), silent: RefCell::default(), ready: ReadyList::new(kernel) };
    let description = Description::anonymous(kernel, "[eventpoll]", epoll, 0);
    install(kernel, description, flags)
}

pub(crate) fn epoll_ctl(
    kernel: &mut Kernel,
    instance: i32,
    operation: i32,
    fd: i32,
    event: Address,
) -> Outcome {
    let event: Event =
        if operation == libc::EPOLL_CTL_DEL { Event::zeroed() } else { kernel.memory.read(event)? };
    let instance = description(kernel, instance)?;
    let target = description(kernel, fd)?;
    let endpoint = target.endpoint.as_ref().ok_or(Errno::PERM)?;
    let queue = endpoint.queue().ok_or(Errno::PERM)?;
    let epoll = instance.endpoint_as::<Epoll>().ok_or(Errno::INVAL)?;
    require(instance.id != target.id, Errno::INVAL)?;
    require(event.events & EXCLUSIVE == 0 || operation == libc::EPOLL_CTL_ADD, Errno::INVAL)?;
    let key = (fd, target.id);
    match operation {
        libc::EPOLL_CTL_ADD => {
            require(!epoll.watches.borrow().contains_key(&key), Errno::EXIST)?;
            let forms_cycle = target.endpoint_as::<Epoll>().is_some_and(|inner| inner.reaches(&epoll));
            require(!forms_cycle, Errno::LOOP)?;
            epoll.forget_closed(fd);
            if endpoint.changes_silently() {
                epoll.silent.borrow_mut().insert(key);
                // Wake the threads that are already waiting, so that they wait on this endpoint too.
                epoll.ready.queue.wake(kernel, READABLE);
            }
            let watch = Watch {
                description: Rc::downgrade(&target),
                data: 0,
                trigger: queue.add_trigger(key, &epoll.ready),
            };
            epoll.watches.borrow_mut().insert(key, watch);
        }
        libc::EPOLL_CTL_DEL => return require(epoll.remove(key), Errno::NOENT).map(|()| 0),
        libc::EPOLL_CTL_MOD => {}
        _ => return Err(Errno::INVAL.into()),
    }
    // Both a new and a modified watch get the data and the interest of `event`.
    let trigger = {
        let mut watches = epoll.watches.borrow_mut();
        let watch = watches.get_mut(&key).ok_or(Errno::NOENT)?;
        watch.data = event.data;
        Rc::clone(&watch.trigger)
    };
    trigger.interest.set(event.events | FAILED | HUNG_UP);
    if target.readiness(kernel) & trigger.interest.get() != 0 {
        trigger.fire(kernel);
    }
    Ok(0)
}

pub(crate) fn epoll_wait(
    kernel: &mut Kernel,
    fd: i32,
    events: Address,
    room: i32,
    milliseconds: i32,
) -> Outcome {
    wait(kernel, fd, events, room, timeout_in_nanoseconds(milliseconds))
}

pub(crate) fn epoll_pwait(
    kernel: &mut Kernel,
    fd: i32,
    events: Address,
    room: i32,
    milliseconds: i32,
    mask: Address,
    size: u64,
) -> Outcome {
    kernel.use_signal_mask(mask, size)?;
    epoll_wait(kernel, fd, events, room, milliseconds)
}

pub(crate) fn epoll_pwait2(
    kernel: &mut Kernel,
    fd: i32,
    events: Address,
    room: i32,
    timeout: Address,
    mask: Address,
    size: u64,
) -> Outcome {
    let timeout = kernel.memory.read_optional::<Timespec>(timeout)?.map(Timespec::nanoseconds).transpose()?;
    kernel.use_signal_mask(mask, size)?;
    wait(kernel, fd, events, room, timeout)
}

fn wait(kernel: &mut Kernel, fd: i32, events: Address, room: i32, timeout: Option<u64>) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        let epoll = description.endpoint_as::<Epoll>().ok_or(Errno::INVAL)?;
        require(room > 0, Errno::INVAL)?;
        let count = epoll.report(kernel, events, room as u64)?;
        let deadline = timeout.map(|timeout| kernel.attempt().began + timeout);
        if count == 0 && description.has_withheld(kernel) {
            // If the timeout passed before the host's pause ended, fail with `EINTR`, as Linux does after SIGCONT. An
            // event loop then runs its overdue timers before it reads.
            let is_overdue = deadline.is_some_and(|deadline| deadline < kernel.io.withheld.since);
            let only_polls = timeout == Some(0);
            if is_overdue && !only_polls {
                return Err(Errno::INTR.into());
            }
            return Err(await_next_part());
        }
        if count > 0 || deadline.is_some_and(|deadline| deadline <= kernel.clock.now()) {
            return Ok(count);
        }
        let mut wait = Wait::forever().failing_after_pause();
        epoll.add_causes(kernel, &mut wait);
        limit_wait(&mut wait, deadline);
        Err(wait.into())
    })
}

impl Epoll {
    fn remove(&self, key: WatchKey) -> bool {
        self.silent.borrow_mut().remove(&key);
        self.watches.borrow_mut().remove(&key).is_some()
    }

    /// Removes the watches that a closed description has left under this descriptor.
    fn forget_closed(&self, fd: i32) {
        let keys = Vec::from_iter(self.watches.borrow().range((fd, 0)..=(fd, u64::MAX)).map(|(key, _)| *key));
        for key in keys.into_iter().filter(|key| self.watched(key).is_none()) {
            self.remove(key);
        }
    }

    /// The description and the data of a watch.
    fn watched(&self, key: &WatchKey) -> Option<(Rc<Description>, u64)> {
        let watches = self.watches.borrow();
        let watch = watches.get(key)?;
        Some((watch.description.upgrade()?, watch.data))
    }

    fn silent_descriptions(&self) -> Vec<Rc<Description>> {
        self.silent
            .borrow()
            .iter()
            .filter_map(|key| self.watched(key))
            .map(|(description, _)| description)
            .collect()
    }

    /// Whether this instance is `other`, or watches it directly or through further instances.
    fn reaches(&self, other: &Self) -> bool {
        // An epoll instance changes silently, so all nested ones are among these.
        let mut nested =
            self.silent_descriptions().into_iter().filter_map(|watched| watched.endpoint_as::<Self>());
        std::ptr::eq(self, other) || nested.any(|inner| inner.reaches(other))
    }

    /// Asks each silent endpoint for its readiness, which makes it wake its queue if it has changed.
    fn notice_silent_changes(&self, kernel: &mut Kernel) {
        for description in self.silent_descriptions() {
            description.readiness(kernel);
        }
    }

    /// The event that a watch has to report, if any.
    fn event(&self, kernel: &mut Kernel, trigger: &Trigger) -> Option<Event> {
        let (description, data) = self.watched(&trigger.key)?;
        let events = description.readiness(kernel) & trigger.interest.get();
        (events != 0).then_some(Event { events, data })
    }

    /// Stores up to `room` events, and returns their number.
    fn report(&self, kernel: &mut Kernel, address: Address, room: u64) -> Result<u64> {
        self.notice_silent_changes(kernel);
        let mut count = 0;
        // Visit each listed watch once. A level-triggered one returns to the end of the list.
        for _ in 0..self.ready.len() {
            let Some(trigger) = self.ready.pop() else { continue };
            let Some(event) = self.event(kernel, &trigger) else { continue };
            let stored = kernel.memory.write(address.wrapping_add(count * size_of::<Event>() as u64), &event);
            if let Err(stop) = stored {
                trigger.enlist();
                return if count > 0 { Ok(count) } else { Err(stop) };
            }
            if trigger.interest.get() & ONE_SHOT != 0 {
                trigger.interest.set(0);
            } else if trigger.interest.get() & EDGE_TRIGGERED == 0 {
                trigger.enlist();
            }
            count += 1;
            if count == room {
                break;
            }
        }
        Ok(count)
    }
}

impl Endpoint for Epoll {
    fn readiness(&self, kernel: &mut Kernel) -> Events {
        self.notice_silent_changes(kernel);
        events_if(self.ready.listed().iter().any(|trigger| self.event(kernel, trigger).is_some()), READABLE)
    }

    fn queue(&self) -> Option<&WaitQueue> {
        Some(&self.ready.queue)
    }

    fn changes_silently(&self) -> bool {
        true
    }

    fn has_withheld(&self, kernel: &Kernel) -> bool {
        self.watches
            .borrow()
            .values()
            .filter_map(|watch| watch.description.upgrade())
            .any(|description| description.has_withheld(kernel))
    }

    fn add_causes(&self, kernel: &Kernel, wait: &mut Wait) {
        wait.channels.push(self.ready.queue.channel);
        for description in self.silent_descriptions() {
            description.add_causes(kernel, wait);
        }
    }
}

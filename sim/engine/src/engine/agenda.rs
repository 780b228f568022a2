//! The future events of a world, in one order. [`Event`] is released, and so cannot have those of a server.

use crate::base::time::Time;
use crate::engine::event::Event;
use crate::engine::event_queue::Queue;
use crate::engine::host::connections::Alarm;
use crate::engine::host::connections::packet::Packet;
use crate::interface::host::HostId;
use crate::interface::replica::Replica;

pub(crate) enum AnyEvent<R: Replica> {
    Common(Event<R>),
    Server(Box<ServerEvent>),
}

/// An event that only the world of a server has.
#[derive(Debug)]
pub(crate) enum ServerEvent {
    Arrival(Packet),
    Alarm(Alarm),
    /// A program gets the events that wait for it.
    Wake(HostId),
    /// The timer of a client's host fires.
    ClientTimeout {
        host: HostId,
        timer_id: u32,
    },
    /// A sync of this node may have ended.
    SyncDue(usize),
    /// The time of the shared start is over.
    SharedStartDue,
    /// A node has come further, so others may start for the first time.
    FirstStarts,
    /// The setup or the test commands may go on.
    Tests,
    /// A supervisor starts a node again.
    Supervision {
        node: usize,
        incarnation: u32,
    },
    /// The operator makes the next attempt to change the members, unless one has followed the attempt with this number.
    MemberStep {
        after: u64,
    },
    /// The time of an `interrupt_start` or an `interrupt_exchange` is over. `pause` is the number of its pause, if it is one.
    InterruptionOver {
        node: usize,
        incarnation: u32,
        pause: Option<u32>,
    },
    /// The time for an orderly stop is over.
    StopDeadline {
        node: usize,
        incarnation: u32,
    },
}

/// A [`Queue`] of both kinds.
pub(crate) struct Agenda<R: Replica>(Queue<AnyEvent<R>>);

impl<R: Replica> Agenda<R> {
    pub(crate) fn new() -> Self {
        Self(Queue::default())
    }

    #[inline(always)]
    pub(crate) fn schedule(&mut self, at: Time, event: Event<R>) {
        self.0.schedule(at, AnyEvent::Common(event));
    }

    #[inline(always)]
    pub(crate) fn schedule_last(&mut self, at: Time, event: Event<R>) {
        self.0.schedule_last(at, AnyEvent::Common(event));
    }

    pub(crate) fn schedule_for_server(&mut self, at: Time, event: ServerEvent) {
        self.0.schedule(at, AnyEvent::Server(Box::new(event)));
    }

    #[inline(always)]
    pub(crate) fn pop(&mut self) -> Option<(Time, AnyEvent<R>)> {
        self.0.pop()
    }

    pub(crate) fn next_event_at(&self) -> Option<Time> {
        self.0.next_event_at()
    }

    pub(crate) fn events(&self) -> impl Iterator<Item = &AnyEvent<R>> {
        self.0.events()
    }

    #[inline(always)]
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }
}

//! Tracks which threads are ready and what the others are waiting for, and picks the next thread from the seed.

use crate::machine::random::Random;
use crate::outcome::{OnPause, Wait};
use crate::process::Pid;
use std::collections::{BTreeMap, BTreeSet};

/// On average, one system call in this many triggers a new choice of thread.
const SWITCH_ODDS: u64 = 8;

/// The nanoseconds that a yield takes at first.
const FIRST_YIELD_TIME: u64 = 1_000;
const YIELDS_PER_DOUBLING: u32 = 16;
const YIELD_DOUBLINGS_MAX: u32 = 8;

/// Identifies an event that threads can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Channel(u64);

impl Channel {
    /// Woken whenever a signal is sent.
    pub(crate) const SIGNALS: Self = Self(0);
    /// Woken whenever a process ends, or leaves the memory of its parent.
    pub(crate) const CHILDREN: Self = Self(1);
    /// Woken whenever the host receives some of the data that arrived during a pause.
    pub(crate) const WITHHELD: Self = Self(2);
}

/// An event that is scheduled for a specific time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Alarm {
    Thread(Pid),
    /// A timer of a process expires.
    Timer(Pid, i32),
    /// The `TCP_USER_TIMEOUT` of the socket with this channel is over.
    Socket(Channel),
}

/// Each thread is either ready or waiting. The one that runs is ready.
#[derive(Debug)]
pub(crate) struct Scheduler {
    ready: Vec<Pid>,
    waiting: BTreeMap<Pid, Wait>,
    listeners: BTreeSet<(Channel, Pid)>,
    alarms: BTreeSet<(u64, Alarm)>,
    /// The thread that runs, or has run last.
    pub(crate) current: Pid,
    /// Whether the current thread continues without a new choice.
    keeps_current: bool,
    /// A thread that runs next only if no other can.
    yielding: Option<Pid>,
    /// The number of yields since the last time that all threads were waiting.
    yields: u32,
    last_channel: u64,
    random: Random,
}

impl Scheduler {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            ready: Vec::new(),
            waiting: BTreeMap::new(),
            listeners: BTreeSet::new(),
            alarms: BTreeSet::new(),
            current: 0,
            keeps_current: false,
            yielding: None,
            yields: 0,
            last_channel: Channel::WITHHELD.0,
            random: Random::new(seed, "scheduler"),
        }
    }

    pub(crate) fn reseed(&mut self, seed: u64) {
        self.random = Self::new(seed).random;
    }

    pub(crate) fn new_channel(&mut self) -> Channel {
        self.last_channel += 1;
        Channel(self.last_channel)
    }

    /// Wakes all threads that wait on the channel, so that they try their calls again.
    pub(crate) fn wake(&mut self, channel: Channel) {
        while let Some(&(_, tid)) = self.listeners.range((channel, 0)..=(channel, Pid::MAX)).next() {
            self.wake_thread(tid);
        }
    }

    pub(crate) fn wake_thread(&mut self, tid: Pid) {
        if self.end_wait(tid) {
            self.ready.push(tid);
        }
    }

    pub(crate) fn wake_all(&mut self) {
        while let Some((&tid, _)) = self.waiting.first_key_value() {
            self.wake_thread(tid);
        }
    }

    pub(crate) fn add(&mut self, tid: Pid) {
        self.ready.push(tid);
    }

    pub(crate) fn remove(&mut self, tid: Pid) {
        self.end_wait(tid);
        self.ready.retain(|ready| *ready != tid);
        if tid == self.current {
            self.keeps_current = false;
        }
    }

    /// Blocks the current thread until `wait` ends.
    pub(crate) fn park(&mut self, wait: Wait) {
        let tid = self.current;
        self.remove(tid);
        self.listeners.extend(wait.channels.iter().map(|channel| (*channel, tid)));
        if let Some(time) = wait.deadline {
            self.set_alarm(time, Alarm::Thread(tid));
        }
        self.waiting.insert(tid, wait);
    }

    /// Cancels a thread's wait, and returns whether it was waiting.
    fn end_wait(&mut self, tid: Pid) -> bool {
        let Some(wait) = self.waiting.remove(&tid) else { return false };
        for channel in wait.channels {
            self.listeners.remove(&(channel, tid));
        }
        if let Some(time) = wait.deadline {
            self.cancel_alarm(time, Alarm::Thread(tid));
        }
        true
    }

    /// The channels that a thread is waiting on.
    pub(crate) fn channels_of(&self, tid: Pid) -> &[Channel] {
        self.waiting.get(&tid).map_or(&[], |wait| &wait.channels)
    }

    /// The waiting threads whose calls fail or return early after a pause.
    pub(crate) fn interrupted_by_pause(&self) -> Vec<(Pid, OnPause)> {
        let effects = self.waiting.iter().map(|(tid, wait)| (*tid, wait.on_pause));
        effects.filter(|(_, effect)| *effect != OnPause::GoOn).collect()
    }

    /// Whether a thread waits without a deadline, and only on these channels.
    pub(crate) fn waits_only_on(&self, tid: Pid, channels: &[Channel]) -> bool {
        let is_listed = |channel| channels.contains(channel);
        self.waiting
            .get(&tid)
            .is_some_and(|wait| wait.deadline.is_none() && wait.channels.iter().all(is_listed))
    }

    pub(crate) fn set_alarm(&mut self, time: u64, alarm: Alarm) {
        self.alarms.insert((time, alarm));
    }

    pub(crate) fn cancel_alarm(&mut self, time: u64, alarm: Alarm) {
        self.alarms.remove(&(time, alarm));
    }

    pub(crate) fn next_alarm(&self) -> Option<u64> {
        self.alarms.first().map(|(time, _)| *time)
    }

    pub(crate) fn take_due_alarm(&mut self, now: u64) -> Option<Alarm> {
        if now < self.next_alarm()? {
            return None;
        }
        self.alarms.pop_first().map(|(_, alarm)| alarm)
    }

    /// Sometimes lets another thread run before the current one goes on.
    pub(crate) fn offer_switch(&mut self) {
        if self.random.below(SWITCH_ODDS) == 0 {
            self.keeps_current = false;
        }
    }

    /// Draws a random number below `bound`, for other decisions about when a thread runs.
    pub(crate) fn draw(&mut self, bound: u64) -> u64 {
        self.random.below(bound)
    }

    /// Lets another thread run, if one can, and returns the nanoseconds that the yield takes. The cost grows while the
    /// host stays busy, so that polling threads reach the time they are waiting for.
    pub(crate) fn yield_current(&mut self) -> u64 {
        self.keeps_current = false;
        self.yielding = Some(self.current);
        self.yields = self.yields.saturating_add(1);
        FIRST_YIELD_TIME << (self.yields / YIELDS_PER_DOUBLING).min(YIELD_DOUBLINGS_MAX)
    }

    /// Forces a new choice of the next thread.
    pub(crate) fn release_current(&mut self) {
        self.keeps_current = false;
    }

    pub(crate) fn keeps_current(&self) -> bool {
        self.keeps_current
    }

    /// Whether no thread but the current one runs before this time, unless an event wakes it.
    pub(crate) fn is_alone_until(&self, time: u64) -> bool {
        self.ready.len() == 1 && self.next_alarm().is_none_or(|alarm| time < alarm)
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.ready.is_empty()
    }

    /// Chooses the current thread. Returns `false` if all threads wait.
    pub(crate) fn choose(&mut self) -> bool {
        let count = self.ready.len() as u64;
        if count == 0 {
            self.yields = 0;
            return false;
        }
        let mut index = self.random.below(count);
        if self.yielding.take() == Some(self.ready[index as usize]) {
            // Pick one of the other threads instead, if there are any.
            index = (index + 1 + self.random.below(count - 1)) % count;
        }
        self.current = self.ready[index as usize];
        self.keeps_current = true;
        true
    }
}

//! The operating system's view of a server's process, and the supervisor that restarts it.

use super::failed_calls::FailedCalls;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::storage::DiskFailure;
use seaworthy_engine::scenarios::model::StartFault;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent};
use std::collections::BTreeSet;
use std::ops::Range;

/// The state of a node that ends with its process.
#[derive(Debug, Default)]
pub(crate) struct Process {
    pub(crate) started_at: Time,
    /// When a fault was last seen to hold up the process's recovery. Only `max_nodes_down` uses this and the next
    /// field.
    pub(crate) held_up_at: Time,
    /// Whether the process has run for its recovery time since then.
    pub(crate) has_recovered: bool,
    /// The events that the process has not received yet.
    pub(crate) inbox: Vec<HostEvent>,
    /// Whether the events in `inbox` were queued during a pause.
    pub(crate) has_backlog: bool,
    /// Whether the next step fires the overdue timers, and delivers no stream events.
    pub(crate) begins_with_timers: bool,
    pub(crate) syncs: Vec<PendingSync>,
    /// For how long the next sync hangs, after a `hang_sync` action.
    pub(crate) next_sync_hangs: Option<Span>,
    /// No sync ends before this time.
    pub(crate) syncs_hang_until: Time,
    /// A disk fault that has happened since the process started.
    pub(crate) disk_fault: Option<DiskFailure>,
    /// Whether a call has failed on a full disk. Only the kernel for Linux programs reports that, so for others it is
    /// assumed.
    pub(crate) has_met_full_disk: bool,
    pub(crate) fault_times: FaultTimes,
    /// The named pipes and sockets in shared volumes that the process has used.
    pub(crate) shared_endpoints: BTreeSet<u64>,
    /// When a connection was last refused, reset or timed out, or the process looked up a node that is not running.
    pub(crate) connection_failed_at: Option<Time>,
    pub(crate) failed_calls: FailedCalls,
    /// Whether anything has arrived from another host.
    pub(crate) has_peers: bool,
    /// When another host last connected to the process or sent it data.
    pub(crate) called_at: Option<Time>,
    /// Whether the process has changed a file or used the network.
    pub(crate) has_had_effect: bool,
    /// How many consecutive restarts by the supervisor have led to this process. Any other start counts as an
    /// operator's.
    pub(crate) restarts: u32,
    /// When the program exited with 0 and was not restarted, if a fault had happened by then.
    pub(crate) ended_after_fault: Option<Time>,
    /// Whether the process has checked an assertion without listening on a port, after the `first_` of a template
    /// without drivers.
    pub(crate) is_released_test: bool,
    /// Whether the process ends with the usual exit code for a stop signal other than SIGTERM.
    pub(crate) is_ended_by_stop_signal: bool,
    /// The fault that waits for one of its system calls.
    pub(crate) interruption: Option<Interruption>,
}

impl Process {
    /// Remembers what has happened to the process's connections, which may later explain a failure. `is_gone` says
    /// whether a host is down or stopping.
    pub(crate) fn note_connection_event(
        &mut self,
        event: &HostEvent,
        now: Time,
        is_gone: &dyn Fn(HostId) -> bool,
    ) {
        if let Some(error) = self.failed_calls.on_event(event, now, is_gone) {
            self.failed_calls.note(error, self.fault_times.running_time(now));
        }
        if matches!(event, HostEvent::Accepted { .. } | HostEvent::Received { .. }) {
            self.called_at = Some(now);
        }
        match event {
            HostEvent::Failed { .. } => self.connection_failed_at = Some(now),
            HostEvent::Connected { .. } | HostEvent::Received { .. } => self.has_peers = true,
            _ => {}
        }
    }

    pub(crate) fn note_socket_call(&mut self, call: &Call, now: Time) {
        if let Some(error) = self.failed_calls.on_call(call, now) {
            self.failed_calls.note(error, self.fault_times.running_time(now));
        }
    }
}

/// The fields of the action `interrupt_start`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Interruption {
    pub(crate) fault: StartFault,
    pub(crate) nth: u32,
    pub(crate) counts_all: bool,
    pub(crate) duration: Span,
}

/// When a process last encountered each disk fault. The times count only while it runs, because it cannot react while
/// it is paused.
#[derive(Debug, Default)]
pub(crate) struct FaultTimes {
    failed_sync: Option<Span>,
    failed_read: Option<Span>,
    freed_space: Option<Span>,
    paused_since: Option<Time>,
    paused_for: Span,
    resumed_at: Option<Time>,
}

impl FaultTimes {
    pub(crate) fn on_failed_sync(&mut self, now: Time) {
        self.failed_sync = Some(self.running_time(now));
    }

    pub(crate) fn on_failed_read(&mut self, now: Time) {
        self.failed_read = Some(self.running_time(now));
    }

    pub(crate) fn on_freed_space(&mut self, now: Time) {
        self.freed_space = Some(self.running_time(now));
    }

    pub(crate) fn on_pause(&mut self, now: Time) {
        self.paused_since = Some(now);
    }

    pub(crate) fn on_resume(&mut self, now: Time) {
        self.paused_for.0 += (now - self.paused_since.take().unwrap_or(now)).0;
        self.resumed_at = Some(now);
    }

    /// Whether the process was paused at any moment in the last `period`.
    pub(crate) fn was_paused_within(&self, now: Time, period: Span) -> bool {
        self.paused_since.is_some() || self.resumed_at.is_some_and(|time| now < time + period)
    }

    pub(crate) fn since_failed_sync(&self, now: Time) -> Option<Span> {
        self.failed_sync.map(|time| Span(self.running_time(now).0 - time.0))
    }

    pub(crate) fn since_failed_read(&self, now: Time) -> Option<Span> {
        self.failed_read.map(|time| Span(self.running_time(now).0 - time.0))
    }

    pub(crate) fn since_freed_space(&self, now: Time) -> Option<Span> {
        self.freed_space.map(|time| Span(self.running_time(now).0 - time.0))
    }

    pub(crate) fn running_time(&self, now: Time) -> Span {
        Span(self.paused_since.unwrap_or(now).0 - self.paused_for.0)
    }
}

#[derive(Debug)]
pub(crate) struct PendingSync {
    pub(crate) due: Time,
    /// The number by which the program identifies the sync.
    pub(crate) id: u64,
    pub(crate) file: u64,
    pub(crate) last_change: u64,
    /// The range of bytes, if the sync covers only data.
    pub(crate) bytes: Option<Range<u64>>,
}

/// Restarts a process after it exits. Like Docker, it doubles its delay for each exit that soon follows another.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Supervisor {
    /// The number of consecutive exits.
    exits: u32,
    /// The time of the last exit, which may belong to a skipped start.
    last_exit: Time,
    /// When the process starts after that exit.
    next_start: Time,
    /// How long the process had lived before its last exit.
    last_life: Span,
    pub(crate) skips: SkippedStarts,
}

/// Skips most starts of a program that keeps failing, because each costs as much as any other start. A start is a
/// repetition if it has no effect and ends like the one before. Skipping is a guess, which the next real start confirms
/// by being a repetition too.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SkippedStarts {
    /// The time by which the node must stay up; `None` while no start may be skipped.
    pub(crate) deadline: Option<Time>,
    /// A hash of how the last start ended, or `None` if it had an effect.
    last_end: Option<u64>,
    /// The number of consecutive repetitions.
    repetitions: u32,
    /// The number of starts that were skipped since the last exit.
    skipped: u64,
    /// Whether a start after skipped ones turned out not to be a repetition.
    is_refuted: bool,
}

impl SkippedStarts {
    /// How many identical exits in a row must happen before any start is skipped.
    const REPETITIONS_MIN: u32 = 3;

    /// How much longer each series of skipped starts is than the one before, counting the real start between them.
    const GROWTH: u64 = 3;

    /// Whether a skipped start might have succeeded.
    pub(crate) fn are_in_doubt(&self) -> bool {
        self.is_refuted || 0 < self.skipped
    }

    /// Notes an exit, and returns how many of the following starts to skip. `period` is the time between exits, or
    /// `None` outside a loop.
    fn on_exit(&mut self, now: Time, end: Option<u64>, period: Option<Span>) -> u64 {
        let is_repetition = end.is_some() && end == self.last_end;
        self.last_end = end;
        self.repetitions = if is_repetition { self.repetitions + 1 } else { 0 };
        let confirms_guess = is_repetition && period.is_some();
        if 0 < self.skipped && !confirms_guess {
            self.is_refuted = true;
        }
        self.skipped = match self.deadline.zip(period) {
            Some((deadline, period)) if Self::REPETITIONS_MIN <= self.repetitions && !self.is_refuted => {
                // The last start that ends before the deadline is always made.
                let starts_left = deadline.0.saturating_sub(now.0) / period.0;
                (Self::GROWTH * (self.skipped + 1)).min(starts_left.saturating_sub(1))
            }
            _ => 0,
        };
        self.skipped
    }
}

impl Supervisor {
    const FIRST_DELAY: Span = Span::millis(100);
    const DOUBLINGS_MAX: u32 = 16;
    pub(crate) const DELAY_MAX: Span = Span::seconds(3);

    /// An exit within this time of the last one counts as consecutive.
    const CONSECUTIVE_WITHIN: Span = Span::seconds(10);

    /// After this many consecutive exits, a program counts as crash-looping rather than waiting for other nodes.
    const EXITS_OF_LOOP: u32 = 6;

    /// Even the slowest loop shows within this time.
    pub(crate) const LOOP_TIME: Span = Span(Self::EXITS_OF_LOOP as u64 * Self::CONSECUTIVE_WITHIN.0);

    /// Notes an exit, and returns the time of the next start. `end` is a hash of how the process ended, or `None` if it
    /// had an effect.
    pub(crate) fn on_exit(&mut self, now: Time, end: Option<u64>) -> Time {
        let earlier_exits = if self.is_in_row(now) { self.exits } else { 0 };
        let delay = Span(Self::FIRST_DELAY.0 << earlier_exits.min(Self::DOUBLINGS_MAX)).min(Self::DELAY_MAX);
        self.exits = earlier_exits + 1;
        self.last_life = now - self.next_start.min(now);
        let period = Span(delay.0 + self.last_life.0);
        let is_looping = Self::EXITS_OF_LOOP <= self.exits;
        let skipped = self.skips.on_exit(now, end, is_looping.then_some(period));
        self.last_exit = now + Span(skipped * period.0);
        self.next_start = self.last_exit + delay;
        self.next_start
    }

    /// The time of the next start, if some are skipped before it.
    pub(crate) fn skips_until(&self) -> Option<Time> {
        (0 < self.skips.skipped).then_some(self.next_start)
    }

    /// Counts all exits so far as one. Call it when the faults have ended.
    pub(crate) fn begin_anew(&mut self) {
        self.exits = self.exits.min(1);
    }

    /// Whether the process has exited so recently that another exit would be consecutive.
    pub(crate) fn is_in_row(&self, now: Time) -> bool {
        0 < self.exits && now < self.last_exit + Self::CONSECUTIVE_WITHIN
    }

    /// Whether the program has exited many times in a row, and hasn't survived clearly longer since.
    pub(crate) fn is_in_loop(&self, now: Time) -> bool {
        Self::EXITS_OF_LOOP <= self.exits && self.may_exit_again(now)
    }

    /// Whether the program has exited repeatedly, but not yet often enough to count as a loop.
    pub(crate) fn may_be_in_loop(&self, now: Time) -> bool {
        (2..Self::EXITS_OF_LOOP).contains(&self.exits) && self.is_in_row(now) && self.may_exit_again(now)
    }

    /// Whether the process has not yet lived clearly longer than before its last exit.
    fn may_exit_again(&self, now: Time) -> bool {
        now <= self.next_start + Span(2 * self.last_life.0) + Self::FIRST_DELAY
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_in_a_loop_until_it_outlives_its_earlier_starts() {
        let mut supervisor = Supervisor::default();
        let mut start = Time::ZERO;
        let life = Span::seconds(2);
        for _ in 0..Supervisor::EXITS_OF_LOOP {
            assert!(!supervisor.is_in_loop(start));
            start = supervisor.on_exit(start + life, None);
        }
        assert!(supervisor.is_in_loop(start + life) && !supervisor.is_in_loop(start + Span::seconds(5)));
        supervisor.begin_anew();
        assert!(supervisor.is_in_row(start) && !supervisor.is_in_loop(start));
    }
}

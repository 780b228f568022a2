//! A network and disks that are slow but healthy while the cluster recovers.
//!
//! With the usual speeds, a leader finishes most exchanges between two heartbeats, and long before a client retries. On a slow
//! network these overlap, so replies to older messages arrive in the middle of a search for the common entry, or of a transfer.

use super::draw::whole_micros;
use super::schedule::SYNC;
use super::script::{LATENCY, Script};
use crate::base::time::Span;
use crate::scenarios::model::{Action, Distribution, TimelineEvent, Workload};
use crate::scenarios::scalar::{MAX_SPAN, Target};

/// How many messages fit into the shortest election timeout, or into a client's attempt if that is shorter. With fewer than
/// eight, a network is no longer healthy, because an election might never finish.
const LATENCIES_PER_TIMEOUT: [(u64, u32); 3] = [(8, 3), (12, 2), (20, 1)];

/// The same for the syncs of slow disks.
const SYNCS_PER_TIMEOUT: u64 = 8;

/// One in so many slow networks has a random latency. Any other keeps the order of messages.
const JITTER: u64 = 4;

/// One in so many slow networks also has slow disks.
const SLOW_DISKS: u64 = 4;

/// A shorter heartbeat interval would cost too many steps.
const SHORTEST_HEARTBEAT: Span = Span::millis(2);

impl Script<'_> {
    /// Makes the network slow for the whole run, and sometimes the disks too. Returns the longest latency.
    pub(crate) fn slow_network(&mut self) -> Span {
        let attempt = self
            .scenario
            .workload
            .as_ref()
            .map_or(Workload::default().attempt_timeout, |load| load.attempt_timeout);
        let timeout = self.timeouts(1).min(attempt);
        let max = whole_micros(timeout / self.draw.of(&LATENCIES_PER_TIMEOUT));
        self.scenario.network.latency = match self.draw.one_in(JITTER) {
            true => Distribution::Uniform { min: whole_micros(max / 10), max },
            false => Distribution::Constant(max),
        };
        if self.draw.one_in(SLOW_DISKS) {
            self.scenario.disk.sync = Distribution::Constant(whole_micros(timeout / SYNCS_PER_TIMEOUT));
        }
        max
    }

    /// Makes a finished scenario slow from the end of its faults on. Until then, it keeps the speeds for which its moves are timed.
    pub(super) fn slow_down_recovery(&mut self) {
        let usual = [
            Action::Latency(self.scenario.network.latency.clone()),
            Action::SlowDisk { node: Target::All, sync: self.scenario.disk.sync.clone() },
        ];
        if !usual.iter().all(|action| self.system.declaration.supports_action(action)) {
            return;
        }
        let sync = self.scenario.disk.sync.clone();
        let latency = self.slow_network();
        let changed = if self.scenario.disk.sync == sync { 1 } else { 2 };
        let events = usual.into_iter().take(changed).map(|action| TimelineEvent { at: Span::ZERO, action });
        self.scenario.timeline.splice(..0, events);
        let factor = 2 * latency.0.div_ceil((LATENCY + SYNC).0);
        self.scenario.change_time_to_recover(|time| (time * factor).min(MAX_SPAN));
    }

    /// Makes heartbeats ten times as frequent, so that several are under way at once.
    pub(super) fn hasten_heartbeats(&mut self) {
        let cluster = &mut self.scenario.cluster;
        cluster.heartbeat_interval = whole_micros(cluster.heartbeat_interval / 10).max(SHORTEST_HEARTBEAT);
        self.system.declaration.design.shape(cluster);
    }
}

//! A network and disks that are slow but healthy while the cluster recovers.
//!
//! With the usual speeds, a leader finishes most exchanges between two heartbeats, and long before a client retries. On a slow
//! network these overlap, so replies to older messages arrive in the middle of a search for the common entry, or of a transfer.

use super::draw::Odds::{self, OneIn};
use super::draw::{Weighted, whole_micros};
use super::schedule::SYNC;
use super::script::{LATENCY, Script};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution, TimelineEvent, Workload};
use seaworthy_engine::scenarios::scalar::{MAX_SPAN, Target};

/// How many messages fit into the shortest election timeout, or into a client's attempt if that is shorter. With fewer than
/// eight, a network is no longer healthy, because an election might never finish.
const LATENCIES_PER_TIMEOUT: Weighted<u64> = &[(8, 3), (12, 2), (20, 1)];

/// How many syncs of a slow disk fit into that time.
const SYNCS_PER_TIMEOUT: u64 = 8;

/// The slow network has random latencies. Otherwise it keeps the order of messages.
const JITTER: Odds = OneIn(4);

const SLOW_DISKS_TOO: Odds = OneIn(4);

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
        let max = whole_micros(timeout / self.draw.of(LATENCIES_PER_TIMEOUT));
        self.scenario.network.latency = if self.draw.happens(JITTER) {
            Distribution::Uniform { min: whole_micros(max / 10), max }
        } else {
            Distribution::Constant(max)
        };
        if self.draw.happens(SLOW_DISKS_TOO) {
            self.scenario.disk.sync = Distribution::Constant(whole_micros(timeout / SYNCS_PER_TIMEOUT));
        }
        max
    }

    /// Makes a finished scenario slow from the end of its faults on.
    ///
    /// The moves are timed for the usual speeds. So the slow speeds become the scenario's settings, and actions at its start set
    /// the usual ones, which then last until the faults end.
    pub(super) fn slow_down_recovery(&mut self) {
        let usual_sync = self.scenario.disk.sync.clone();
        let usual_network = Action::Latency(self.scenario.network.latency.clone());
        let usual_disks = Action::SlowDisk { node: Target::All, sync: usual_sync.clone() };
        let declaration = &self.system.declaration;
        if !declaration.supports_action(&usual_network) || !declaration.supports_action(&usual_disks) {
            return;
        }
        let latency = self.slow_network();
        let mut events = vec![TimelineEvent { at: Span::ZERO, action: usual_network }];
        if self.scenario.disk.sync != usual_sync {
            events.push(TimelineEvent { at: Span::ZERO, action: usual_disks });
        }
        self.scenario.timeline.splice(..0, events);
        let usual_hop = LATENCY + SYNC;
        let slowdown = latency.0.div_ceil(usual_hop.0);
        self.scenario.change_time_to_recover(|time| (time * (2 * slowdown)).min(MAX_SPAN));
    }

    /// Makes heartbeats ten times as frequent, so that several are under way at once.
    pub(super) fn speed_up_heartbeats(&mut self) {
        let cluster = &mut self.scenario.cluster;
        cluster.heartbeat_interval = whole_micros(cluster.heartbeat_interval / 10).max(SHORTEST_HEARTBEAT);
        self.system.declaration.design.shape(cluster);
    }
}

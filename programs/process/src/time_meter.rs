//! Measures where the real time of a server's run goes, by attributing each step to a purpose. It reads the clock once
//! per step.

use super::host_traps::Moment;
use seaworthy_core::types::{Instant, NodeId};
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::Call;
use std::time::Duration;

/// A node that serves nobody counts as started after this many virtual nanoseconds.
const START_MAX: u64 = 3_000_000_000;

/// The real time spent on each kind of step, including the simulator's work before it.
#[derive(Clone, Copy, Default)]
pub struct StepTimes {
    pub nodes: Duration,
    /// The first start of each node.
    pub starts: Duration,
    pub restarts: Duration,
    /// The clients and the operator.
    pub clients: Duration,
    pub probes: Duration,
}

pub struct TimeMeter {
    pub times: StepTimes,
    last_step: Moment,
    /// The latest start of each host.
    starts: SortedMap<NodeId, Start>,
}

struct Start {
    is_first: bool,
    /// The virtual time at which the start ends at the latest, or `None` once it has ended.
    until: Option<u64>,
}

impl TimeMeter {
    pub fn begin() -> Self {
        Self { times: StepTimes::default(), last_step: Moment::now(), starts: SortedMap::new() }
    }

    pub(super) fn on_start(&mut self, host: NodeId, now: Instant) {
        let is_first = !self.starts.contains_key(&host);
        self.starts.insert(host, Start { is_first, until: Some(now.0.saturating_add(START_MAX)) });
    }

    /// Attributes one step. A start ends when its node first sends something on a connection that it accepted.
    pub(super) fn on_step(&mut self, host: NodeId, now: Instant, calls: &[Call], has_probed: bool) {
        let start = self.starts.get_mut(&host).expect("the first input of a host is `start`");
        start.until.take_if(|until| *until < now.0);
        let part = if HostId::from(host).node().is_none() {
            &mut self.times.clients
        } else if has_probed {
            &mut self.times.probes
        } else if start.until.is_none() {
            &mut self.times.nodes
        } else if start.is_first {
            &mut self.times.starts
        } else {
            &mut self.times.restarts
        };
        let before = std::mem::replace(&mut self.last_step, Moment::now());
        // The clock may not have advanced, and the summary lists only the parts that have taken time.
        *part += self.last_step.since(before).max(Duration::from_micros(1));
        // Accepted streams have even numbers.
        let serves_peer = |call: &Call| matches!(call, Call::Send { stream, .. } if stream % 2 == 0);
        if start.until.is_some() && calls.iter().any(serves_peer) {
            start.until = None;
        }
    }
}

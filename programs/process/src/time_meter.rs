//! Divides the real time of a server's run among the purposes of its steps. It reads the clock once per step.

use super::host_traps::Moment;
use seaworthy_core::types::{Instant, NodeId};
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_terms::HostId;
use seaworthy_wire::host::Call;
use std::time::Duration;

/// A node that serves nobody counts as started after so many virtual nanoseconds.
const START_MAX: u64 = 3_000_000_000;

/// The times of the steps, each with the simulator's work before it.
#[derive(Clone, Copy, Default)]
pub struct StepTimes {
    pub nodes: Duration,
    /// The first start of each node.
    pub starts: Duration,
    pub restarts: Duration,
    /// With the operator.
    pub clients: Duration,
    pub probes: Duration,
}

pub struct TimeMeter {
    pub times: StepTimes,
    last_step: Moment,
    /// The last one of each host.
    starts: SortedMap<NodeId, Start>,
}

struct Start {
    is_first: bool,
    /// The time at which it ends at the latest; `None` once it has ended.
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

    /// A start ends when its node first sends something on a connection that it has accepted.
    pub(super) fn on_step(&mut self, host: NodeId, now: Instant, calls: &[Call], has_probed: bool) {
        let start = self.starts.get_mut(&host).expect("the first input of a host is `start`");
        start.until.take_if(|until| *until < now.0);
        let part = match start.until {
            _ if HostId::from(host).node().is_none() => &mut self.times.clients,
            _ if has_probed => &mut self.times.probes,
            None => &mut self.times.nodes,
            Some(_) if start.is_first => &mut self.times.starts,
            Some(_) => &mut self.times.restarts,
        };
        let before = std::mem::replace(&mut self.last_step, Moment::now());
        // The clock may not have advanced, and the summary lists only the parts that have taken time.
        *part += self.last_step.since(before).max(Duration::from_micros(1));
        start.until.take_if(|_| {
            calls.iter().any(|call| matches!(call, Call::Send { stream, .. } if stream % 2 == 0))
        });
    }
}

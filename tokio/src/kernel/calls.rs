//! Collects the calls that a host makes to the simulator during a step, and enforces the limits on data and log size.

use crate::environment::refuse_excess;
use seaworthy_sim::host::{Call, HostStart};
use std::collections::BTreeSet;

pub(super) const DATA_LIMIT: &str = "SEAWORTHY_MAX_DATA_MIB";

/// The number of bytes charged for each call on top of its data. It is also the minimum charge for a log line.
const OVERHEAD: usize = 100;

pub(crate) struct Calls {
    in_order: Vec<Call>,
    /// The bytes charged in this step, not counting the log.
    data: u64,
    /// The bytes of log charged since the host started.
    log: u64,
    max_data: u64,
    max_log: u64,
    /// The names of the assertions that have held since the host started.
    held: BTreeSet<String>,
}

impl Calls {
    pub(super) fn new(start: &HostStart) -> Self {
        Self {
            in_order: Vec::new(),
            data: 0,
            log: 0,
            max_data: start.max_data,
            max_log: start.max_log,
            held: BTreeSet::new(),
        }
    }

    /// Reports that an assertion holds, unless that has been reported before.
    pub(crate) fn assert_holds(&mut self, name: &str) {
        if !self.held.contains(name) {
            self.held.insert(name.to_owned());
            self.push(Call::Assert { name: name.to_owned(), holds: true, text: String::new() });
        }
    }

    /// Queues a call. If that exceeds a limit, the run ends, and all queued calls are discarded.
    pub(crate) fn push(&mut self, call: Call) {
        match &call {
            Call::Print { line } => self.log += line.len().max(OVERHEAD) as u64,
            Call::Write { data, .. } | Call::Send { data, .. } | Call::Datagram { data, .. } => {
                self.data += (data.len() + OVERHEAD) as u64;
            }
            _ => self.data += OVERHEAD as u64,
        }
        if self.log <= self.max_log && self.data <= self.max_data {
            self.in_order.push(call);
            return;
        }
        self.in_order = Vec::new();
        if self.max_log < self.log {
            refuse_excess(self.max_log, "of log", "SEAWORTHY_MAX_LOG_MIB");
        } else {
            refuse_excess(self.max_data, "of writes and packets at one instant", DATA_LIMIT);
        }
    }

    /// Removes and returns the calls at the end of a step.
    pub(crate) fn take(&mut self) -> impl Iterator<Item = Call> {
        self.data = 0;
        self.in_order.drain(..)
    }
}

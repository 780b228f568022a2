//! The faults that belong to the hosts themselves, and not to a moment of the protocol: host faults, and wrong clocks.

use super::START;
use crate::base::fault::FaultKind;
use crate::base::host_fault::HostFault;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Clock};
use crate::scenarios::scalar::Target;
use crate::search::generators::language::draw::Draw;
use crate::search::generators::language::script::Script;

/// The most by which NTP corrects the rate of a clock in Linux.
const DRIFT_PPM: u64 = 500;

impl Script<'_> {
    pub(super) fn hosts_as_hard_as_linux(&mut self) {
        // The faults of machines have draws of their own, so that ruling one out leaves the rest of each scenario as it is.
        let mut of_machine = Draw::seeded(!self.seed);
        // Each is off in some runs, so that the first mistake of a server does not hide the others.
        for fault in HostFault::ALL.iter().filter(|fault| self.system.supports(fault.kind())) {
            let is_on = if *fault == HostFault::KeepAliveProbes || fault.prevents_false_alarms() {
                true
            } else if fault.needs_machine() {
                // All runs of a shared start have the same ones, and a short sweep has few starts.
                !of_machine.one_in(4)
            } else {
                self.draw.one_in(2)
            };
            if is_on {
                self.scenario.host_faults.push(*fault);
            }
        }
        if self.system.supports(FaultKind::ClockDrift)
            && 1 < self.scenario.cluster.nodes
            && self.draw.one_in(4)
        {
            for node in 1..=self.scenario.cluster.nodes {
                let drift_ppm = self.draw.between(0, 2 * DRIFT_PPM).cast_signed() - DRIFT_PPM.cast_signed();
                self.scenario.clocks.push(Clock { node, offset: Span::ZERO, drift_ppm });
            }
        }
    }

    pub(super) fn wall_clocks_at_random(&mut self) {
        if self.draw.one_in(3) {
            let (now, end) = (self.schedule.now, self.scenario.duration);
            for _ in 0..self.draw.between(1, 4) {
                let action = self.wrong_wall_clock(None);
                self.schedule.now = self.any_span(self.election_timeouts(START).min(end), end);
                self.schedule.act(action);
            }
            self.schedule.now = now;
        }
    }

    /// From a correction that is shorter than most leases to a wrong time zone. Without a node, it is at any.
    pub(super) fn wrong_wall_clock(&mut self, node: Option<u64>) -> Action {
        let most =
            self.draw.any_of(&[self.election_timeouts(1), self.election_timeouts(10), Span::seconds(3_600)]);
        let node = Target::Node(node.unwrap_or_else(|| self.any_node()));
        let by = self.any_span(most / 10, most);
        match self.draw.one_in(3) {
            true => Action::WallClockForward { node, by },
            false => Action::WallClockBack { node, by },
        }
    }
}

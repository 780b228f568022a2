//! Tracks which faults are active in a run. Custom properties and a server's excuses need this, and other runs skip it.

use super::{Judge, WorldView};
use crate::base::time::{Span, Time};
use crate::engine::duration_sampler::Sampler;
use crate::engine::host::base_sync;
use crate::engine::network::{LossCause, Route};
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::Replica;
use seaworthy_core::types::NodeId;

impl<R: Replica> Judge<R> {
    /// Whether this run tracks its faults. If not, the other methods in this file do nothing.
    #[inline(always)]
    pub(crate) fn follows_faults(&self) -> bool {
        self.custom.is_some()
    }

    /// Records a fault that lasts until `end`. A scan after the event would miss it if it is brief.
    pub fn note_fault(&mut self, fault: ActiveFault, end: Time) {
        if let Some(custom) = &mut self.custom {
            custom.faults.add_until(fault, end);
        }
    }

    /// Notes a fault if something that begins now takes too long.
    pub(crate) fn note_if_slow(&mut self, run: &WorldView<'_, R>, fault: ActiveFault, end: Time) {
        if run.now + self.grading.thresholds.custom_delay < end {
            self.note_fault(fault, end);
        }
    }

    /// Notes what happens to a single message. A late one is still under way when its cause is repaired.
    pub(super) fn note_route(&mut self, run: &WorldView<'_, R>, from: NodeId, to: NodeId, route: Route) {
        if route.arrival == Err(LossCause::Rule) {
            self.note_fault(ActiveFault::LossyLink(from, to), run.now);
        }
        if let Some(last) = route.arrival.ok().max(route.second_arrival) {
            self.note_if_slow(run, ActiveFault::SlowLink(from, to), last);
        }
    }

    /// Whether any host or link has had a fault that `matters` within this time. A drift lasts for the whole run, and does not count.
    pub fn has_had_fault(
        &mut self,
        run: &WorldView<'_, R>,
        within: Span,
        matters: impl Fn(ActiveFault) -> bool,
    ) -> bool {
        self.find_faults(run, run.now);
        let Some(custom) = &mut self.custom else { return false };
        custom.faults.now = run.now;
        let end =
            custom.faults.none_since(|fault| !matches!(fault, ActiveFault::ClockDrift(_)) && matters(fault));
        // Count the faults as over at the repair, at the latest. After it, a node is only down by its own exit, which must
        // not excuse the next exit for good.
        let end = end.into_iter().chain(custom.faults.repaired_at).min();
        match end {
            // A fault is still active.
            None => true,
            // There has never been a fault.
            Some(Time::ZERO) => false,
            Some(end) => run.now <= end + within,
        }
    }

    /// Scans all hosts and links, and records the faults that are active at `at`.
    #[inline(never)]
    pub(super) fn find_faults(&mut self, run: &WorldView<'_, R>, at: Time) {
        let Some(custom) = &mut self.custom else { return };
        let limit = self.grading.thresholds.custom_delay;
        let mut found = Vec::new();
        let usual_latency = Sampler::from(&run.scenario.network.latency).longest();
        for host in run.hosts {
            let id = host.id;
            let usual_sync = base_sync(run.scenario, id).longest();
            let drifts =
                run.scenario.clocks.iter().any(|clock| clock.node == id.get() && clock.drift_ppm != 0);
            let has_slow_disk = host.holds_syncs || usual_sync.min(limit) < host.disk.sync.longest();
            let of_host = [
                (host.replica.is_none() && !host.awaits_others).then_some(ActiveFault::Down(id)),
                host.paused.then_some(ActiveFault::Paused(id)),
                (!run.is_fast(host, &self.grading.thresholds)).then_some(ActiveFault::SlowHost(id)),
                has_slow_disk.then_some(ActiveFault::SlowDisk(id)),
                host.disk.faults.is_full.then_some(ActiveFault::FullDisk(id)),
                drifts.then_some(ActiveFault::ClockDrift(id)),
            ];
            found.extend(of_host.into_iter().flatten());
            for to in run.hosts.iter().map(|to| to.id).filter(|to| *to != id) {
                if run.network.is_blocked(at, id, to) {
                    found.push(ActiveFault::CutLink(id, to));
                } else if run.network.is_lossy(at, id, to) {
                    found.push(ActiveFault::LossyLink(id, to));
                }
                if run.network.is_slow(at, id, to, usual_latency, limit) {
                    found.push(ActiveFault::SlowLink(id, to));
                }
            }
        }
        custom.faults.set_open(at, found);
        if run.is_healed {
            custom.faults.repaired_at.get_or_insert(at);
        }
    }
}

//! The health of the hosts and links of a run: one grade for each, and the last fault that has touched it.
//!
//! A progress checker asks only about the hosts and links that it relies on. So a fault excuses nothing elsewhere, and
//! a setting or a rule that has touched no message excuses nothing at all.

mod thresholds;
mod grades;
mod fault_times;

#[cfg(test)]
pub(crate) mod tests;

pub(crate) use fault_times::FaultTimes;
pub(crate) use grades::{Grades, HostGrade, LinkGrade, TransientFault};
pub(crate) use thresholds::Thresholds;

use crate::base::cluster::node_sets::{NodeSet, members, only, position};
use crate::base::excuse::Excuse;
use crate::base::time::{Span, Time};
use seaworthy_core::types::NodeId;

/// What faults have done to a cluster so far.
#[derive(Clone, Debug)]
pub(crate) struct Health {
    /// Node n is at position n - 1.
    hosts: Vec<Component<HostGrade>>,
    /// The links are ordered by sender, then receiver.
    links: Vec<Component<LinkGrade>>,
    /// The nodes that run and are not paused.
    pub(crate) responding: NodeSet,
    /// The nodes whose hosts have been slow at any time.
    pub(crate) were_slow: NodeSet,
    /// When a fault last began or ended anywhere, or an operator acted. Transient faults do not count.
    pub(crate) changed_at: Time,
    /// See [`Grades::unrest`].
    unrest: Option<Excuse>,
    /// The last thing that may have made a leader lose its leadership.
    disturbance: LastFault,
}

/// A host, or one direction of a link.
#[derive(Clone, Copy, Debug, Default)]
struct Component<G> {
    grade: G,
    /// The longest that a sync or a message usually takes.
    duration: Span,
    fault: LastFault,
    /// When anything but a lost message last happened to it.
    changed_at: Time,
}

/// The last fault of some hosts and links. A later one is greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LastFault {
    /// When the fault ends, which may be in the future.
    pub(crate) until: Time,
    excuse: Excuse,
}

impl Default for LastFault {
    /// The start of the run.
    fn default() -> Self {
        Self { until: Time::ZERO, excuse: Excuse::ShortRun }
    }
}

impl LastFault {
    const ONGOING: Time = Time(u64::MAX);

    /// A fault that ends at `until`.
    pub(crate) fn at(until: Time, excuse: Excuse) -> Self {
        if until == Time::ZERO { Self::default() } else { Self { until, excuse } }
    }

    /// A fault or a repair that has changed something at this time.
    pub(crate) fn change(at: Time) -> Self {
        Self::at(at, Excuse::FrequentFaults)
    }

    /// Whether the fault is still active, with no known end.
    pub(crate) fn lasts(self) -> bool {
        self.until == Self::ONGOING
    }

    /// Checks that the fault ended at least `span` before `now`. If the run itself is shorter than `span`, the excuse
    /// is the short run rather than a fault.
    pub(crate) fn is_over_for(self, span: Span, now: Time) -> Result<(), Excuse> {
        if self.until + span <= now {
            Ok(())
        } else if now < Time::ZERO + span {
            Err(Excuse::ShortRun)
        } else {
            Err(self.excuse)
        }
    }
}

impl<G> Component<G> {
    /// Applies a new grade. `excuse` is the lasting fault that the grade stands for, and `None` ends such a fault.
    fn regrade(&mut self, at: Time, grade: G, duration: Span, excuse: Option<Excuse>, has_changed: bool) {
        self.grade = grade;
        self.duration = duration;
        match excuse {
            Some(excuse) => self.fault = LastFault { until: LastFault::ONGOING, excuse },
            None if self.fault.lasts() => self.fault = LastFault::at(at, self.fault.excuse),
            None => {}
        }
        if has_changed {
            self.changed_at = self.changed_at.max(at);
        }
    }

    /// Records a message or a sync that was late.
    fn delay(&mut self, fault: LastFault) {
        self.fault = self.fault.max(fault);
        self.changed_at = self.changed_at.max(fault.until);
    }
}

impl Health {
    /// Creates the record for a cluster of `nodes` nodes, none of which has started.
    pub(crate) fn new(nodes: usize) -> Self {
        Self {
            hosts: vec![Component::default(); nodes],
            links: vec![Component::default(); nodes * nodes],
            responding: 0,
            were_slow: 0,
            changed_at: Time::ZERO,
            unrest: Some(Excuse::HostDown),
            disturbance: LastFault::default(),
        }
    }

    /// Applies new grades from `at` on, and returns whether anything changed.
    pub(crate) fn regrade(&mut self, at: Time, grades: &Grades) -> bool {
        let mut has_changed = self.regrade_hosts(at, grades);
        if !grades.has_same_links {
            has_changed |= self.regrade_links(at, grades);
        }
        // An event that no grade shows can disturb a leader, and so can the unrest that has lasted until now.
        if grades.touched != 0 || self.unrest.is_some() {
            self.disturbance = self.disturbance.max(LastFault::change(at));
        }
        self.unrest = grades.unrest;
        if has_changed {
            self.changed_at = at;
        }
        has_changed
    }

    /// Returns whether any host changed.
    fn regrade_hosts(&mut self, at: Time, grades: &Grades) -> bool {
        let mut has_any_changed = false;
        self.responding = 0;
        for (place, (host, &(grade, sync))) in self.hosts.iter_mut().zip(&grades.hosts).enumerate() {
            let this_node: NodeSet = 1 << place;
            let is_touched = grades.touched & this_node != 0;
            let has_changed = host.grade != grade || host.duration != sync || is_touched;
            host.regrade(at, grade, sync, grade.excuse(), has_changed);
            if grade != HostGrade::Stopped {
                self.responding |= this_node;
            }
            if matches!(grade, HostGrade::SlowDisk | HostGrade::Slow | HostGrade::Disturbed) {
                self.were_slow |= this_node;
            }
            has_any_changed |= has_changed;
        }
        has_any_changed
    }

    /// Returns whether any link changed.
    fn regrade_links(&mut self, at: Time, grades: &Grades) -> bool {
        let mut has_any_changed = false;
        // The links are ordered by sender, so their receivers repeat in the order of the hosts.
        let receivers = grades.hosts.iter().map(|(grade, _)| *grade).cycle();
        for ((link, &(grade, latency)), receiver) in self.links.iter_mut().zip(&grades.links).zip(receivers) {
            let has_changed = link.grade.excuse() != grade.excuse() || link.duration != latency;
            // Blame the receiver's disk for a slow link, because messages wait behind the syncs of a node that blocks on them.
            let is_held_up = grade == LinkGrade::Slow && receiver == HostGrade::SlowDisk;
            let excuse = if is_held_up { receiver.excuse() } else { grade.excuse() };
            link.regrade(at, grade, latency, excuse, has_changed);
            has_any_changed |= has_changed;
        }
        has_any_changed
    }

    /// Records a transient fault that ends at `until`.
    pub(crate) fn note(&mut self, transient_fault: TransientFault, until: Time) {
        let fault = LastFault::at(until, transient_fault.excuse());
        match transient_fault {
            TransientFault::LostMessage { from, to } => {
                let place = self.place(from, to);
                self.links[place].fault = self.links[place].fault.max(fault);
            }
            TransientFault::LateMessage { from, to } => {
                let place = self.place(from, to);
                self.links[place].delay(fault);
            }
            TransientFault::SlowHeartbeat => {}
            // A late host doesn't disturb the leader, because nodes need no disk to exchange heartbeats.
            TransientFault::LateHost(node) => {
                self.were_slow |= only(node);
                self.hosts[position(node)].delay(fault);
                return;
            }
        }
        self.disturbance = self.disturbance.max(fault);
    }

    /// All nodes.
    pub(crate) fn nodes(&self) -> NodeSet {
        NodeSet::MAX.unbounded_shr(NodeSet::BITS - self.hosts.len() as u32)
    }

    #[inline]
    pub(crate) fn host(&self, node: NodeId) -> HostGrade {
        self.hosts[position(node)].grade
    }

    pub(crate) fn link(&self, from: NodeId, to: NodeId) -> LinkGrade {
        self.links[self.place(from, to)].grade
    }

    /// The grade of the worse direction between two nodes.
    pub(crate) fn between(&self, one: NodeId, other: NodeId) -> LinkGrade {
        self.link(one, other).min(self.link(other, one))
    }

    /// The last lasting or transient fault of one host.
    pub(crate) fn last_fault_of_host(&self, node: NodeId) -> LastFault {
        self.hosts[position(node)].fault
    }

    /// The last lasting or transient fault of two hosts and the links between them.
    #[inline]
    pub(crate) fn last_fault_of_pair(&self, one: NodeId, other: NodeId) -> LastFault {
        let link = |from, to| self.links[self.place(from, to)].fault;
        self.last_fault_of_host(one)
            .max(self.last_fault_of_host(other))
            .max(link(one, other))
            .max(link(other, one))
    }

    /// When anything but a lost message last happened to two hosts or the links between them.
    pub(crate) fn last_change_of_pair(&self, one: NodeId, other: NodeId) -> Time {
        let of_end =
            |from, to| self.hosts[position(from)].changed_at.max(self.links[self.place(from, to)].changed_at);
        of_end(one, other).max(of_end(other, one))
    }

    /// Whether the [last event](Health::last_event) of these nodes ended at least `span` before `now`.
    pub(crate) fn is_steady_for(&self, set: NodeSet, span: Span, now: Time) -> Result<(), Excuse> {
        // Most runs are too short anyway, and checking that first avoids a scan of the links.
        LastFault::default().is_over_for(span, now)?;
        self.last_event(set).is_over_for(span, now)
    }

    /// The last change or fault, however brief, of these hosts and the links between them.
    pub(crate) fn last_event(&self, set: NodeSet) -> LastFault {
        let mut fault = LastFault::default();
        let mut changed_at = Time::ZERO;
        let count = self.hosts.len();
        let is_in_set = |place: usize| set >> place & 1 == 1;
        for from in 0..count {
            if !is_in_set(from) {
                continue;
            }
            fault = fault.max(self.hosts[from].fault);
            changed_at = changed_at.max(self.hosts[from].changed_at);
            let outgoing_links = &self.links[from * count..][..count];
            for (to, link) in outgoing_links.iter().enumerate() {
                // Test this first, because it rules out most links.
                let has_had_event = Time::ZERO < link.fault.until.max(link.changed_at);
                if has_had_event && to != from && is_in_set(to) {
                    fault = fault.max(link.fault);
                    changed_at = changed_at.max(link.changed_at);
                }
            }
        }
        fault.max(LastFault::change(changed_at))
    }

    /// When `set` last lost contact with a node outside it. The set must be isolated from all other nodes.
    pub(crate) fn last_change_around(&self, set: NodeSet) -> Time {
        let mut latest = Time::ZERO;
        for inside in members(set) {
            for outside in members(self.nodes() & !set) {
                latest = latest.max(self.contact_lost_at(inside, outside));
            }
        }
        latest
    }

    /// When `inside` lost contact with `outside`: when their link was cut or `outside` stopped, whichever came first.
    fn contact_lost_at(&self, inside: NodeId, outside: NodeId) -> Time {
        let outgoing = &self.links[self.place(inside, outside)];
        let incoming = &self.links[self.place(outside, inside)];
        let host = &self.hosts[position(outside)];
        let is_cut = outgoing.grade == LinkGrade::Blocked && incoming.grade == LinkGrade::Blocked;
        if !is_cut {
            return host.changed_at;
        }
        let cut_at = outgoing.changed_at.max(incoming.changed_at);
        if host.grade == HostGrade::Stopped { cut_at.min(host.changed_at) } else { cut_at }
    }

    /// The last thing that may have made a leader lose its leadership.
    pub(crate) fn last_disturbance(&self) -> LastFault {
        let Some(unrest) = self.unrest else { return self.disturbance };
        // The disturbance is still going on. Name an active fault as its reason if there is one.
        let fault = self.last_event(self.nodes());
        if fault.lasts() { fault } else { LastFault::at(LastFault::ONGOING, unrest) }
    }

    /// The longest that a round trip usually takes among these nodes: two messages and two syncs.
    pub(crate) fn round_trip(&self, set: NodeSet) -> Span {
        let sync = members(set).map(|node| self.hosts[position(node)].duration).max().unwrap_or_default();
        let latency = self.links_within(set).map(|link| link.duration).max().unwrap_or_default();
        Span(latency.0.saturating_add(sync.0).saturating_mul(2))
    }

    fn links_within(&self, set: NodeSet) -> impl Iterator<Item = &Component<LinkGrade>> {
        members(set)
            .flat_map(move |from| members(set & !only(from)).map(move |to| &self.links[self.place(from, to)]))
    }

    /// The position of a link in `links`.
    fn place(&self, from: NodeId, to: NodeId) -> usize {
        position(from) * self.hosts.len() + position(to)
    }
}

//! Grades the health of hosts and links, and reports transient faults, so that the progress checkers know when they may
//! require progress.

use super::{Judge, Stop, WorldView};
use crate::base::cluster::node_sets::NodeSet;
use crate::base::excuse::Excuse;
use crate::base::health::{Grades, HostGrade, LinkGrade, Thresholds, TransientFault};
use crate::base::time::{Span, Time};
use crate::checking::Observation;
use crate::engine::host::{Host, position};
use crate::engine::network::{LossCause, Route};
use crate::interface::replica::{Replica, Work};
use crate::scenarios::Scenario;
use crate::scenarios::scalar::Ppm;
use seaworthy_core::types::NodeId;

/// How many blocking syncs a message may have to wait for, in addition to one for each client.
const EXTRA_BLOCKING_SYNCS: u64 = 4;

/// The state that is needed to keep the grades up to date.
pub(super) struct Grading {
    pub(super) thresholds: Thresholds,
    /// The latest grades. Their `touched` field collects hosts for the next grading.
    grades: Grades,
    /// For each link, what rules and its capacity have done to it lately. Empty until they have done anything.
    interferences: Vec<Option<Interference>>,
    /// When a grade may change without an event. [`Time::ZERO`] if it may have changed in the current event.
    pub(super) due_at: Time,
    /// Like `due_at`, for the grades of links, which are more expensive to compute.
    links_due_at: Time,
    /// Whether no link gives a leader a lasting reason to lose its leadership.
    are_links_calm: bool,
    /// The time of the latest fault that has touched a host.
    pub(super) touched_at: Time,
    /// Like `touched_at`, but ignoring repairs, which touch every host whether or not it had a fault.
    disturbed_at: Time,
    /// Since when all hosts and links have been in good order, or `None` if one of them is not.
    healthy_since: Option<Time>,
}

/// A series of messages that a rule or a full link dropped or delayed. Unlike random loss, a rule may hit exactly the
/// messages that matter.
#[derive(Clone, Copy)]
struct Interference {
    since: Time,
    /// When its last message was lost, or arrives.
    last: Time,
    /// Until when the next message is expected. A sender may wait twice as long as it has tried so far.
    until: Time,
    delay: Span,
    drops: bool,
}

impl Grading {
    pub(super) fn new(scenario: &Scenario) -> Self {
        let cluster = &scenario.cluster;
        Self {
            thresholds: Thresholds::new(cluster.election_timeout_min, cluster.heartbeat_interval),
            grades: Grades::default(),
            interferences: Vec::new(),
            due_at: Time::NEVER,
            links_due_at: Time::ZERO,
            are_links_calm: false,
            touched_at: Time::ZERO,
            disturbed_at: Time::ZERO,
            healthy_since: None,
        }
    }

    /// Whether a grade may have changed in the current event.
    #[inline(always)]
    pub(super) fn is_due_now(&self) -> bool {
        self.due_at == Time::ZERO
    }

    /// Grades all hosts and links as they are at `at`.
    fn grade<R: Replica>(&mut self, run: &WorldView<'_, R>, at: Time) {
        // Reuse the grades of the links until they are due, except with blocking syncs, which hold up the links to a host.
        self.grades.has_same_links = at < self.links_due_at && !run.declaration.design.blocking_sync;
        if !self.grades.has_same_links {
            self.grade_links(run, at);
        }
        let fault_point_ends = run.effects.fault_points.triggers.iter().map(|trigger| trigger.times.end);
        self.due_at = fault_point_ends.filter(|end| at < *end).fold(self.links_due_at, Time::min);
        let drifts = run.scenario.clocks.iter().any(|clock| Thresholds::DRIFT_PPM < clock.drift_ppm.abs());
        let mut unrest = if drifts || !self.are_links_calm {
            Some(Excuse::Settings)
        } else if !run.operators_are_idle {
            Some(Excuse::MembershipChange)
        } else {
            None
        };
        self.grades.hosts.clear();
        for host in run.hosts {
            let grade = run.grade_of(host, &self.thresholds);
            self.grades.hosts.push((grade, host.disk.sync.usual_longest()));
            if grade == HostGrade::Stopped || host.holds_syncs || !run.is_fast(host, &self.thresholds) {
                unrest = grade.excuse();
            } else if host.is_unusable() {
                unrest = Some(Excuse::LostDisk);
            }
        }
        self.grades.unrest = unrest;
        self.healthy_since = if unrest.is_none() { self.healthy_since.or(Some(at)) } else { None };
    }

    fn grade_links<R: Replica>(&mut self, run: &WorldView<'_, R>, at: Time) {
        let limits = self.thresholds;
        let count = run.hosts.len();
        let rule_changes = run.scenario.rules.iter().flat_map(|rule| [rule.after, rule.before]).flatten();
        let later_changes = rule_changes.map(|span| Time::ZERO + span).filter(|change| at < *change);
        self.links_due_at = later_changes.min().unwrap_or(Time::NEVER);
        self.are_links_calm = true;
        self.grades.links.resize(count * count, (LinkGrade::Reliable, Span::ZERO));
        for host in run.hosts {
            let is_held_up = run.is_held_up_by_disk(host, &limits);
            for from in run.hosts.iter().map(|from| from.id).filter(|from| *from != host.id) {
                let link_index = position(from) * count + position(host.id);
                let (grade, latency) = self.grade_link(run, at, from, host.id, link_index);
                self.grades.links[link_index] =
                    (if is_held_up { grade.min(LinkGrade::Slow) } else { grade }, latency);
                self.are_links_calm &= grade != LinkGrade::Blocked
                    && latency <= limits.heartbeat_delay
                    && !run.network.holds.may_apply_to(from, host.id);
            }
        }
    }

    /// Returns the grade of a link and its latency. Moves `links_due_at` up to the time at which they may change.
    fn grade_link<R: Replica>(
        &mut self,
        run: &WorldView<'_, R>,
        at: Time,
        from: NodeId,
        to: NodeId,
        link_index: usize,
    ) -> (LinkGrade, Span) {
        let link = run.network.link_state(from, to);
        let limit = self.thresholds.usual_latency;
        let mut latency = link.usual_latency;
        let mut drops = Thresholds::LOSS_PPM < link.loss.get();
        let mut is_blocked = link.is_cut || link.loss == Ppm::ONE;
        if let Some(Some(interference)) = self.interferences.get(link_index) {
            let end =
                if run.network.may_interfere(at, from, to) { interference.until } else { interference.last };
            is_blocked |= run.network.is_blocked(at, from, to);
            if at <= end {
                latency = latency.max(interference.delay);
                drops |= interference.drops;
                self.links_due_at = self.links_due_at.min(end + Span(1));
            }
        }
        // An ordered link stays slow until the messages that were sent during its fault have arrived.
        let (previous_grade, _) = self.grades.links[link_index];
        let has_backlog = at + limit < link.ordered_until && !previous_grade.is_usable();
        if has_backlog && latency <= limit {
            self.links_due_at = self.links_due_at.min(Time(link.ordered_until.0 - limit.0));
        }
        let grade = if is_blocked {
            LinkGrade::Blocked
        } else if drops || run.network.holds.may_apply_to(from, to) {
            LinkGrade::Leaky
        } else if has_backlog || limit < latency {
            LinkGrade::Slow
        } else if link.loss == Ppm::ZERO {
            LinkGrade::Reliable
        } else {
            LinkGrade::Lossy
        };
        (grade, latency)
    }

    /// Records that a rule or a full link has dropped a message, or delayed it until `arrival`. The message continues the
    /// link's current series, unless that has expired.
    fn note_interference(&mut self, link_index: usize, sent: Time, arrival: Option<Time>, timeout: Span) {
        self.interferences.resize(self.interferences.len().max(link_index + 1), None);
        let old = self.interferences[link_index].filter(|old| sent <= old.until);
        let since = old.map_or(sent, |old| old.since);
        let last = arrival.unwrap_or(sent).max(old.map_or(sent, |old| old.last));
        let delay = (arrival.unwrap_or(sent) - sent).max(old.map_or(Span::ZERO, |old| old.delay));
        let drops = arrival.is_none() || old.is_some_and(|old| old.drops);
        let tried_for = sent - since;
        let until = last + timeout + tried_for + tried_for;
        self.interferences[link_index] = Some(Interference { since, last, until, delay, drops });
        let may_change_grade = old.is_none_or(|old| (old.drops, old.delay) != (drops, delay));
        if may_change_grade {
            self.due_at = Time::ZERO;
            self.links_due_at = Time::ZERO;
        }
    }
}

impl<R: Replica> Judge<R> {
    /// Notes something that may have changed the grade of a host.
    pub fn note_change(&mut self) {
        self.grading.due_at = Time::ZERO;
    }

    /// Notes something that may have changed the grade of a link.
    pub fn note_change_of_links(&mut self) {
        self.grading.due_at = Time::ZERO;
        self.grading.links_due_at = Time::ZERO;
    }

    /// Notes something that has happened to these hosts whatever their grades: a crash, a start, a jump of the clock, a
    /// fault point, or an instruction of an operator.
    pub(crate) fn touch(&mut self, hosts: NodeSet, now: Time) {
        self.grading.grades.touched |= hosts;
        self.grading.due_at = Time::ZERO;
        self.grading.touched_at = now;
        let is_repair = hosts == NodeSet::MAX;
        if !is_repair {
            self.grading.disturbed_at = now;
        }
    }

    /// When the last fault ended and the last node started. This lies in the future if a fault is still in effect.
    pub fn undisturbed_since(&self, run: &WorldView<'_, R>) -> Time {
        let end_of_faults = Time::ZERO + run.scenario.duration;
        let healthy_since =
            self.grading.healthy_since.map_or(end_of_faults, |since| since.min(end_of_faults));
        healthy_since.max(self.grading.disturbed_at)
    }

    #[inline(never)]
    pub(super) fn regrade(&mut self, run: &WorldView<'_, R>, at: Time) -> Result<(), Stop> {
        self.find_faults(run, at);
        self.grading.grade(run, at);
        let observation = Observation::Graded { at, grades: &self.grading.grades };
        self.is_in_checkers = true;
        let verdict = self.checkers.as_mut().map_or(Ok(()), |checkers| checkers.check(&observation));
        self.is_in_checkers = false;
        self.grading.grades.touched = 0;
        Ok(verdict?)
    }

    /// Whether [`Judge::on_route`] has nothing to do for a message that was sent at this time.
    #[inline(always)]
    pub(crate) fn ignores(&self, sent: Time, route: &Route) -> bool {
        route.arrival.is_ok_and(|arrival| arrival.0 - sent.0 <= self.grading.thresholds.heartbeat_delay.0)
            && !route.decided_by_rule
            && self.custom.is_none()
    }

    /// Notes what the network does to a message.
    #[inline(never)]
    pub(crate) fn on_route(
        &mut self,
        run: &WorldView<'_, R>,
        (from, to): (NodeId, NodeId),
        sent: Time,
        route: Route,
    ) -> Result<(), Stop> {
        self.note_route(run, from, to, route);
        let link_index = position(from) * run.hosts.len() + position(to);
        let limits = self.grading.thresholds;
        let timeout = run.scenario.cluster.election_timeout_max;
        let arrival = match route.arrival {
            Ok(arrival) => arrival,
            Err(LossCause::Cut | LossCause::Down) => return Ok(()),
            Err(cause) => {
                if cause != LossCause::Random {
                    self.grading.note_interference(link_index, sent, None, timeout);
                }
                return self.on_transient_fault(TransientFault::LostMessage { from, to }, sent, sent);
            }
        };
        if let Some(again) = route.second_arrival
            && route.decided_by_rule
        {
            self.on_transient_fault(TransientFault::SlowHeartbeat, sent, again)?;
        }
        let delay = arrival - sent;
        if delay <= run.network.link_state(from, to).usual_latency {
            return Ok(());
        }
        if route.decided_by_rule && run.network.delays_by_rule(sent, from, to) {
            self.grading.note_interference(link_index, sent, Some(arrival), timeout);
        }
        if limits.delay < delay {
            self.on_transient_fault(TransientFault::LateMessage { from, to }, sent, arrival)
        } else if limits.heartbeat_delay < delay {
            self.on_transient_fault(TransientFault::SlowHeartbeat, sent, arrival)
        } else {
            Ok(())
        }
    }

    /// Reports a transient fault if the sync that a host has just begun takes too long.
    #[inline(always)]
    pub(crate) fn on_sync(&mut self, host: &Host<R>, duration: Span) -> Result<(), Stop> {
        let limits = &self.grading.thresholds;
        // Don't report the syncs of a slow disk: its grade already excuses it, and its repair also ends the sync.
        if duration <= limits.delay || limits.usual_sync < host.disk.sync.usual_longest() {
            return Ok(());
        }
        self.on_transient_fault(
            TransientFault::LateHost(host.id),
            Time(host.sync_due.0.saturating_sub(duration.0)),
            host.sync_due,
        )
    }

    /// Reports a transient fault if a host takes too long to encode or decode a state.
    pub(crate) fn on_work(&mut self, node: NodeId, now: Time, duration: Span) -> Result<(), Stop> {
        if duration <= self.grading.thresholds.work {
            Ok(())
        } else {
            self.on_transient_fault(TransientFault::LateHost(node), now, now + duration)
        }
    }

    fn on_transient_fault(
        &mut self,
        transient_fault: TransientFault,
        at: Time,
        until: Time,
    ) -> Result<(), Stop> {
        self.observe(&Observation::TransientFault { transient_fault, at, until })
    }
}

impl<R: Replica> WorldView<'_, R> {
    fn grade_of(&self, host: &Host<R>, limits: &Thresholds) -> HostGrade {
        if host.replica.is_none() || host.paused {
            HostGrade::Stopped
        } else if host.holds_syncs
            || limits.usual_sync < host.disk.sync.usual_longest()
            || self.is_held_up_by_disk(host, limits)
        {
            HostGrade::SlowDisk
        } else if !self.is_fast(host, limits) {
            HostGrade::Slow
        } else if self.effects.fault_points.can_fire_again(host.id, self.now) {
            HostGrade::Disturbed
        } else {
            HostGrade::Reliable
        }
    }

    /// Whether a host handles a message soon after its arrival.
    pub(super) fn is_fast(&self, host: &Host<R>, limits: &Thresholds) -> bool {
        host.cpu.duration(Work::default()) <= limits.step && !self.is_held_up_by_disk(host, limits)
    }

    /// Whether a message may wait too long behind the blocking syncs of a node: one for each client, and a few more.
    #[inline]
    fn is_held_up_by_disk(&self, host: &Host<R>, limits: &Thresholds) -> bool {
        if !self.declaration.design.blocking_sync {
            return false;
        }
        let syncs = EXTRA_BLOCKING_SYNCS
            + u64::from(self.scenario.workload.as_ref().map_or(0, |workload| workload.clients));
        let sync = &host.disk.sync;
        let longest_wait = sync.longest().0.max(sync.usual_longest().0.saturating_mul(syncs));
        host.holds_syncs || limits.usual_sync.0 < longest_wait
    }
}

//! Variations: dimensions that the generators of short runs share. They are added to a finished schedule, so that no generator
//! has to think of them, and that each of them meets every plot.
//!
//! - The cluster has an even size.
//! - Learners stay at the side of the first leader, whatever happens to its links.
//! - The roles of some members change just before a fault, which may leave a joint configuration in force for long.
//! - Clients act at the very moment of an operator's request.
//! - The sender of a held message is lost when that message arrives.
//! - Operators check the cluster after a change of its members.
//! - Clients read at the followers for some election timeouts after the last move.
//! - The cluster [recovers on a slow network](super::slow_recovery), or sends very frequent heartbeats.

use super::operators::is_operator_request;
use super::schedule::{Schedule, millis};
use super::script::{LATENCY, ROUNDS, Script};
use crate::base::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::base::shared_sort::{SharedSort, tree_of};
use crate::base::time::Span;
use crate::scenarios::Scenario;
use crate::scenarios::model::{
    Action, CommandName, Distribution, ReadModeName, Rule, TimelineEvent, Verdict,
};
use crate::scenarios::scalar::Target;

/// One in so many runs that change the membership end with the recovery check.
const RECOVERY_CHECKS: u64 = 8;

/// One in so many runs without a workload end with reads at the followers.
const FOLLOWER_READS: u64 = 24;

/// The longest election timeouts for which those reads last. That is enough to judge `node_availability`.
const FOLLOWER_READ_TIMEOUTS: u64 = 9;

/// One in so many runs recover on a slow network.
const SLOW_RECOVERIES: u64 = 16;

/// One in so many short runs have very frequent heartbeats.
const FREQUENT_HEARTBEATS: u64 = 100;

impl Script<'_> {
    /// Whether a variation that has these odds is made.
    pub(crate) fn varies(&mut self, one_in: u64) -> bool {
        self.variations.as_mut().is_some_and(|draw| draw.one_in(one_in))
    }

    /// Varies the scenario, whose timeline and rules are complete.
    pub(super) fn vary(&mut self) {
        let Some(draw) = self.variations.take() else { return };
        let [reads_at_followers, is_slow, has_frequent_heartbeats] =
            [FOLLOWER_READS, SLOW_RECOVERIES, FREQUENT_HEARTBEATS].map(|odds| self.draw.is_extreme(odds));
        self.draw = draw;
        self.schedule = Schedule::within(&self.system.declaration, &self.scenario.timeline, Span::ZERO);
        self.schedule.end = Some(self.scenario.duration);
        // Runs with a lasting fault are few, and only they show a leader that its learners keep from stepping down.
        let is_long = self.time_to_notice(0) <= self.scenario.duration;
        if self.draw.one_in(if is_long { 3 } else { 8 }) {
            self.add_leaders_learners();
        }
        // A run without this check may have lost a disk, or have a clock under which no Raft survives a change.
        if self.draw.one_in(8) && self.scenario.liveness.check {
            self.change_roles_before_a_fault();
        }
        if self.draw.one_in(5) && self.go_to_any(self.times_of(is_operator_request)) {
            self.clients_at_this_moment(&[Target::Leader, Target::Leader, Target::Any]);
        }
        if self.draw.one_in(10) {
            self.lose_sender_of_held_message();
        }
        self.scenario.timeline.append(&mut self.schedule.events);
        self.scenario.timeline.sort_shared_by_key(|event| event.at);
        if !self.scenario.liveness.check {
            return;
        }
        let is_change = |event: &TimelineEvent| matches!(event.action, Action::ChangeMembership { .. });
        if self.scenario.timeline.iter().any(is_change) && self.draw.one_in(RECOVERY_CHECKS) {
            self.check_recovery();
        }
        if reads_at_followers && !is_long && !has_frequent_heartbeats {
            self.read_at_followers();
        }
        if is_slow {
            self.slow_down_recovery();
        }
        if has_frequent_heartbeats && !is_long {
            self.hasten_heartbeats();
        }
    }

    /// The last client can turn to the leader, so it doesn't notice a follower that the moves have left unable to answer.
    fn read_at_followers(&mut self) {
        let Scenario { cluster, duration, workload, .. } = &mut self.scenario;
        let Some(workload) = workload.as_mut().filter(|workload| workload.start == *duration) else { return };
        // With more heartbeats, the wait would cost more than the moves.
        let is_cheap = cluster.election_timeout_min <= cluster.heartbeat_interval * 8;
        if is_cheap && self.system.has(Feature::FollowerReads) {
            *duration += cluster.election_timeout_max * FOLLOWER_READ_TIMEOUTS;
            workload.think_time = Distribution::Constant(cluster.election_timeout_min / 2);
            workload.attempt_timeout = cluster.election_timeout_min / 2;
            workload.commands = tree_of([(CommandName::Get, 1)]);
            workload.reads = tree_of([(ReadModeName::Follower, 1)]);
        }
    }

    fn change_roles_before_a_fault(&mut self) {
        use FaultKind::*;
        let mut times = self.times_of(|action| {
            matches!(
                action.fault_kind(),
                Some(Partition | Cut | Sever | Isolate | Clog | Crash | Pause | SlowDisk)
            )
        });
        times.extend(self.scenario.rules.iter().filter_map(|rule| rule.after));
        if !self.scenario.nemesis.is_empty() {
            times.push(Span::millis(self.draw.below(millis(self.scenario.duration))));
        }
        times.retain(|time| ROUNDS < *time);
        if self.go_to_any(times) {
            self.schedule.now.0 -= self.draw.below(4) * LATENCY.0;
            self.change_roles(Target::Leader);
            if self.draw.one_in(2) {
                self.clients_at_this_moment(&[Target::Leader]);
            }
        }
    }

    fn lose_sender_of_held_message(&mut self) {
        let last_arrival = |rule: &Rule| {
            let (Verdict::Delay(delay) | Verdict::Duplicate(delay)) = rule.verdict else { return None };
            Some((rule.from?, Span(rule.before?.0 + delay.0)))
        };
        let arrivals = Vec::from_iter(self.scenario.rules.iter().filter_map(last_arrival));
        if !arrivals.is_empty() {
            let (sender, at) = self.draw.any_of(&arrivals);
            self.schedule.now = Span(at.0.saturating_sub(self.draw.below(8) * LATENCY.0));
            self.schedule.act(Action::Crash(vec![sender]));
        }
    }

    fn times_of(&self, is_wanted: fn(&Action) -> bool) -> Vec<Span> {
        let time = |event: &TimelineEvent| is_wanted(&event.action).then_some(event.at);
        self.scenario.timeline.iter().filter_map(time).collect()
    }

    /// Returns false if there is no time to go to.
    fn go_to_any(&mut self, times: Vec<Span>) -> bool {
        if !times.is_empty() {
            self.schedule.now = self.draw.any_of(&times);
        }
        !times.is_empty()
    }
}

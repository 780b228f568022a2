//! Variations that all generators of short runs share. They are added to a finished schedule, so no generator has to handle them,
//! and each of them is combined with every plot.
//!
//! - The cluster has an even size.
//! - Learners stay at the side of the first leader, whatever happens to its links.
//! - The roles of some members change just before a fault, which may leave a joint configuration in force for long.
//! - Clients act at the very moment of an operator's request.
//! - The sender of a held message is lost when that message arrives.
//! - Operators check the cluster after a change of its members.
//! - Clients read at the followers for some election timeouts after the last move.
//! - The cluster [recovers on a slow network](super::slow_recovery), or sends very frequent heartbeats.

use super::draw::Draw;
use super::draw::Odds::{self, OneIn};
use super::operators::is_operator_request;
use super::schedule::{Schedule, millis};
use super::script::{LATENCY, SETTLE_TIME, Script};
use seaworthy_engine::base::collections::shared_sort::{SharedSort, tree_of};
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{
    Action, CommandName, Distribution, ReadModeName, Rule, TimelineEvent, Verdict,
};
use seaworthy_engine::scenarios::scalar::Target;

const LEARNERS_IN_LONG_RUN: Odds = OneIn(3);
const LEARNERS_IN_SHORT_RUN: Odds = OneIn(8);
const CHANGE_ROLES_BEFORE_FAULT: Odds = OneIn(8);
const CLIENTS_DURING_OPERATOR_REQUEST: Odds = OneIn(5);
const LOSE_SENDER_OF_HELD_MESSAGE: Odds = OneIn(10);
const RECOVERY_CHECK_AFTER_CHANGE: Odds = OneIn(8);
const CLIENTS_DURING_ROLE_CHANGE: Odds = OneIn(2);

// These variations make a run much longer, so they count as extremes.
const FOLLOWER_READS: Odds = OneIn(24);
const SLOW_RECOVERY: Odds = OneIn(16);
const FREQUENT_HEARTBEATS: Odds = OneIn(100);

/// How long the reads at the followers last, in longest election timeouts. That is enough to judge `node_availability`.
const FOLLOWER_READ_TIMEOUTS: u64 = 9;

/// With more heartbeats than this, the reads at the followers would cost more than the moves.
const HEARTBEATS_PER_TIMEOUT_MAX: u64 = 8;

impl Script<'_> {
    /// Draws whether to make a variation that has these odds. A script without variations never does.
    pub(crate) fn chooses_variation(&mut self, odds: Odds) -> bool {
        self.variations.as_mut().is_some_and(|draw| draw.happens(odds))
    }

    pub(crate) fn enable_variations(&mut self) {
        // The inverted seed gives the variations other random numbers than the moves.
        self.variations = Some(Draw::seeded(!self.seed));
    }

    /// Keeps the variations out of a plot that they would spoil.
    pub(crate) fn disable_variations(&mut self) {
        self.variations = None;
    }

    /// Varies the scenario, whose timeline and rules are complete.
    pub(super) fn add_variations(&mut self) {
        let Some(draw) = self.variations.take() else { return };
        let reads_at_followers = self.draw.chooses_extreme(FOLLOWER_READS);
        let is_slow = self.draw.chooses_extreme(SLOW_RECOVERY);
        let has_frequent_heartbeats = self.draw.chooses_extreme(FREQUENT_HEARTBEATS);
        // From here on, moves use the variations' random numbers, and go into a new schedule that is merged into the timeline
        // below.
        self.draw = draw;
        self.schedule = Schedule::within(&self.system.declaration, &self.scenario.timeline, Span::ZERO);
        self.schedule.end = Some(self.scenario.duration);
        // Runs with a lasting fault are rare, and only they can show a leader that fails to step down because learners answer it.
        let is_long = self.time_to_detect_stall() <= self.scenario.duration;
        if self.draw.happens(if is_long { LEARNERS_IN_LONG_RUN } else { LEARNERS_IN_SHORT_RUN }) {
            self.add_leaders_learners();
        }
        // Roles change only if liveness is checked. Any other run may have lost a disk, or have a clock under which no Raft
        // survives a change.
        if self.draw.happens(CHANGE_ROLES_BEFORE_FAULT) && self.scenario.liveness.check {
            self.change_roles_before_a_fault();
        }
        if self.draw.happens(CLIENTS_DURING_OPERATOR_REQUEST) {
            self.add_clients_during_an_operator_request();
        }
        if self.draw.happens(LOSE_SENDER_OF_HELD_MESSAGE) {
            self.lose_sender_of_held_message();
        }
        self.scenario.timeline.append(&mut self.schedule.events);
        self.scenario.timeline.sort_shared_by_key(|event| event.at);
        if !self.scenario.liveness.check {
            return;
        }
        let is_change = |event: &TimelineEvent| matches!(event.action, Action::ChangeMembership { .. });
        if self.scenario.timeline.iter().any(is_change) && self.draw.happens(RECOVERY_CHECK_AFTER_CHANGE) {
            self.enable_recovery_check();
        }
        if reads_at_followers && !is_long && !has_frequent_heartbeats {
            self.read_at_followers();
        }
        if is_slow {
            self.slow_down_recovery();
        }
        if has_frequent_heartbeats && !is_long {
            self.speed_up_heartbeats();
        }
    }

    /// Makes the client that starts after the faults read at the followers. Otherwise it would turn to the leader, and not notice a
    /// follower that the moves have left unable to answer.
    fn read_at_followers(&mut self) {
        let Scenario { cluster, duration, workload, .. } = &mut self.scenario;
        let Some(workload) = workload else { return };
        let starts_after_faults = workload.start == *duration;
        if !starts_after_faults {
            return;
        }
        let is_cheap =
            cluster.election_timeout_min <= cluster.heartbeat_interval * HEARTBEATS_PER_TIMEOUT_MAX;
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
        times.retain(|time| SETTLE_TIME < *time);
        if times.is_empty() {
            return;
        }
        let start_of_fault = self.draw.any_of(&times);
        let head_start = LATENCY * self.draw.below(4);
        self.schedule.now = start_of_fault - head_start;
        self.change_roles(Target::Leader);
        if self.draw.happens(CLIENTS_DURING_ROLE_CHANGE) {
            self.add_concurrent_requests(&[Target::Leader]);
        }
    }

    fn add_clients_during_an_operator_request(&mut self) {
        let times = self.times_of(is_operator_request);
        if !times.is_empty() {
            self.schedule.now = self.draw.any_of(&times);
            self.add_concurrent_requests(&[Target::Leader, Target::Leader, Target::Any]);
        }
    }

    fn lose_sender_of_held_message(&mut self) {
        let sender_and_last_arrival = |rule: &Rule| {
            let (Verdict::Delay(delay) | Verdict::Duplicate(delay)) = rule.verdict else { return None };
            Some((rule.from?, rule.before? + delay))
        };
        let arrivals = Vec::from_iter(self.scenario.rules.iter().filter_map(sender_and_last_arrival));
        if !arrivals.is_empty() {
            let (sender, arrival) = self.draw.any_of(&arrivals);
            let head_start = LATENCY * self.draw.below(8);
            self.schedule.now = arrival - head_start;
            self.schedule.act(Action::Crash(vec![sender]));
        }
    }

    fn times_of(&self, is_wanted: fn(&Action) -> bool) -> Vec<Span> {
        let time = |event: &TimelineEvent| is_wanted(&event.action).then_some(event.at);
        self.scenario.timeline.iter().filter_map(time).collect()
    }
}

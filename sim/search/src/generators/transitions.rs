//! Small scenarios around one transition of a cluster: a node that has fallen behind returns, or a rival replaces the
//! leader.
//!
//! Most of the protocol runs only in the few round trips of such a transition. The swarm draws the times of its faults
//! independently, so that a second fault rarely happens in those round trips. Here all faults do.

use super::language::absences::Absence;
use super::language::draw::Odds::{self, AllButOneIn, Always, OneIn};
use super::language::draw::Weighted;
use super::language::schedule::{FIRST_CLIENT, millis};
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::language::timed_runs::Operations;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, CRASH_POINTS, Distribution, InitialDisk, ReadModeName};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use std::ops::RangeInclusive;

/// The run is about a follower that catches up, and not about a contested election.
const CATCH_UP_PLOT: Odds = OneIn(2);

/// Even the longest latency is no reason for a change of leader, so leader stability can be checked.
const LATENCY_MILLIS: [u64; 3] = [2, 6, 12];

const FIRST_NODE_AS_VICTIM: Odds = OneIn(2);
const REPEAT_EARLIER_MESSAGES: Odds = OneIn(2);

// The absence.
const AWAY_FROM_START: Odds = OneIn(2);
const DEPARTURE_MILLIS: RangeInclusive<u64> = 120..=200;
const RETURN_MILLIS: RangeInclusive<u64> = 260..=360;
const AHEAD_IN_TERM: Odds = AllButOneIn(3);
const TERMS_ALONE: RangeInclusive<u64> = 1..=8;

// What happens around the absence.
const FIRST_WRITE_MILLIS: u64 = 100;
const FIRST_READER: u32 = FIRST_CLIENT + 10;
/// How long the faults around the return may last, and how long a run of medium length goes on after the return.
const AFTERMATH_TIMEOUTS: u64 = 6;
const LOSS_PPM: [u32; 2] = [200_000, 400_000];
const FADING_LATENCY_MILLIS: RangeInclusive<u64> = 15..=40;
const WRITES: RangeInclusive<u64> = 3..=8;
const READS: RangeInclusive<u64> = 4..=12;
const READ_BEFORE_DEPARTURE: Odds = OneIn(2);
const DISTURBANCES_IN_LONG_RUN: RangeInclusive<u64> = 0..=1;
const DISTURBANCES_IN_SHORT_RUN: RangeInclusive<u64> = 1..=3;
const DISTURBANCES: Weighted<Disturbance> = &[
    (Disturbance::FollowerOutage, 1),
    (Disturbance::LeaderOutage, 1),
    (Disturbance::LeaderCrash, 1),
    (Disturbance::MessageLoss, 2),
    (Disturbance::SlowDisk, 1),
    (Disturbance::CrashDuringWrite, 2),
    (Disturbance::Transfer, 1),
    (Disturbance::UnansweredTransfer, 1),
    (Disturbance::FadingLeader, 1),
    (Disturbance::OperatorRequest, 1),
];

/// What goes wrong at about the time when the absent follower returns.
#[derive(Clone, Copy)]
enum Disturbance {
    FollowerOutage,
    LeaderOutage,
    LeaderCrash,
    MessageLoss,
    SlowDisk,
    CrashDuringWrite,
    Transfer,
    /// The leader does not learn how its transfer ends.
    UnansweredTransfer,
    /// The links become slow, and then those from the leader fail.
    FadingLeader,
    OperatorRequest,
}

pub(super) fn write(script: &mut Script<'_>) {
    // This draw is thrown away. Without it, some seeds would give the same scenario here and in `message-orders`.
    script.draw.below(2);
    if script.draw.happens(CATCH_UP_PLOT) || !script.allows_contested_election() {
        script.disturbed_catch_up();
    } else {
        script.contested_election();
    }
}

impl Script<'_> {
    /// The other nodes continue without a follower, and usually compact the entries that it lacks. Its snapshot takes a few
    /// round trips. In those, messages are lost, old ones arrive again, a disk is slow, a node crashes, or the leader changes.
    fn disturbed_catch_up(&mut self) {
        self.cluster_with_short_timeouts();
        self.choose(&[
            Nodes(&[(3, 7), (5, 1)]),
            PreVote(AllButOneIn(3)),
            Leases(Always),
            SnapshotInterval(&[(1, 2), (2, 2), (4, 3), (1_000, 1)]),
            ChunkBytes(&[(32, 2), (64, 2), (65_536, 1)]),
        ]);
        // Node 1 is often the victim: many leaders serve their followers in the order of their numbers, so it can delay all others.
        self.victim = if self.draw.happens(FIRST_NODE_AS_VICTIM) { 1 } else { self.any_node() };
        self.leader = if self.victim == 2 { 1 } else { 2 };
        let latency = self.draw.any_of(&LATENCY_MILLIS);
        let absence = self.plan_absence(latency);
        let Absence { node, from, until, catch_up_time } = absence;
        // The run ends during the transition, soon after it, or so late that a stalled cluster is detected.
        let soon = millis(self.timeouts(AFTERMATH_TIMEOUTS));
        let late = millis(self.time_to_detect_stall());
        let time_after_return = self.draw.of(&[(0, 1), (catch_up_time, 1), (soon, 2), (late, 1)]);
        let is_long = time_after_return == late;
        self.end_at(Span::millis(until + time_after_return));

        self.reorder_messages(latency);
        self.campaign_first(Target::Node(self.leader));
        self.at(from).outage(node, until);
        self.operations_around_absence(absence);
        if is_long {
            self.lasting_fault_around_return(absence);
        }
        let disturbances = if is_long {
            self.draw.in_range(DISTURBANCES_IN_LONG_RUN)
        } else {
            self.draw.count(DISTURBANCES_IN_SHORT_RUN)
        };
        for _ in 0..disturbances {
            self.fault_around_return(absence);
        }
        // With this delay, the copies of the messages from the beginning of the absence arrive while the follower catches up.
        let delay = until - from.max(FIRST_WRITE_MILLIS) + self.draw.below(catch_up_time);
        // A long run gets no copies. Their rule would make the network count as disturbed, so leader stability would not be
        // checked.
        if !is_long && self.draw.happens(REPEAT_EARLIER_MESSAGES) {
            self.at(until).repeat_earlier_messages(None, delay);
        }
        self.few_clients(Operations::ForEachVoter);
        self.small_disks();
        self.fast_network();
        self.choose(&[SurvivingQuorum(OneIn(2))]);
    }

    /// The victim is away from the start, or leaves after the first election.
    fn plan_absence(&mut self, latency: u64) -> Absence {
        let from = if self.draw.happens(AWAY_FROM_START) { 0 } else { self.draw.in_range(DEPARTURE_MILLIS) };
        let until = self.draw.in_range(RETURN_MILLIS);
        if from == 0 && self.draw.happens(AHEAD_IN_TERM) {
            // The victim has campaigned alone, so it is behind in its log but ahead in its term.
            let term = self.draw.count(TERMS_ALONE);
            self.start_from(vec![InitialDisk { node: self.victim, term, vote: None, log: Vec::new() }]);
        }
        let catch_up_time = millis(self.scenario.cluster.heartbeat_interval) + 4 * latency;
        Absence { node: Target::Node(self.victim), from, until, catch_up_time }
    }

    /// Adds writes that the follower misses, and reads that it gets shortly before it leaves and after it has returned.
    fn operations_around_absence(&mut self, absence: Absence) {
        let Absence { node, from, until, catch_up_time } = absence;
        for client in (FIRST_CLIENT..).take(self.draw.count(WRITES) as usize) {
            let command = format!("SET a0 {client}");
            self.at_any(from.max(FIRST_WRITE_MILLIS), until + 2 * catch_up_time);
            self.schedule.act(Action::Invoke { client, command, node: None, stay: false, read: None });
        }
        let is_away_from_start = from == 0;
        if is_away_from_start {
            return;
        }
        let node = Some(node);
        let read = Some(ReadModeName::Follower);
        for client in (FIRST_READER..).take(self.draw.in_range(READS) as usize) {
            let offset = self.draw.below(catch_up_time);
            let time = if self.draw.happens(READ_BEFORE_DEPARTURE) { from - offset } else { until + offset };
            self.schedule.at(time);
            self.schedule.act(Action::Invoke { client, command: "GET a0".into(), node, stay: true, read });
        }
    }

    fn fault_around_return(&mut self, absence: Absence) {
        let Absence { node, until, catch_up_time, .. } = absence;
        let before = until - self.draw.between(1, catch_up_time);
        let during = until + self.draw.below(catch_up_time);
        let end = during + self.draw.below(millis(self.timeouts(AFTERMATH_TIMEOUTS)));
        let cut = |from, to| Action::Cut { from: vec![from], to: vec![to] };
        match self.draw.of(DISTURBANCES) {
            Disturbance::FollowerOutage => self.at(during).outage(node, end),
            Disturbance::LeaderOutage => self.at(during).outage(Target::Leader, end),
            Disturbance::LeaderCrash => {
                self.at_any(before, during).schedule.act(Action::Crash(vec![Target::Leader]))
            }
            Disturbance::MessageLoss => {
                let loss = Ppm::new(self.draw.any_of(&LOSS_PPM));
                self.schedule.at(until).act_until(Action::Loss(loss), end);
            }
            Disturbance::SlowDisk => {
                let sync = Distribution::Constant(Span::millis(catch_up_time));
                self.schedule.at(before).act(Action::SlowDisk { node, sync });
            }
            Disturbance::CrashDuringWrite => {
                let point = self.draw.any_of(&CRASH_POINTS);
                self.choose(&[Files(Always)]);
                self.schedule.at(before).act_until(Action::CrashAt { node, point }, end);
            }
            Disturbance::Transfer => {
                self.at_any(before, during).schedule.act(Action::TransferLeadership(Target::AFollower))
            }
            Disturbance::UnansweredTransfer => {
                self.schedule.at(during).act(Action::TransferLeadership(Target::AFollower));
                self.schedule.act_until(cut(Target::Followers, Target::Leader), end);
            }
            Disturbance::FadingLeader => {
                let slow = self.draw.in_range(FADING_LATENCY_MILLIS);
                self.at(before - catch_up_time).set_latency(slow);
                self.at(during).set_latency(1);
                self.schedule.act_until(cut(Target::Leader, Target::Followers), end);
            }
            Disturbance::OperatorRequest => self.at(during).operator_request(),
        }
    }
}

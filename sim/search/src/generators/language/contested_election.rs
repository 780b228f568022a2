//! A timed run in which everything happens around one change of leader.
//!
//! Leases, reads and uncommitted entries are at risk for a few round trips: while one node still leads and another is
//! being elected. Events at independent times hardly ever meet there. So here a leader loses its links one after the
//! other, a rival campaigns again and again, and operations and faults are drawn close to that moment.

use super::draw::Odds::{self, AllButOneIn, Always, Never, OneIn};
use super::draw::{Weighted, only};
use super::schedule::{FIRST_CLIENT, millis};
use super::script::Script;
use super::settings::Setting::*;
use super::timed_runs::Operations;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, ReadModeName};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

// The times of the run, in milliseconds.
/// From this time on, the leader is established.
const ESTABLISHED_TIME: u64 = 250;
/// The leader loses its last link.
const CHANGE_TIME: u64 = 600;
const END_TIME: u64 = 1_000;
/// A link that outlasts the change is lost within this time, and a healing comes within it too.
const AFTERMATH: u64 = 300;
const TRANSFER_TO_LEADER_TIME: u64 = ESTABLISHED_TIME - 50;
const REPETITION_DELAYS: RangeInclusive<u64> = CHANGE_TIME - ESTABLISHED_TIME..=CHANGE_TIME - 50;

// All nodes are alike at first, so fixed roles exclude no schedule.
const LEADER: Target = Target::Node(1);
const LAST_FOLLOWER_NUMBER: u64 = 2;
/// The follower that keeps its link to the leader until the change.
const LAST_FOLLOWER: Target = Target::Node(LAST_FOLLOWER_NUMBER);
/// The follower that loses its link earlier.
const FIRST_CUT_OFF: Target = Target::Node(3);
const NODES: u64 = 3;

// The run.
const SHORT_TIMEOUT_WITH_CHECK_QUORUM: Odds = OneIn(2);
const LATENCY_MILLIS: Weighted<u64> = &[(4, 2), (12, 2), (30, 2)];
const FIRST_LEADERS: Weighted<Target> = &[(LEADER, 1), (LAST_FOLLOWER, 2)];
const REPEAT_EARLY_MESSAGES: Odds = AllButOneIn(3);

// The contest.
const LEADER_KEEPS_LAST_LINK_LONGER: Odds = OneIn(4);
const TRANSFER_TO_RIVAL: Odds = OneIn(3);
const CUT_ONE_DIRECTION: Odds = OneIn(3);
const CAMPAIGNS_WITH_CHECK_QUORUM: u64 = 20;
const FAST_LINKS_FOR_ELECTION: Odds = AllButOneIn(3);

// What happens around the change.
const OPERATION_COUNTS: RangeInclusive<u64> = 4..=12;
/// Later writes get keys of their own, because too many open writes to one key would leave linearizability undecided.
const OPERATIONS_ON_SHARED_KEY: u32 = 8;
const OPERATIONS: Weighted<Operation> = &[
    (Operation::EarlyWriteAtLeader, 2),
    (Operation::WriteAtRival, 1),
    (Operation::ReadAnywhere, 1),
    (Operation::ReadAtRival, 2),
    (Operation::LateWriteAtLeader, 1),
];
const DISTURBANCE_COUNTS: RangeInclusive<u64> = 0..=2;
const DISTURBANCES: Weighted<Disturbance> = &[
    (Disturbance::ShortCrash, 2),
    (Disturbance::LostDisk, 1),
    (Disturbance::Healing, 1),
    (Disturbance::OperatorRequest, 2),
    (Disturbance::LeaderReturns, 2),
];
const DISTURBED_NODES: Weighted<Target> = &[(LEADER, 1), (LAST_FOLLOWER, 2), (FIRST_CUT_OFF, 1)];

#[derive(Clone, Copy)]
enum Operation {
    /// A write at the leader, which comes before the change if the rival can still receive it.
    EarlyWriteAtLeader,
    LateWriteAtLeader,
    WriteAtRival,
    ReadAtRival,
    ReadAnywhere,
}

#[derive(Clone, Copy)]
enum Disturbance {
    ShortCrash,
    LostDisk,
    Healing,
    OperatorRequest,
    /// The former leader returns as a candidate, with the entries that only it holds.
    LeaderReturns,
}

impl Script<'_> {
    pub(crate) fn allows_contested_election(&self) -> bool {
        self.system.declaration.supports_voters(NODES)
    }

    /// Writes the whole run, with its settings.
    pub(crate) fn contested_election(&mut self) {
        if self.draw.happens(SHORT_TIMEOUT_WITH_CHECK_QUORUM) {
            self.choose(&[TimeoutMillis(120), HeartbeatMillis(&[(20, 1), (50, 2)]), CheckQuorum(Always)]);
        } else {
            self.choose(&[TimeoutMillis(3_000), HeartbeatMillis(&[(50, 1), (200, 1)]), CheckQuorum(Never)]);
        }
        self.choose(&[Nodes(&only(NODES))]);
        self.small_limits(Always);
        self.end_at(Span::millis(END_TIME));
        self.start_from_any_logs(OneIn(3));
        self.few_clients(Operations::One);
        let latency = self.draw.of(LATENCY_MILLIS);
        self.establish_leader(latency);
        let rival = self.contest_leader(latency);
        // Leave out the operations if they would keep the rival from winning. With CheckQuorum, a rival that was cut off first has
        // to wait so long that it would miss every write.
        if rival == LAST_FOLLOWER || !self.scenario.cluster.check_quorum {
            self.operations_around_change(latency, rival);
        }
        for _ in 0..self.draw.in_range(DISTURBANCE_COUNTS) {
            self.fault_around_change(latency);
        }
        // The first messages of the last follower, which may have led then, arrive again around the change.
        let delay = self.draw.in_range(REPETITION_DELAYS);
        if self.draw.happens(REPEAT_EARLY_MESSAGES) {
            self.at(ESTABLISHED_TIME).repeat_earlier_messages(Some(LAST_FOLLOWER_NUMBER), delay);
        }
        self.choose(&[SurvivingQuorum(OneIn(3))]);
        self.fast_network();
        self.small_disks();
    }

    fn establish_leader(&mut self, latency: u64) {
        // A node that starts may have granted a lease before, so it doesn't vote until that lease would have expired.
        let start = if self.scenario.cluster.check_quorum { millis(self.timeouts(1)) } else { 0 };
        let first_leader = self.draw.of(FIRST_LEADERS);
        self.schedule.at(start).act(Action::Campaign(first_leader));
        self.schedule.at(TRANSFER_TO_LEADER_TIME).act(Action::TransferLeadership(LEADER));
        self.at(ESTABLISHED_TIME).reorder_messages(latency);
    }

    /// The leader loses its links, and a rival campaigns. Returns the rival.
    fn contest_leader(&mut self, latency: u64) -> Target {
        self.at_any(ESTABLISHED_TIME, CHANGE_TIME).lose_link(FIRST_CUT_OFF);
        let rival = self.draw.any_of(&[FIRST_CUT_OFF, LAST_FOLLOWER]);
        // Without CheckQuorum a follower votes for the rival while it still hears the leader.
        let votes_anyway = rival == FIRST_CUT_OFF && !self.scenario.cluster.check_quorum;
        let keeps_link = votes_anyway || self.draw.happens(LEADER_KEEPS_LAST_LINK_LONGER);
        let later = if keeps_link { self.draw.below(AFTERMATH) } else { 0 };
        self.at(CHANGE_TIME + later).lose_link(LAST_FOLLOWER);
        self.campaign_repeatedly(rival, latency);
        if self.draw.happens(TRANSFER_TO_RIVAL) {
            self.schedule
                .at(CHANGE_TIME - self.draw.between(1, latency / 2))
                .act(Action::TransferLeadership(rival));
        }
        rival
    }

    fn lose_link(&mut self, follower: Target) {
        let leader = vec![LEADER];
        let follower = vec![follower];
        if self.draw.happens(CUT_ONE_DIRECTION) {
            self.schedule.act(Action::Cut { from: leader, to: follower });
        } else {
            self.schedule.act(Action::Sever { between: leader, and: follower });
        }
    }

    fn campaign_repeatedly(&mut self, rival: Target, mut latency: u64) {
        // Mostly speed up the links: a lease is most at risk if it was granted over slow links, and the election uses fast ones.
        if self.wanted.leases && self.draw.happens(FAST_LINKS_FOR_ELECTION) {
            self.at(CHANGE_TIME).set_latency(1);
            latency = 3;
        }
        let first = CHANGE_TIME - latency + self.draw.below(3 * latency);
        let pause = self.draw.between(2 * latency, 4 * latency);
        let count = if self.scenario.cluster.check_quorum {
            CAMPAIGNS_WITH_CHECK_QUORUM
        } else {
            self.draw.between(1, 4)
        };
        self.at(first).campaigns(rival, count, pause);
    }

    /// The node campaigns `count` times, with a `pause` in milliseconds after each.
    fn campaigns(&mut self, node: Target, count: u64, pause: u64) {
        for _ in 0..count {
            self.schedule.act(Action::Campaign(node));
            self.schedule.wait(Span::millis(pause));
        }
    }

    /// Adds writes at the leader and at the rival, and reads at any node.
    fn operations_around_change(&mut self, latency: u64, rival: Target) {
        use Operation::*;
        for number in 0..self.draw.in_range(OPERATION_COUNTS) as u32 {
            let after = CHANGE_TIME + self.draw.below(8 * latency);
            // An operation without a read mode is a write.
            let (at, node, read) = match self.draw.of(OPERATIONS) {
                EarlyWriteAtLeader if rival == LAST_FOLLOWER => {
                    (CHANGE_TIME - self.draw.below(6 * latency), LEADER, None)
                }
                EarlyWriteAtLeader | LateWriteAtLeader => {
                    (CHANGE_TIME + self.draw.below(4 * latency), LEADER, None)
                }
                WriteAtRival => (after, rival, None),
                ReadAnywhere => (after, Target::Any, Some(ReadModeName::Follower)),
                ReadAtRival => (after, rival, Some(ReadModeName::Leader)),
            };
            let client = FIRST_CLIENT + number;
            let stay = node == LEADER;
            let key = if number < OPERATIONS_ON_SHARED_KEY { 0 } else { client };
            let command = if read.is_some() { "GET a0".into() } else { format!("SET a{key} {client}") };
            self.schedule.at(at).act(Action::Invoke { client, command, node: Some(node), stay, read });
        }
    }

    fn fault_around_change(&mut self, latency: u64) {
        let at = CHANGE_TIME - 2 * latency + self.draw.below(6 * latency);
        let node = self.draw.of(DISTURBED_NODES);
        match self.draw.of(DISTURBANCES) {
            Disturbance::ShortCrash => {
                let restart = at + self.draw.below(2 * latency);
                self.schedule.at(at).act_until(Action::Crash(vec![node]), restart);
            }
            Disturbance::LostDisk if self.may_lose_disk() => self.at(at).lose_disk(node),
            Disturbance::Healing => {
                self.schedule.at(CHANGE_TIME + self.draw.below(AFTERMATH)).act(Action::Heal {})
            }
            Disturbance::LeaderReturns => {
                self.at_any(CHANGE_TIME + 100, CHANGE_TIME + AFTERMATH - 1).restart(LEADER);
                self.schedule.act(Action::Heal {});
                self.campaigns(LEADER, 4, latency);
            }
            Disturbance::OperatorRequest | Disturbance::LostDisk => self.at(at).operator_request(),
        }
    }
}

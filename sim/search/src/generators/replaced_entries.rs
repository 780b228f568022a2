//! A plot of `storage-histories`, in which a node keeps entries that only a minority received. The next leader replaces them at an
//! awkward moment for that node's storage.

use super::language::draw::Odds::{self, Never, OneIn};
use super::language::draw::{Weighted, only};
use super::language::schedule::{Impairment, Messages};
use super::language::script::{LATENCY, SETTLE_TIME, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

/// This is so long that the leader changes only when the schedule says so.
const ELECTION_TIMEOUT: Span = Span::millis(600);

const REPLACE_AFTER_SNAPSHOT: Odds = OneIn(2);

// Replacement during a sync.
const LATENCIES_PER_SYNC: RangeInclusive<u64> = 3..=12;
const WRITES_DURING_SYNC: RangeInclusive<u64> = 1..=3;

// Replacement after a snapshot.
const KEEPER_HAS_NEWER_SNAPSHOT: Odds = OneIn(3);
const WRITES_AFTER_SNAPSHOT: Weighted<u64> = &[(1, 2), (3, 1), (10, 1)];
const KEEPER_IS_UNREACHABLE_AT_FIRST: Odds = OneIn(2);

pub(super) fn write(script: &mut Script<'_>) {
    let follows_snapshot =
        script.system.has(Feature::Snapshots) && script.draw.happens(REPLACE_AFTER_SNAPSHOT);
    let weight_of_five = if follows_snapshot { 1 } else { 4 };
    let nodes = script.draw.of(&[(3, 2), (5, weight_of_five)]);
    script.cluster_of(nodes, ELECTION_TIMEOUT);
    script.choose(&[
        CheckQuorum(Never),
        Leases(Never),
        Learner(Never),
        PreVote(Never),
        HeartbeatMillis(&only(50)),
    ]);
    script.choose(&[SnapshotInterval(&only(1_000)), TrailingEntries(&only(0))]);
    script.choose_victim_and_speeds();
    script.start_first_election();
    script.wait_until_settled();
    let next = script.any_bystander();
    // The keeper is the node that keeps entries which the next leader lacks. With three nodes, only the old leader itself can.
    let keeper = if script.voters.len() < 5 { script.leader } else { script.victim };
    if follows_snapshot {
        script.replace_after_snapshot(keeper, next);
    } else {
        script.replace_during_sync(keeper, next);
    }
}

impl Script<'_> {
    /// The node `keeper` has the stale entries. Its slow syncs span the change of leader, so a sync of the old entries ends after
    /// the new ones have arrived.
    fn replace_during_sync(&mut self, keeper: u64, next: u64) {
        let sync = LATENCY * self.draw.in_range(LATENCIES_PER_SYNC);
        self.schedule.impair(Impairment::SlowDisk(keeper, sync));
        self.let_leader_reach_only(keeper);
        for _ in 0..self.draw.count(WRITES_DURING_SYNC) {
            self.schedule.write_other_key(Target::Node(self.leader));
            self.wait_up_to_hops(1);
        }
        self.schedule.wait(Span::micros(self.draw.below(sync.0 / 1_000)));
        self.elect_without(keeper, next);
        self.write_at_leader();
        self.schedule.wait(sync * 3);
    }

    /// All nodes compact their logs, and the stale entries follow directly behind the snapshot of `keeper`. When it returns, the
    /// new leader may find no common entry in its log, and send a snapshot that `keeper` already covers.
    fn replace_after_snapshot(&mut self, keeper: u64, next: u64) {
        self.commit_writes(1..=2);
        self.schedule.wait(self.heartbeat_round());
        self.schedule.act(Action::TakeSnapshot(Target::All));
        self.schedule.wait(SETTLE_TIME);
        if self.draw.happens(KEEPER_HAS_NEWER_SNAPSHOT) {
            self.commit_writes(1..=2);
            self.schedule.wait(self.heartbeat_round());
            self.schedule.act(Action::TakeSnapshot(Target::Node(keeper)));
        }
        self.let_leader_reach_only(keeper);
        for _ in 0..self.draw.count_of(WRITES_AFTER_SNAPSHOT) {
            self.schedule.write_other_key(Target::Node(self.leader));
        }
        self.schedule.wait(SETTLE_TIME);
        if self.draw.happens(KEEPER_IS_UNREACHABLE_AT_FIRST) {
            // The new leader gets no answer at first, and may fall back to the start of its log.
            self.schedule.impair(Impairment::Drop(Messages::to(keeper)));
        }
        self.elect_without(keeper, next);
        self.commit_writes(0..=2);
        self.wait_one_of(&[Span::ZERO, self.heartbeat_round(), self.timeouts(1)]);
        self.release_all_impairments();
        self.schedule.wait(self.heartbeat_round());
    }

    /// The nodes that lack the entries of the leader and of `keeper` elect `next`.
    fn elect_without(&mut self, keeper: u64, next: u64) {
        if self.scenario.cluster.check_quorum {
            self.restart_all_but(&[next, self.leader, keeper]);
        }
        self.schedule.act(Action::Campaign(Target::Node(next)));
        self.assume_leader_is(next);
        self.schedule.wait(LATENCY * 3);
    }
}

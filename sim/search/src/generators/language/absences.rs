//! The moves by which a node falls behind, and returns.

use super::draw::Odds::{self, OneIn};
use super::draw::Weighted;
use super::moves::Activity;
use super::schedule::{Impairment, Messages};
use super::script::{SETTLE_TIME, Script};
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

const MISSED_WRITES: RangeInclusive<u64> = 1..=4;
const SNAPSHOT_DURING_ABSENCE: Odds = OneIn(2);
const REASONS_TO_LAG: Weighted<ReasonToLag> = &[
    (ReasonToLag::CutOffAsLeader, 2),
    (ReasonToLag::ImpairedReplies, 2),
    (ReasonToLag::ImpairedDisk, 1),
    (ReasonToLag::MissedMessages, 3),
];
const UNCOMMITTED_WRITES: Weighted<u64> = &[(1, 1), (3, 1), (10, 2)];
const OUTAGES: Weighted<Outage> = &[(Outage::Crash, 1), (Outage::Clog, 1), (Outage::Isolation, 3)];

/// The period in which a follower is away in a [timed run](super::timed_runs). All times are in milliseconds.
#[derive(Clone, Copy)]
pub(crate) struct Absence {
    pub(crate) node: Target,
    pub(crate) from: u64,
    pub(crate) until: u64,
    /// The usual time from its return until it has caught up: a heartbeat and a few round trips.
    pub(crate) catch_up_time: u64,
}

#[derive(Clone, Copy)]
enum ReasonToLag {
    /// The leader is cut off, keeps accepting writes, and becomes the victim.
    CutOffAsLeader,
    /// The victim is up to date, but the leader doesn't learn that.
    ImpairedReplies,
    ImpairedDisk,
    MissedMessages,
}

#[derive(Clone, Copy)]
enum Outage {
    Crash,
    Clog,
    Isolation,
}

impl Script<'_> {
    /// The victim misses a write, and perhaps a change of the membership or a snapshot. Then it returns.
    pub(crate) fn let_victim_miss_writes(&mut self) {
        self.isolate_victim();
        for _ in 0..self.draw.count(MISSED_WRITES) {
            self.write_at_leader();
        }
        self.schedule.wait(SETTLE_TIME);
        let cluster = &self.scenario.cluster;
        let has_node_without_vote = (self.voters.len() as u64) < cluster.servers();
        if self.system.has(Feature::MembershipChanges) && has_node_without_vote {
            self.keep_asking_to_change_a_vote();
            self.schedule.wait(self.timeouts(2));
        }
        if self.draw.happens(SNAPSHOT_DURING_ABSENCE) {
            self.perform(Activity::Snapshot);
            self.schedule.wait(SETTLE_TIME);
        }
        self.release_all_impairments();
    }

    /// Another node takes over while the victim hears nothing, for less than an election timeout.
    pub(crate) fn miss_change_of_leader(&mut self) {
        let next = self.any_bystander();
        self.schedule.impair(Impairment::Drop(Messages::to(self.victim)));
        self.elect_reliably(next);
        self.release_all_impairments();
    }

    /// The victim reaches no node until the next release.
    pub(crate) fn isolate_victim(&mut self) {
        self.schedule.impair_with_first_supported(&[
            Impairment::isolation_of(self.victim),
            Impairment::Down(self.victim),
        ]);
    }

    /// Until the next release, the victim falls behind in any way, or keeps entries that no other node has.
    pub(crate) fn fall_behind(&mut self) {
        match self.draw.of(REASONS_TO_LAG) {
            ReasonToLag::CutOffAsLeader => {
                let old = self.leader;
                let next = self.any_bystander();
                self.schedule.wait(SETTLE_TIME);
                self.schedule.impair(Impairment::isolation_of(old));
                for _ in 0..self.draw.count_of(UNCOMMITTED_WRITES) {
                    self.schedule.write(Target::Node(old));
                }
                self.wait_for_election(next);
                self.victim = old;
            }
            ReasonToLag::ImpairedReplies => {
                self.impair_messages(Messages::of_link(self.victim, self.leader), self.victim)
            }
            ReasonToLag::ImpairedDisk => self.impair_disk(self.victim),
            ReasonToLag::MissedMessages => self.impair_victim(),
        }
    }

    /// Until the time `until`, in milliseconds, a node is down or isolated, or its messages are held back.
    pub(crate) fn outage(&mut self, node: Target, until: u64) {
        let fault = match self.draw.of(OUTAGES) {
            Outage::Crash => Action::Crash(vec![node]),
            Outage::Clog => Action::Clog(node),
            Outage::Isolation => Action::Isolate(node),
        };
        self.schedule.act_until(fault, until);
    }
}

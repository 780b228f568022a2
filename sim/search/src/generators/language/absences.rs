//! The moves by which a node falls behind, and returns.

use super::moves::Act;
use super::schedule::{Impairment, Messages};
use super::script::{ROUNDS, Script};
use crate::base::capabilities::Feature;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;

/// When a follower is away in a timed run, in milliseconds.
#[derive(Clone, Copy)]
pub(crate) struct Absence {
    pub(crate) node: Target,
    pub(crate) from: u64,
    pub(crate) until: u64,
    /// The usual time from its return until it has caught up: a heartbeat and a few round trips.
    pub(crate) catch_up_time: u64,
}

impl Script<'_> {
    /// The victim misses a write, and perhaps a change of the membership or a snapshot. Then it returns.
    pub(crate) fn absence(&mut self) {
        self.isolate_victim();
        (0..self.draw.count(1, 4)).for_each(|_| self.write());
        self.schedule.wait(ROUNDS);
        let cluster = &self.scenario.cluster;
        if self.system.has(Feature::MembershipChanges) && (self.voters.len() as u64) < cluster.servers() {
            self.change_membership(false);
            self.schedule.wait(self.timeouts(2));
        }
        if self.draw.one_in(2) {
            self.act(Act::Snapshot);
            self.schedule.wait(ROUNDS);
        }
        self.release(100);
    }

    /// Another node takes over while the victim hears nothing, for less than an election timeout.
    pub(crate) fn miss_change_of_leader(&mut self) {
        let next = self.bystander();
        self.schedule.impair(&[Impairment::Drop(Messages::to(self.victim))]);
        self.appoint(next);
        self.release(100);
    }

    /// The victim reaches no node until the next release.
    pub(crate) fn isolate_victim(&mut self) {
        self.schedule
            .impair(&[Impairment::Separate(self.victim, self.victim), Impairment::Down(self.victim)]);
    }

    /// Until the next release, the victim falls behind in any way, or keeps entries that no other node has.
    pub(crate) fn fall_behind(&mut self) {
        match self.draw.below(8) {
            0 | 1 => {
                // It has led, and taken writes to the last.
                let old = self.leader;
                let next = self.bystander();
                self.schedule.wait(ROUNDS);
                self.schedule.impair(&[Impairment::Separate(old, old)]);
                (0..self.draw.count_of(&[(1, 1), (3, 1), (10, 2)]))
                    .for_each(|_| self.schedule.write(Target::Node(old)));
                self.wait_for_election(next);
                self.victim = old;
            }
            // The leader only takes it to be behind.
            2 | 3 => self.impair_messages(Messages::of_link(self.victim, self.leader), self.victim),
            4 => self.impair_disk(self.victim),
            _ => self.impair_victim(),
        }
    }

    /// Until a given time, a node is down or cut off, or its messages are held back.
    pub(crate) fn outage(&mut self, node: Target, until: u64) {
        let fault = match self.draw.below(5) {
            0 => Action::Crash(vec![node]),
            1 => Action::Clog(node),
            _ => Action::Isolate(node),
        };
        self.schedule.act_until(fault, until);
    }
}

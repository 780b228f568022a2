//! The reads and writes that clients make during and between [episodes](super::episodes).

use super::draw::Odds::{self, OneIn};
use super::script::{SETTLE_TIME, Script};
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::ReadModeName;
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

/// The clients use the keys `a0` to `a2`. With more than one key, some values are old enough to be in a snapshot.
pub(super) const KEYS: u64 = 3;

/// The key that most requests use, and with which the endings probe for stale reads.
pub(super) const MAIN_KEY: u64 = 0;

const REPEAT_FAVOURITE_REQUEST: Odds = OneIn(2);

#[derive(Clone, Copy)]
enum Request {
    Write,
    ReadAtLeader,
    ReadAtVictim,
}

impl Request {
    const ALL: [Self; 3] = [Self::Write, Self::ReadAtLeader, Self::ReadAtVictim];
}

impl Script<'_> {
    /// Clients write at the leader, and read there and at the victim. Some of their requests overlap.
    pub(crate) fn traffic(&mut self, counts: RangeInclusive<u64>) {
        // One kind of request is favoured. Systems number their requests, and mistake a late reply for another only if there were
        // many of its kind.
        let favourite = self.draw.any_of(&Request::ALL);
        for _ in 0..self.draw.count(counts) {
            // The subtraction turns more than half of the draws into 0, which is the main key.
            let key = self.draw.below(2 * KEYS).saturating_sub(KEYS);
            let request = if self.draw.happens(REPEAT_FAVOURITE_REQUEST) {
                favourite
            } else {
                self.draw.any_of(&Request::ALL)
            };
            match request {
                Request::Write => self.write_key(key, self.leader),
                Request::ReadAtLeader => self.read_key(key, self.leader),
                Request::ReadAtVictim => self.read_key(key, self.victim),
            }
            self.wait_one_of(&[Span::millis(2), SETTLE_TIME / 2, SETTLE_TIME]);
        }
    }

    pub(super) fn write_key(&mut self, key: u64, node: u64) {
        let command = format!("SET a{key} v{}", self.schedule.next_client());
        self.schedule.ask(command, Target::Node(node));
    }

    /// Reads a key at `node`. A follower may answer the read itself, if the system supports that.
    pub(super) fn read_key(&mut self, key: u64, node: u64) {
        let has_leases = self.uses_leases();
        let mode = self.draw.of(&[
            (ReadModeName::Leader, if node == self.leader { 1 } else { 0 }),
            (ReadModeName::Follower, 1),
            (ReadModeName::Lease, if has_leases { 4 } else { 0 }),
        ]);
        let is_supported = mode != ReadModeName::Follower || self.system.has(Feature::FollowerReads);
        let mode = if is_supported { mode } else { ReadModeName::Leader };
        self.schedule.read_key(&format!("a{key}"), Target::Node(node), mode);
    }

    /// The leader commits writes one after the other.
    pub(crate) fn commit_writes(&mut self, counts: RangeInclusive<u64>) {
        for _ in 0..self.draw.count(counts) {
            let key = self.draw.below(KEYS);
            self.write_key(key, self.leader);
            self.schedule.wait(SETTLE_TIME);
        }
    }
}

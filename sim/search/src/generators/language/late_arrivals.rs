//! Lets old messages arrive after the cluster has changed, and then sends the requests that would expose the damage.
//!
//! A late message can mislead a leader that has been replaced or a follower that is cut off. It can corrupt a node on which the next
//! quorum depends, or leave a healthy cluster stuck. There is an ending of the run for each of these cases.

use super::draw::Odds::{self, OneIn};
use super::draw::Weighted;
use super::episodes::Episode;
use super::moves::BareMajority;
use super::schedule::{Messages, rule_for_all};
use super::script::{LATENCY, SETTLE_TIME, Script};
use super::traffic::{KEYS, MAIN_KEY};
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{Rule, Verdict};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::{Range, RangeInclusive};

/// A rule delays all its messages by the same time. To make the messages of a long period arrive together, the period is cut into
/// slices of this length, each with its own rule.
const SLICE: Span = Span(2 * SETTLE_TIME.0);

/// Copies of messages cost steps, so only about this many slices are copied.
const SLICES_MAX: u64 = 12;

// The change, and what follows it.
const ARRIVE_DURING_CHANGE: Odds = OneIn(4);
const FURTHER_EPISODES: Weighted<u64> = &[(0, 4), (1, 3), (2, 1), (4, 1)];
const DELAY_MESSAGES_OF_CHANGE: Odds = OneIn(2);
const KEEP_USING_COPIES: Odds = OneIn(2);
const DELAY_ON_ALL_LINKS: Odds = OneIn(2);

// The arrival.
const USE_COPIES: Odds = OneIn(2);
const ALL_SLICES_PERCENT: u64 = 100;
const LATE_PERCENTAGES: [u64; 2] = [50, ALL_SLICES_PERCENT];
const READS_DURING_ARRIVAL: RangeInclusive<u64> = 1..=4;

// The ending that misleads a replaced leader.
const ASK_CUT_OFF_LEADER: Odds = OneIn(3);
const WRITE_AT_CUT_OFF_LEADER: Odds = OneIn(2);
const ARRIVE_BEFORE_ELECTION: Odds = OneIn(4);
const ASSUME_VICTIM_LEADS: Odds = OneIn(2);
const OLD_LEADER_RETURNS: Odds = OneIn(3);

// The ending that misleads a follower.
const RESTART_FOLLOWER: Odds = OneIn(3);
const RECONNECT_FOLLOWER: Odds = OneIn(4);

// The ending that relies on the victim.
const KEEP_ALL_VOTERS: Odds = OneIn(3);
const ARRIVE_BEFORE_LEADER_IS_LOST: Odds = OneIn(2);
const RESTART_BEFORE_ELECTION: Odds = OneIn(3);

/// Messages that are sent in a period, and arrive much later.
#[derive(Clone)]
pub(crate) struct LateMessages {
    pub(crate) messages: Messages,
    pub(crate) sent: Range<Span>,
    /// Whether they also arrive on time, so that only their copies are late.
    pub(crate) are_copies: bool,
}

/// The last moves of a run. They get the late messages, unless those have already arrived.
type Ending<'a> = fn(&mut Script<'a>, Option<&LateMessages>);

impl<'a> Script<'a> {
    /// Plays the episode `change`, and ends the run. The `late` messages arrive in the ending, or sometimes during the change. In
    /// further episodes, any of the `kinds` of messages may be held.
    pub(crate) fn late_across(&mut self, change: Episode, mut late: LateMessages, kinds: &[MessageKind]) {
        self.make_receiver_the_victim(&late);
        let start = self.schedule.now;
        self.episode(change);
        let end = self.schedule.now;
        let arrives_early = self.draw.happens(ARRIVE_DURING_CHANGE);
        if arrives_early {
            let micros_before_end = self.draw.below((end - start).0 / 1_000 + 1);
            self.schedule.now = end - Span::micros(micros_before_end);
            self.let_arrive(Some(&late));
            self.schedule.now = end;
        }
        for _ in 0..self.draw.of(FURTHER_EPISODES) {
            self.any_episode(kinds);
        }
        self.make_receiver_the_victim(&late);
        if !arrives_early && self.draw.happens(DELAY_MESSAGES_OF_CHANGE) {
            // The messages of the change are late too, so the cluster has to act while the change is incomplete.
            self.traffic(1..=3);
            late.are_copies &= self.draw.happens(KEEP_USING_COPIES);
            let first_sent = self.draw.any_of(&[late.sent.start, start]);
            late.sent = first_sent..self.schedule.now;
            if self.draw.happens(DELAY_ON_ALL_LINKS) {
                late.messages.from = None;
                late.messages.to = None;
            }
        }
        let receiver = late.messages.to;
        let still_to_arrive = if arrives_early { None } else { Some(&late) };
        self.play_ending(receiver, still_to_arrive);
    }

    /// Makes the receiver of the `late` messages the victim of the next moves, unless it leads.
    fn make_receiver_the_victim(&mut self, late: &LateMessages) {
        if let Some(receiver) = late.messages.to.filter(|node| *node != self.leader) {
            self.victim = receiver;
        }
    }

    /// Ends a run so that a client would notice what late messages do to their `receiver`. Those that are `still_to_arrive` do
    /// so in this ending.
    fn play_ending(&mut self, receiver: Option<u64>, still_to_arrive: Option<&LateMessages>) {
        let is_for_leader = receiver == Some(self.leader);
        let endings: [(Ending<'a>, u32); 4] = [
            (Self::mislead_replaced_leader, if is_for_leader { 12 } else { 2 }),
            (Self::mislead_follower, 2),
            (Self::rely_on_victim, 3),
            (Self::leave_alone, if is_for_leader { 4 } else { 2 }),
        ];
        let ending = self.draw.of(&endings);
        ending(self, still_to_arrive);
        for key in 0..KEYS {
            self.read_key(key, self.leader);
        }
        self.schedule.wait(SETTLE_TIME);
    }

    /// Draws whether the late messages are copies. Copies leave the run on its course, whereas a held message may never be resent.
    pub(crate) fn draws_copies(&mut self) -> bool {
        let may_overtake = !self.system.declaration.capabilities.assumes_ordered_links;
        may_overtake && self.system.supports(FaultKind::Duplicate) && self.draw.happens(USE_COPIES)
    }

    /// The `late` messages begin to arrive now, and take up to a `SLICE` to do so. `None` means that they have arrived already.
    fn let_arrive(&mut self, late: Option<&LateMessages>) {
        let Some(late) = late else { return };
        let Range { start, end } = late.sent;
        if self.system.declaration.capabilities.assumes_ordered_links {
            // No message may overtake another, so the link stalls, and its later messages wait too.
            let messages = Messages { kind: None, ..late.messages };
            let sent = start..(start + SLICE).min(end);
            return self
                .delay_slices(&LateMessages { messages, sent, are_copies: false }, ALL_SLICES_PERCENT);
        }
        if self.draws_copies() {
            // Copies change nothing until they arrive, so one run can try all the other kinds too.
            let messages = Messages { kind: None, from: None, ..late.messages };
            let start = self.draw.any_of(&[start, Span::ZERO]);
            self.delay_slices(
                &LateMessages { messages, sent: start..end, are_copies: true },
                ALL_SLICES_PERCENT,
            );
        }
        // If only some messages are late, a retry can take their place, and the cluster moves on.
        let percent = self.draw.any_of(&LATE_PERCENTAGES);
        self.delay_slices(late, percent);
    }

    /// Cuts the period in which the `late` messages are sent into slices. About `percent` of the slices, and at least one, get
    /// a rule that delays their messages until now.
    fn delay_slices(&mut self, late: &LateMessages, percent: u64) {
        let Range { start, end } = late.sent;
        let from = late.messages.from.map(Target::Node);
        let to = late.messages.to.map(Target::Node);
        let kind = late.messages.kind;
        let arrival = self.schedule.now.max(end);
        let count = (end.0 - start.0).div_ceil(SLICE.0);
        let copied_percent_max = 100 * SLICES_MAX / count.max(1);
        let percent = if late.are_copies { percent.min(copied_percent_max) } else { percent };
        let always_late = self.draw.below(count.max(1));
        for slice in 0..count {
            let is_late = slice == always_late || self.draw.below(100) < percent;
            if !is_late {
                continue;
            }
            let after = start + SLICE * slice;
            let before = (after + SLICE).min(end);
            let delay = arrival - after;
            let rule = |verdict| Rule { from, to, kind, after: Some(after), ..rule_for_all(before, verdict) };
            if late.are_copies {
                // This rule also delivers the original, so it must not override a rule that drops the message.
                self.schedule.add_last_rule(rule(Verdict::Duplicate(delay)));
            } else {
                self.schedule.add_rule(rule(Verdict::Delay(delay)));
            }
        }
    }

    /// The majority elects another leader and overwrites a value. The old leader receives the late messages while clients ask it.
    fn mislead_replaced_leader(&mut self, late: Option<&LateMessages>) {
        let old = self.leader;
        let minority = self.cut_off_leader();
        if self.draw.happens(ASK_CUT_OFF_LEADER) {
            self.ask_cut_off_leader();
        }
        // Late acknowledgements could seem to commit this write.
        if self.draw.happens(WRITE_AT_CUT_OFF_LEADER) {
            let other_key = MAIN_KEY + 1;
            self.write_key(other_key, old);
            self.schedule.insist();
        }
        let arrives_first = self.draw.happens(ARRIVE_BEFORE_ELECTION);
        if arrives_first {
            self.wait_up_to_hops(1);
            self.let_arrive(late);
            self.schedule.wait(SLICE);
        }
        if arrives_first && !minority.contains(&self.victim) && self.draw.happens(ASSUME_VICTIM_LEADS) {
            // The messages may have started an election themselves.
            self.assume_leader_is(self.victim);
        } else {
            self.elect_outside(&minority);
        }
        self.write_key(MAIN_KEY, self.leader);
        self.schedule.wait(SETTLE_TIME + LATENCY);
        let partner = self.draw.any_of(&minority);
        let still_to_arrive = if arrives_first { None } else { late };
        // The old leader is listed twice, so that it gets most of the reads.
        self.read_during_arrival(&[old, old, partner], still_to_arrive);
        if self.draw.happens(OLD_LEADER_RETURNS) {
            // The reads may still be waiting when the old leader learns of the new one, or leads again.
            self.release_all_impairments();
            self.commit_writes(1..=1);
            self.hand_over(old);
        }
    }

    /// The late messages arrive in a healthy cluster. No election or restart follows that could free a node which they leave stuck.
    fn leave_alone(&mut self, late: Option<&LateMessages>) {
        self.let_arrive(late);
        self.traffic(2..=4);
    }

    /// The victim misses a write, and receives the late messages while clients ask it.
    fn mislead_follower(&mut self, late: Option<&LateMessages>) {
        let victim = self.victim;
        if self.draw.happens(RESTART_FOLLOWER) {
            self.restart(Target::Node(victim));
            self.schedule.wait(self.heartbeat_round());
        }
        self.schedule.cut_off(&[victim]);
        self.write_key(MAIN_KEY, self.leader);
        self.schedule.wait(SETTLE_TIME + LATENCY);
        if self.draw.happens(RECONNECT_FOLLOWER) {
            self.release_all_impairments();
        }
        self.read_during_arrival(&[victim], late);
    }

    /// A bare majority commits writes, and the late messages arrive. Then the leader is lost before it can repair anything.
    fn rely_on_victim(&mut self, late: Option<&LateMessages>) {
        let BareMajority { partners, mut outsiders } = self.bare_majority();
        if self.draw.happens(KEEP_ALL_VOTERS) {
            outsiders.clear();
        }
        self.schedule.cut_off(&outsiders);
        self.commit_writes(1..=2);
        let arrives_first = self.draw.happens(ARRIVE_BEFORE_LEADER_IS_LOST);
        if arrives_first {
            self.let_arrive(late);
            self.traffic(0..=2);
            self.schedule.wait(SLICE);
        }
        self.release_all_impairments();
        let mut lost = vec![self.leader];
        lost.extend(partners);
        self.schedule.cut_off(&lost);
        if !arrives_first {
            self.let_arrive(late);
            self.schedule.wait(SLICE + LATENCY);
        }
        if self.draw.happens(RESTART_BEFORE_ELECTION) {
            self.restart(Target::Node(self.victim));
        }
        self.elect_outside(&lost);
    }

    /// One read is waiting before the first late message arrives, and others begin between them.
    fn read_during_arrival(&mut self, nodes: &[u64], late: Option<&LateMessages>) {
        self.read_key(MAIN_KEY, nodes[0]);
        self.schedule.wait(Span::millis(2));
        self.let_arrive(late);
        let reads = self.draw.in_range(READS_DURING_ARRIVAL);
        for _ in 0..reads {
            self.schedule.wait(Span::micros(SLICE.0 / reads / 1_000));
            let node = self.draw.any_of(nodes);
            self.read_key(MAIN_KEY, node);
        }
        self.schedule.wait(LATENCY * 3);
    }
}

//! Lets old messages arrive after the cluster has changed, and then sends the requests that would expose the damage.
//!
//! A late message can mislead a leader that has been replaced or a follower that is cut off. It can corrupt a node on which the next
//! quorum depends, or leave a healthy cluster stuck. Each of these has an ending.

use super::episodes::{Episode, KEYS};
use super::schedule::{Messages, rule_for_all};
use super::script::{LATENCY, ROUNDS, Script};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::model::{Rule, Verdict};
use crate::scenarios::scalar::Target;
use std::ops::Range;

/// A rule delays all its messages by the same time. To make the messages of a long period arrive together, the period is cut into
/// slices of this length, each with its own rule. Copies cost steps, so only about `SLICES_MAX` slices are copied.
const SLICE: Span = Span(2 * ROUNDS.0);
const SLICES_MAX: u64 = 12;

/// Messages that are sent in a period, and arrive much later.
#[derive(Clone)]
pub(crate) struct LateMessages {
    pub(crate) messages: Messages,
    pub(crate) sent: Range<Span>,
    /// Whether they also arrive on time, so that only their copies are late.
    pub(crate) are_copies: bool,
}

type Ending<'a> = fn(&mut Script<'a>, Option<&LateMessages>);

impl<'a> Script<'a> {
    /// Makes a change and ends the run. The `late` messages arrive in the ending, or sometimes during the change. Other `kinds` of
    /// messages may stall in further episodes.
    pub(crate) fn late_across(&mut self, change: Episode, mut late: LateMessages, kinds: &[MessageKind]) {
        self.aim_at_receiver(&late);
        let start = self.schedule.now;
        self.episode(change);
        let end = self.schedule.now;
        let arrives_early = self.draw.one_in(4);
        if arrives_early {
            self.schedule.now.0 -= self.draw.below((end.0 - start.0) / 1_000 + 1) * 1_000;
            self.let_arrive(Some(&late));
            self.schedule.now = end;
        }
        for _ in 0..self.draw.of(&[(0, 4), (1, 3), (2, 1), (4, 1)]) {
            self.any_episode(kinds);
        }
        self.aim_at_receiver(&late);
        if !arrives_early && self.draw.one_in(2) {
            // The messages of the change are late too, so the cluster has to act while the change is incomplete.
            self.traffic(1, 3);
            late.are_copies &= self.draw.one_in(2);
            late.sent = self.draw.any_of(&[late.sent.start, start])..self.schedule.now;
            if self.draw.one_in(2) {
                (late.messages.from, late.messages.to) = (None, None);
            }
        }
        self.expose(&late, !arrives_early);
    }

    /// Makes the receiver of the `late` messages the victim of the next moves, unless it leads.
    fn aim_at_receiver(&mut self, late: &LateMessages) {
        if let Some(receiver) = late.messages.to.filter(|node| *node != self.leader) {
            self.victim = receiver;
        }
    }

    /// Ends a run so that a client would notice the effect of the `late` messages. If they are still `on_their_way`, they arrive in
    /// this ending.
    fn expose(&mut self, late: &LateMessages, on_their_way: bool) {
        let is_for_leader = late.messages.to == Some(self.leader);
        let endings: [(Ending<'a>, u32); 4] = [
            (Self::mislead_replaced_leader, if is_for_leader { 12 } else { 2 }),
            (Self::mislead_follower, 2),
            (Self::rely_on_victim, 3),
            (Self::leave_alone, if is_for_leader { 4 } else { 2 }),
        ];
        self.draw.of(&endings)(self, on_their_way.then_some(late));
        for key in 0..KEYS {
            self.read_key(key, self.leader);
        }
        self.schedule.wait(ROUNDS);
    }

    /// Whether the next late messages should be copies. Copies leave the run on its course, but held messages may never be sent again.
    pub(crate) fn draws_copies(&mut self) -> bool {
        let may_overtake = !self.system.declaration.capabilities.assumes_ordered_links;
        may_overtake && self.system.supports(FaultKind::Duplicate) && self.draw.one_in(2)
    }

    /// The `late` messages begin to arrive now, and take up to a `SLICE` to do so.
    fn let_arrive(&mut self, late: Option<&LateMessages>) {
        let Some(late) = late else { return };
        let Range { start, end } = late.sent;
        if self.system.declaration.capabilities.assumes_ordered_links {
            // No message may overtake another, so the link stalls, and its later messages wait too.
            let (messages, sent) =
                (Messages { kind: None, ..late.messages }, start..Span(start.0 + SLICE.0).min(end));
            return self.add_slices(&LateMessages { messages, sent, are_copies: false }, 100);
        }
        if self.draws_copies() {
            // Copies change nothing until they arrive, so one run can try all the other kinds too.
            let messages = Messages { kind: None, from: None, ..late.messages };
            let start = self.draw.any_of(&[start, Span::ZERO]);
            self.add_slices(&LateMessages { messages, sent: start..end, are_copies: true }, 100);
        }
        // If only some messages are late, a retry can take their place, and the cluster moves on.
        let percent = self.draw.any_of(&[50, 100]);
        self.add_slices(late, percent);
    }

    /// Adds a rule for about `percent` of the slices, and for at least one.
    fn add_slices(&mut self, late: &LateMessages, percent: u64) {
        let (Messages { from, to, kind, .. }, Range { start, end }) = (late.messages, late.sent.clone());
        let arrival = self.schedule.now.max(end);
        let count = (end.0 - start.0).div_ceil(SLICE.0);
        let percent = if late.are_copies { percent.min(100 * SLICES_MAX / count.max(1)) } else { percent };
        let certain = self.draw.below(count.max(1));
        for number in 0..count {
            if number != certain && percent <= self.draw.below(100) {
                continue;
            }
            let after = Span(start.0 + number * SLICE.0);
            let (before, delay) = (Span(after.0 + SLICE.0).min(end), Span(arrival.0 - after.0));
            let [from, to] = [from, to].map(|node| node.map(Target::Node));
            let rule = |verdict| Rule { from, to, kind, after: Some(after), ..rule_for_all(before, verdict) };
            if late.are_copies {
                // A message that a cut has dropped must not arrive on time.
                self.schedule.add_last_rule(rule(Verdict::Duplicate(delay)));
            } else {
                self.schedule.add_rule(rule(Verdict::Delay(delay)));
            }
        }
    }

    /// The majority elects another leader and overwrites a value. The old leader receives the late messages while clients ask it.
    fn mislead_replaced_leader(&mut self, late: Option<&LateMessages>) {
        let (old, minority) = (self.leader, self.cut_off_leader());
        if self.draw.one_in(3) {
            self.futile_requests();
        }
        // Late acknowledgements could seem to commit this write.
        if self.draw.one_in(2) {
            self.write_key(1, old);
            self.schedule.insist();
        }
        let arrives_first = self.draw.one_in(4);
        if arrives_first {
            self.wait_up_to(1);
            self.let_arrive(late);
            self.schedule.wait(SLICE);
        }
        if arrives_first && !minority.contains(&self.victim) && self.draw.one_in(2) {
            // The messages may have started an election themselves.
            self.make_leader(self.victim);
        } else {
            self.elect_outside(&minority);
        }
        self.write_key(0, self.leader);
        self.schedule.wait(Span(ROUNDS.0 + LATENCY.0));
        let partner = self.draw.any_of(&minority);
        self.read_during_arrival(&[old, old, partner], late.filter(|_| !arrives_first));
        if self.draw.one_in(3) {
            // The reads may still be waiting when the old leader learns of the new one, or leads again.
            self.release(100);
            self.writes(1, 1);
            self.hand_over(old);
        }
    }

    /// The late messages arrive in a healthy cluster. No election or restart follows that could free a node which they leave stuck.
    fn leave_alone(&mut self, late: Option<&LateMessages>) {
        self.let_arrive(late);
        self.traffic(2, 4);
    }

    /// The victim misses a write, and receives the late messages while clients ask it.
    fn mislead_follower(&mut self, late: Option<&LateMessages>) {
        let victim = self.victim;
        if self.draw.one_in(3) {
            self.restart(Target::Node(victim));
            self.schedule.wait(self.heartbeat());
        }
        self.schedule.cut_off(&[victim]);
        self.write_key(0, self.leader);
        self.schedule.wait(Span(ROUNDS.0 + LATENCY.0));
        if self.draw.one_in(4) {
            self.release(100);
        }
        self.read_during_arrival(&[victim], late);
    }

    /// A bare majority commits writes, and the late messages arrive. Then the leader is lost before it can repair anything.
    fn rely_on_victim(&mut self, late: Option<&LateMessages>) {
        let (mut outsiders, partners) = self.outsiders_and_partners();
        if self.draw.one_in(3) {
            outsiders.clear();
        }
        self.schedule.cut_off(&outsiders);
        self.writes(1, 2);
        let arrives_first = self.draw.one_in(2);
        if arrives_first {
            self.let_arrive(late);
            self.traffic(0, 2);
            self.schedule.wait(SLICE);
        }
        self.release(100);
        let lost = [&[self.leader], &partners[..]].concat();
        self.schedule.cut_off(&lost);
        if !arrives_first {
            self.let_arrive(late);
            self.schedule.wait(Span(SLICE.0 + LATENCY.0));
        }
        if self.draw.one_in(3) {
            self.restart(Target::Node(self.victim));
        }
        self.elect_outside(&lost);
    }

    /// One read is waiting before the first late message arrives, and others begin between them.
    fn read_during_arrival(&mut self, nodes: &[u64], late: Option<&LateMessages>) {
        self.read_key(0, nodes[0]);
        self.schedule.wait(Span::millis(2));
        self.let_arrive(late);
        let reads = self.draw.between(1, 4);
        for _ in 0..reads {
            self.schedule.wait(Span::micros(SLICE.0 / reads / 1_000));
            let node = self.draw.any_of(nodes);
            self.read_key(0, node);
        }
        self.schedule.wait(Span(3 * LATENCY.0));
    }
}

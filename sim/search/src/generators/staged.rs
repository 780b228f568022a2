//! Runs in stages: impair a node or a link; act; change the leader; write at the new one and read at the old one; release
//! what was held; act and write again. So messages and unsynced writes of one stage take effect in the next, at a moment at
//! which a client looks.
//!
//! With every move drawn freely, the stages rarely fit together. So most scenarios follow one of seven plots, each of which
//! leads to a situation that every protocol with a leader has to handle.

use super::language::draw::Odds::{Always, Never};
use super::language::moves::Act;
use super::language::schedule::{Impairment, Messages};
use super::language::script::{ROUNDS, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Plot {
    DeposedLeader,
    LaggingFollower,
    MinorityWrite,
    ForgottenWrite,
    TransferUnderFaults,
    LateMessage,
    ReturningLeader,
    Free,
}

pub(super) fn write(script: &mut Script<'_>) {
    let system = script.system;
    let transfers = if system.has(Feature::LeadershipTransfer) { 3 } else { 0 };
    let plot = script.draw.of(&[
        (Plot::DeposedLeader, 3),
        (Plot::LaggingFollower, 5),
        (Plot::MinorityWrite, 4),
        (Plot::ForgottenWrite, 4),
        (Plot::TransferUnderFaults, transfers),
        (Plot::Free, 3),
    ]);
    let plot = if script.varies(12) { Plot::LateMessage } else { plot };
    let plot = if script.varies(20) { Plot::ReturningLeader } else { plot };
    let nodes = script.draw.of(match plot {
        // A minority of two needs five nodes.
        Plot::MinorityWrite => &[(3, 2), (5, 3)],
        Plot::ReturningLeader => &[(5, 1)],
        Plot::DeposedLeader | Plot::LaggingFollower | Plot::ForgottenWrite | Plot::LateMessage => {
            &[(3, 6), (4, 1), (5, 1)]
        }
        Plot::TransferUnderFaults | Plot::Free => &[(2, 2), (3, 5), (4, 3), (5, 1)],
    });
    // With the longer timeout, the leader mostly changes when the schedule says so.
    let timeout = script.draw.of(&[(100, if plot == Plot::Free { 4 } else { 1 }), (600, 4)]);
    script.cluster_of(nodes, timeout);
    // A transfer is the one way to a new leader that does not wait for a lease to end.
    if plot == Plot::TransferUnderFaults && system.has(Feature::Leases) && script.draw.one_in(2) {
        script.choose(&[CheckQuorum(Always), Leases(Always)]);
    }
    if plot == Plot::ReturningLeader {
        // Three of five voters must elect a leader at once.
        script.choose(&[Learner(Never), Leases(Never)]);
    }
    script.prepare_moves();
    let is_diverged = matches!(plot, Plot::LaggingFollower | Plot::Free) && script.draw.one_in(4);
    if is_diverged {
        script.diverge_logs();
    }
    if plot == Plot::ForgottenWrite && script.draw.one_in(4) {
        // Even the first election may be forgotten.
        script.forgotten_write(script.leader);
        return;
    }
    script.start();
    // The first impairment hits the election, the first entry, or a settled cluster.
    if !matches!(plot, Plot::DeposedLeader | Plot::ForgottenWrite | Plot::ReturningLeader)
        && (is_diverged || script.draw.one_in(3))
    {
        script.wait_up_to(3);
    } else {
        script.settle();
    }
    match plot {
        Plot::DeposedLeader => script.deposed_leader(),
        Plot::LaggingFollower => script.lagging_follower(),
        Plot::MinorityWrite => script.minority_write(),
        Plot::ForgottenWrite => {
            let next = if script.draw.one_in(2) { script.leader } else { script.bystander() };
            if script.draw.one_in(2) {
                // The victim has something to catch up with.
                script.reach_only(next);
                script.write();
                script.schedule.wait(ROUNDS);
                script.release(100);
            }
            script.forgotten_write(next);
        }
        Plot::TransferUnderFaults => script.transfer_under_faults(),
        Plot::LateMessage => script.late_message(),
        Plot::ReturningLeader => script.returning_leader(),
        Plot::Free => script.free_stages(),
    }
}

impl Script<'_> {
    /// A leader is replaced without learning of it. While clients still ask it, it hears what was sent in its own time.
    pub(crate) fn deposed_leader(&mut self) {
        if !self.draw.one_in(8) {
            if self.draw.one_in(2) {
                self.delay(Messages::to(self.leader), self.victim);
            }
            self.delay(Messages::of_link(self.victim, self.leader), self.victim);
        }
        for act in [Act::Read, Act::Write] {
            if !self.draw.one_in(4) {
                self.act(act);
            }
        }
        self.wait_one_of(&[Span(ROUNDS.0 / 4), ROUNDS, ROUNDS, self.heartbeat()]);
        let old = self.leader;
        let next = self.bystander();
        self.depose(next);
        self.probe(old);
        // The leader reacts to the other replies before it gets those of the victim.
        self.schedule
            .release(&mut |impairment| matches!(impairment, Impairment::Hold(Messages { from: None, .. })));
        self.wait_up_to(2);
        self.schedule.release_messages();
        self.schedule.wait_for_released();
        if self.draw.one_in(3) {
            self.recover();
        }
    }

    /// A node falls behind, or keeps entries that no other has. The others go on and compact their logs. It returns, and is
    /// disturbed while it catches up.
    pub(crate) fn lagging_follower(&mut self) {
        self.fall_behind();
        self.schedule.wait(ROUNDS);
        self.write();
        self.wait_one_of(&[ROUNDS, self.heartbeat()]);
        self.act(Act::Snapshot);
        self.wait_up_to(2);
        self.acts(0, 1);
        if self.draw.one_in(4) {
            let next = self.bystander();
            self.change_leader(next);
        }
        self.release(100);
        if self.draw.one_in(2) {
            self.wait_up_to(3);
            match self.draw.below(4) {
                0 => self.impair(),
                1 => self.impair_disk(self.victim),
                _ => self.delay(
                    Messages {
                        within: Some(self.heartbeat()),
                        ..Messages::of_link(self.leader, self.victim)
                    },
                    self.victim,
                ),
            }
            // Perhaps long enough for retries.
            self.wait_one_of(&[ROUNDS, self.heartbeat(), self.timeouts(2), self.timeouts(4)]);
            self.write();
            self.wait_one_of(&[ROUNDS, self.heartbeat()]);
        }
        self.recover();
    }

    /// An entry reaches only one follower, whose write or acknowledgement ends under a later leader.
    pub(crate) fn minority_write(&mut self) {
        let (old, victim) = (self.leader, self.victim);
        self.reach_only(victim);
        if self.draw.one_in(2) {
            self.impair_disk(victim);
        } else {
            self.delay(Messages::of_link(victim, old), victim);
        }
        (0..self.draw.count(1, 3)).for_each(|_| self.write());
        self.wait_up_to(2);
        self.schedule.wait(Span(ROUNDS.0 / 5));
        let next = self.bystander();
        if self.draw.one_in(2) {
            self.schedule.impair(&[Impairment::Drop(Messages::of_link(next, victim))]);
        }
        if self.draw.one_in(3) {
            // The old leader goes on with the victim, unaware of the election.
            self.schedule.impair(&[Impairment::Drop(Messages::of_link(next, old))]);
            self.wait_for_election(next);
            return self.recover();
        }
        self.schedule.release_drops_from(old);
        self.elect(next);
        if self.draw.one_in(2) {
            self.write();
            self.wait_up_to(6);
        }
        self.act(Act::Read);
        if self.draw.one_in(2) {
            // The same node leads again, with another log.
            self.schedule.wait(ROUNDS);
            if !self.system.shows_raft_state() && self.draw.one_in(2) {
                // Where leaders take turns, all others come first.
                for _ in 2..self.voters.len() {
                    let next = self.bystander();
                    self.elect(next);
                }
            }
            self.elect(old);
            if self.draw.one_in(2) {
                let reached = self.draw.any_of(&[old, victim, next]);
                self.reach_only(reached);
            }
            self.write();
            self.wait_up_to(3);
            if self.draw.one_in(2) {
                self.schedule.release_messages();
                self.schedule.wait_for_released();
                self.schedule.wait(ROUNDS);
                let next = self.bystander();
                self.change_leader(next);
            }
        }
        self.recover();
    }

    /// `first` is elected and takes a write, with a bare majority. A member of that crashes before its writes are durable. It
    /// is the only member that the next majority has in common with this one.
    pub(crate) fn forgotten_write(&mut self, first: u64) {
        let is_new = first != self.leader || self.schedule.now == Span::ZERO;
        self.make_leader(first);
        let forgetful = self.draw.of(&[(self.victim, 3), (first, 2)]);
        let (mut others, mut majority) = self.outsiders_and_partners();
        majority.extend([first, self.victim]);
        if !self.draw.one_in(4) {
            self.schedule.cut_off(&others);
        }
        // The disk stalls before the election, during it, or after it.
        let stalls_first = self.draw.one_in(2);
        if is_new && !stalls_first {
            self.schedule.act(Action::Campaign(Target::Node(first)));
            self.wait_up_to(6);
        }
        self.schedule.impair(&[Impairment::LoseWrites(forgetful), Impairment::Down(forgetful)]);
        if is_new && stalls_first {
            self.campaign(first);
        }
        self.schedule.wait(ROUNDS);
        if forgetful == first && self.draw.one_in(2) {
            self.limit_reach();
        }
        self.write();
        self.wait_one_of(&[Span(ROUNDS.0 / 4), ROUNDS, ROUNDS]);
        self.release(100);
        majority.retain(|node| *node != forgetful);
        if !self.draw.one_in(4) {
            self.schedule.cut_off(&majority);
        }
        others.push(forgetful);
        let next = self.draw.any_of(&others);
        self.wait_for_election(next);
        self.probe(first);
        self.recover();
    }

    /// A transfer of leadership meets a slow target, a rival, or another transfer. Later the first leader may lead again.
    pub(crate) fn transfer_under_faults(&mut self) {
        let old = self.leader;
        match self.draw.below(7) {
            0 => self.impair_victim(),
            1 | 2 => self
                .delay(Messages { within: Some(ROUNDS), ..Messages::of_link(old, self.victim) }, self.victim),
            3 | 4 => self.impair_replies(),
            _ => {}
        }
        if self.draw.one_in(2) {
            self.write();
            self.wait_up_to(5);
        }
        self.act(Act::Transfer);
        match self.draw.below(5) {
            0 | 4 => {
                let rival = self.bystander();
                self.schedule.act(Action::Campaign(Target::Node(rival)));
                if !self.draw.one_in(3) {
                    // The old leader hears the candidates only when their election is over.
                    for candidate in [rival, self.victim] {
                        self.schedule.impair(&[Impairment::Hold(Messages::of_link(candidate, old))]);
                    }
                    self.schedule.wait(self.heartbeat());
                    self.schedule.release_messages();
                }
            }
            1 => {
                self.wait_one_of(&[ROUNDS, Span(self.timeouts(1).0 + ROUNDS.0)]);
                self.act(Act::Transfer);
            }
            2 => {
                self.wait_up_to(2);
                self.acts(1, 1);
            }
            _ => {}
        }
        self.wait_one_of(&[Span::ZERO, ROUNDS, self.timeouts(2)]);
        if self.draw.one_in(2) {
            if self.draw.one_in(2) {
                let next = self.bystander();
                self.change_leader(next);
            }
            self.schedule.release_all_but_messages();
            self.wait_one_of(&[ROUNDS, self.heartbeat()]);
            self.elect(old);
            self.schedule.wait(ROUNDS);
            self.schedule.release_messages();
            if self.draw.one_in(2) {
                self.schedule.impair(&[Impairment::Drop(Messages::to(old))]);
                self.schedule.wait_for_released();
                self.make_leader(self.victim);
                self.probe(old);
            }
        }
    }

    /// A leader and a bare majority commit entries, while an earlier message of the same leader is held. It arrives, and its
    /// sender is lost at once, so that nothing repairs what it has done. The next majority depends on its receiver.
    fn late_message(&mut self) {
        let (old, victim) = (self.leader, self.victim);
        let (mut outsiders, partners) = self.outsiders_and_partners();
        self.schedule.cut_off(&outsiders);
        let within = Span::millis(self.draw.between(2, 20));
        self.delay(Messages { within: Some(within), ..Messages::of_link(old, victim) }, victim);
        self.write();
        self.schedule.wait(ROUNDS);
        self.acts(0, 1);
        self.write();
        self.wait_one_of(&[ROUNDS, self.heartbeat()]);
        self.release(100);
        self.schedule.cut_off(&[&[old], &partners[..]].concat());
        self.schedule.wait_for_released();
        if self.draw.one_in(2) {
            self.restart(Target::Node(victim));
        }
        outsiders.push(victim);
        let next = self.draw.any_of(&outsiders);
        self.wait_for_election(next);
        self.probe(old);
    }

    /// A node leads twice, and another leader replaces its entries in between. In its second term it gets the replies of its
    /// first, from a follower that has noticed nothing.
    fn returning_leader(&mut self) {
        let (old, victim) = (self.leader, self.victim);
        self.choose(&[HeartbeatMillis(&[(30, 1)])]);
        self.reach_only(victim);
        self.delay(Messages::of_link(victim, old), victim);
        self.write();
        // Some leaders send entries only with a heartbeat.
        self.schedule.wait(self.heartbeat());
        self.schedule.impair(&[Impairment::Drop(Messages::to(victim))]);
        // Where leaders take turns, all others come first.
        let in_turn = !self.system.shows_raft_state() && self.draw.one_in(2);
        let others = if in_turn {
            Vec::from_iter(old + 1..=self.scenario.cluster.nodes)
        } else {
            vec![self.bystander()]
        };
        for next in others {
            self.overthrow(next);
            self.victim = victim;
            self.schedule.release_drops_from(old);
        }
        self.write();
        self.schedule.wait(Span(2 * self.heartbeat().0));
        self.appoint(old);
        // With the old reply, one more follower may seem to make a majority.
        let reached = self.bystander();
        self.reach_only(reached);
        self.write();
        self.wait_up_to(3);
        self.schedule.release_messages();
        self.schedule.wait(self.heartbeat());
        self.schedule.release_all_but_messages();
        self.schedule.cut_off(&[old, reached]);
        let next = self.bystander();
        self.wait_for_election(next);
        self.probe(old);
    }

    /// The stages with every move drawn freely.
    pub(crate) fn free_stages(&mut self) {
        self.impair();
        self.wait_one_of(&[Span::ZERO, Span::ZERO, ROUNDS]);
        self.acts(1, 3);
        if self.draw.one_in(4) {
            // The victim is impaired again while it recovers.
            self.release(70);
            self.wait_up_to(3);
            self.impair();
            self.acts(1, 2);
        }
        if !self.draw.one_in(3) {
            let old = self.leader;
            let next = if self.draw.one_in(5) { self.victim } else { self.bystander() };
            self.change_leader(next);
            self.probe(old);
        }
        if self.draw.one_in(6) {
            // Long enough for timeouts and retries.
            self.wait_one_of(&[self.timeouts(2), self.timeouts(4)]);
            self.acts(1, 1);
        }
        self.recover();
    }
}

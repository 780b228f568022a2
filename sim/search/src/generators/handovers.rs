//! The leadership and the roles change in a cluster that is mostly healthy, and clients act at each of these moments. Their
//! requests meet a leader that is new, is leaving, or leads for the second time.

use super::language::draw::Odds::{Always, Never};
use super::language::schedule::{Impairment, Messages, millis};
use super::language::script::{LATENCY, ROUNDS, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Workload};
use crate::scenarios::scalar::Target;

pub(super) fn write(script: &mut Script<'_>) {
    let nodes = script.draw.of(&[(2, 3), (3, 6), (4, 2), (5, 1)]);
    script.cluster_of(nodes, 100);
    script.scenario.cluster.pre_vote |= script.draw.one_in(2);
    if script.system.has(Feature::Leases) && script.draw.one_in(3) {
        script.choose(&[CheckQuorum(Always), Leases(Always)]);
    }
    script.prepare_moves();
    if script.draw.one_in(4) {
        script.diverge_logs();
        script.raise_term_of_victim();
    }
    script.start();
    if script.draw.one_in(3) {
        script.clients_at_this_moment(&[Target::Node(script.leader)]);
    }
    script.settle();
    let is_patient = script.draw.one_in(3);
    if !is_patient && script.system.has(Feature::LeadershipTransfer) && script.draw.one_in(5) {
        return script.failed_transfers();
    }
    for _ in 0..script.draw.count(1, 3) {
        script.handover(is_patient);
        script.wait_one_of(&[Span::millis(4), ROUNDS, script.heartbeat(), script.timeouts(2)]);
    }
    // Until the last client has begun.
    script.schedule.wait(Span(2 * ROUNDS.0));
    if is_patient {
        script.choose(&[SurvivingQuorum(Never)]);
        let start = script.schedule.now;
        script.scenario.workload = Some(Workload { clients: 1, keys: 1, start, ..Workload::default() });
        script.make_clients_patient();
    }
}

impl Script<'_> {
    fn handover(&mut self, is_patient: bool) {
        let (old, next) = (self.leader, if self.draw.one_in(2) { self.victim } else { self.bystander() });
        if !self.draw.one_in(3) {
            self.clients_at_this_moment(&[Target::Node(old), Target::Node(next)]);
        }
        match self.draw.below(14) {
            0..3 if self.system.has(Feature::MembershipChanges) => {
                // The leader may be the only node that stores the change.
                let is_alone = !is_patient && self.draw.one_in(2);
                if is_alone {
                    self.choose(&[SurvivingQuorum(Always)]);
                    self.schedule.impair(&[Impairment::Separate(old, old)]);
                }
                self.change_roles(Target::Node(old));
                if is_alone || self.draw.one_in(2) {
                    self.wait_one_of(&[Span::millis(4), ROUNDS, self.timeouts(3)]);
                    self.restart(Target::Node(old));
                }
                self.release(100);
            }
            3 if self.system.has(Feature::StepDown) => self.schedule.act(Action::StepDown {}),
            4..7 if self.system.has(Feature::LeadershipTransfer) => self.transfer_during_campaign(next),
            7 => {
                self.restart(Target::Node(old));
                self.wait_for_election(next);
            }
            8 if !is_patient && next != old => self.lose_and_regain_leadership(next),
            9 if !is_patient && next != old => self.hand_over_and_back(next),
            10 | 11 if !is_patient && next != old => self.fade_away(next),
            _ => self.elect(next),
        }
    }

    /// A node campaigns just before a transfer, or while its message is under way. What that leaves behind may show only at
    /// the next election.
    fn transfer_during_campaign(&mut self, next: u64) {
        let candidate = self.draw.any_of(&[next, self.victim]);
        let [campaign, transfer] =
            [Action::Campaign(Target::Node(candidate)), Action::TransferLeadership(Target::Node(next))];
        for action in if self.draw.one_in(4) { [campaign, transfer] } else { [transfer, campaign] } {
            self.schedule.act(action);
            self.schedule.wait(Span::millis(self.draw.below(millis(LATENCY))));
        }
        self.schedule.wait(self.heartbeat());
        if !self.draw.one_in(4) {
            self.schedule.impair_for(&[Impairment::Down(self.leader)], self.timeouts(4));
            self.schedule.wait(self.timeouts(4));
        }
        self.make_leader(next);
    }

    /// An operator tries again and again to hand over to a node that does not answer. The leader is replaced in the middle of
    /// that, and then leads again with whatever the attempts have left behind.
    fn failed_transfers(&mut self) {
        let (old, target) = (self.leader, self.victim);
        self.choose(&[InflightMessages(&[(1, 1), (64, 1)])]);
        self.schedule.impair(&[Impairment::Drop(Messages::of_link(target, old))]);
        self.write();
        self.schedule.wait(Span(3 * LATENCY.0));
        for attempt in 0..self.draw.count_of(&[(1, 1), (2, 3), (3, 1)]) {
            if 0 < attempt {
                self.schedule.wait(Span(self.timeouts(1).0 + LATENCY.0));
            }
            self.schedule.act(Action::TransferLeadership(Target::Node(target)));
        }
        self.wait_up_to(2);
        let next = self.bystander();
        self.overthrow(next);
        self.release(100);
        self.schedule.wait(self.heartbeat());
        self.appoint(old);
    }

    /// A leader takes a write that it cannot commit, is replaced, and leads again. The client keeps asking it.
    fn lose_and_regain_leadership(&mut self, next: u64) {
        let old = self.leader;
        self.schedule.impair(&[Impairment::Separate(old, old)]);
        self.schedule.write(Target::Node(old));
        self.schedule.insist();
        self.wait_for_election(next);
        self.wait_one_of(&[Span::ZERO, self.timeouts(2)]);
        self.release(100);
        self.schedule.wait(self.heartbeat());
        self.elect(old);
        self.schedule.wait(self.timeouts(3));
    }

    /// The leadership moves and returns. Then the messages of the first move arrive again, while the leader hears no node.
    fn hand_over_and_back(&mut self, next: u64) {
        let old = self.leader;
        self.schedule.impair(&[Impairment::Repeat(Messages { within: Some(ROUNDS), ..Messages::from(old) })]);
        for leader in [next, old] {
            self.elect(leader);
            self.schedule.wait(self.heartbeat());
        }
        self.schedule.release_messages();
        self.schedule.impair(&[Impairment::Drop(Messages::to(old))]);
        self.schedule.wait_for_released();
        self.release(100);
    }

    /// The leader gets its answers late, and then reaches no node. A rival campaigns just when the timeouts end.
    fn fade_away(&mut self, next: u64) {
        let (old, delay) = (self.leader, Span(self.draw.between(4, 16) * LATENCY.0));
        let answers = Messages { within: Some(self.timeouts(3)), ..Messages::to(old) };
        self.schedule.impair_for(&[Impairment::Hold(answers)], delay);
        self.schedule.wait(self.heartbeat());
        self.schedule.impair(&[Impairment::Drop(Messages::from(old))]);
        self.schedule.wait(self.timeouts(1));
        self.wait_up_to(2);
        self.wait_for_election(next);
        self.probe(old);
        self.release(100);
    }
}

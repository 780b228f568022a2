//! The leadership and the roles change in a cluster that is mostly healthy, and clients act at each of these moments. Their
//! requests meet a leader that is new, is leaving, or leads for the second time.

use super::language::draw::Odds::{Always, Never};
use super::language::schedule::Impairment;
use super::language::script::{ROUNDS, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::scenario::model::{Action, Workload};
use crate::scenario::scalar::Target;

pub(super) fn write(script: &mut Script<'_>) {
    let nodes = script.draw.of(&[(2, 2), (3, 6), (4, 1), (5, 1)]);
    script.cluster_of(nodes, 100);
    script.scenario.cluster.pre_vote |= script.draw.one_in(3);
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
    for _ in 0..script.draw.between(1, 3) {
        script.handover(is_patient);
        script.wait_one_of(&[Span::millis(4), ROUNDS, script.heartbeat(), script.timeouts(2)]);
    }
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
        match self.draw.below(10) {
            0 | 1 if self.system.has(Feature::MembershipChanges) => {
                self.change_roles(Target::Node(old));
                if self.draw.one_in(2) {
                    self.wait_one_of(&[Span::millis(4), ROUNDS, self.timeouts(3)]);
                    self.restart(Target::Node(old));
                }
            }
            2 if self.system.has(Feature::StepDown) => self.schedule.act(Action::StepDown {}),
            3 | 4 if self.system.has(Feature::LeadershipTransfer) => {
                // A transfer meets an election.
                let candidate = self.draw.any_of(&[next, self.victim]);
                self.schedule.act(Action::Campaign(Target::Node(candidate)));
                self.wait_up_to(2);
                self.schedule.act(Action::TransferLeadership(Target::Node(next)));
                self.make_leader(next);
            }
            5 => {
                self.restart(Target::Node(old));
                self.wait_for_election(next);
            }
            6 | 7 if !is_patient && next != old => self.lose_and_regain_leadership(next),
            _ => self.elect(next),
        }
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
}

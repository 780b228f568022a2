//! One leader after the other, each with a quorum of its own, and each interrupted at any point of its election or of a
//! write.
//!
//! What a leader has sent to a minority, or what a disk has not yet stored, is released under a later one. Most proofs of
//! consensus protocols are about such runs, as that of Raft's Figure 8.

use super::schedule::{Impairment, Messages};
use super::script::{FIRST_LEADER, ROUNDS, Script};
use crate::base::capabilities::Capabilities;
use crate::base::time::Span;
use crate::scenario::model::{Action, Cluster, ReadModeName};
use crate::scenario::scalar::Target;
use crate::search::swarm::Generator;

pub(super) fn script(mut draw: Generator, system: &Capabilities) -> Script<'_> {
    let nodes = draw.of(&[(3, 5), (4, 1), (5, 3)]);
    let drawn = draw.cluster_for(system, nodes, Span::millis(600));
    // Voters that hear a leader would ignore the campaigns.
    let cluster = Cluster {
        learners: Vec::new(),
        check_quorum: false,
        lease_drift: None,
        pre_vote: draw.one_in(6),
        ..drawn
    };
    let mut script = Script::new(draw, system, cluster);
    script.schedule.wait(Span::millis(1));
    let mut before_last = FIRST_LEADER;
    for number in 0..script.draw.between(2, 5) {
        let next = match script.draw.below(4) {
            _ if number == 0 => FIRST_LEADER,
            0 => script.victim,
            1 if 1 < number => before_last,
            _ => script.bystander(),
        };
        before_last = script.leader;
        script.leadership(next);
    }
    script.recover();
    script
}

impl Script<'_> {
    /// A campaign of `node`, and a write that perhaps only a part of the cluster gets.
    pub(super) fn leadership(&mut self, node: u64) {
        let old = self.leader;
        self.release(60);
        self.make_leader(node);
        if self.draw.one_in(2) {
            self.exclude_minority();
        }
        if self.draw.one_in(5) {
            let node = self.draw.any_of(&[self.leader, self.victim]);
            self.impair_disk(node);
        }
        if old != node && self.draw.one_in(4) {
            self.schedule.act(Action::TransferLeadership(Target::Node(node)));
        }
        self.campaign(node);
        match self.draw.below(4) {
            0 => self.wait_up_to(3),
            1 => self.schedule.wait(Span::millis(12)),
            _ => self.schedule.wait(ROUNDS),
        }
        match self.draw.below(6) {
            0..3 => self.limit_reach(),
            // Those that have missed the election get the write.
            3 => self.schedule.release_drops_from(node),
            _ => {}
        }
        match self.draw.below(6) {
            0 | 1 => self.impair_replies(),
            2 => self.impair_disk(self.victim),
            3 => self.impair_disk(self.leader),
            _ => {}
        }
        if !self.draw.one_in(4) {
            self.write();
        }
        if self.draw.one_in(3) {
            self.schedule.wait(ROUNDS)
        } else {
            self.wait_up_to(4)
        }
        match self.draw.below(8) {
            0 => self.schedule.read(Target::Node(old), ReadModeName::Leader),
            1 => self.restart(Target::Node(self.leader)),
            2 => self.restart(Target::Node(self.victim)),
            3 => self.acts(1, 1),
            _ => {}
        }
    }

    /// The leader and as many other nodes as it can spare do not hear each other.
    fn exclude_minority(&mut self) {
        let mut others = self.voters.clone();
        others.retain(|node| *node != self.leader);
        for _ in 0..(self.voters.len().max(1) - 1) / 2 {
            let node = others.swap_remove(self.draw.below(others.len() as u64) as usize);
            for messages in [Messages::of_link(self.leader, node), Messages::of_link(node, self.leader)] {
                let choices =
                    [Impairment::Hold(messages), Impairment::Drop(messages), Impairment::Down(node)];
                self.schedule.impair(&choices[usize::from(!self.draw.one_in(3))..]);
            }
        }
    }
}

//! A node misses something. Then a fault begins that the cluster must tolerate, and nothing else happens for so long that a
//! cluster or a node which stands still is noticed. In other runs, the next fault or the end of all faults frees it.

use super::language::draw::Draw;
use super::language::moves::Act;
use super::language::schedule::Impairment;
use super::language::script::{ROUNDS, Script};
use crate::base::capabilities::{Capabilities, Feature};
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenario::model::{Action, CommandName, Distribution, ReadModeName, Workload};
use crate::scenario::scalar::Target;

/// The length of the calm, in shortest election timeouts: more than any check of progress waits.
const CALM: u64 = 46;

pub(super) fn script(mut draw: Draw, system: &Capabilities) -> Script<'_> {
    let nodes = draw.of(&[(2, 2), (3, 6), (4, 1), (5, 1)]);
    let mut cluster = draw.cluster_for(system, nodes, Span::millis(100));
    cluster.heartbeat_interval = Span::millis(30);
    cluster.check_quorum |= draw.one_in(2);
    if nodes == 2 && system.min_voters == 1 && system.has(Feature::Learners) {
        cluster.learners = vec![2];
    }
    if cluster.learners.is_empty() && system.has(Feature::MembershipChanges) && draw.one_in(3) {
        cluster.spares = 1;
    }
    // A snapshot takes several election timeouts, in which clients go on writing.
    let is_busy = system.has(Feature::Snapshots) && draw.one_in(5);
    if is_busy {
        (cluster.max_chunk_bytes, cluster.max_inflight_messages) = (draw.of(&[(4, 1), (8, 1)]), 1);
        (cluster.snapshot_interval, cluster.trailing_entries) = (draw.between(2, 6), 0);
    }
    let mut script = Script::new(draw, system, cluster);
    // Raft without PreVote cannot elect a node whose rival is hasty and does not know that it has a vote.
    if script.voters.len() as u64 == script.scenario.cluster.servers() && script.draw.one_in(3) {
        script.hasten_a_clock();
    }
    script.start();
    script.settle();
    if is_busy || !script.draw.one_in(3) {
        script.absence();
    }
    if !is_busy {
        script.lasting_fault();
    }
    let pause = if is_busy { ROUNDS } else { script.timeouts(2) };
    script.scenario.workload = Some(Workload {
        clients: if is_busy { 1 } else { 2 },
        keys: if is_busy { 8 } else { 1 },
        think_time: Distribution::Uniform { min: Span(pause.0 / 2), max: pause },
        attempt_timeout: script.timeouts(1),
        commands: tree_of([(CommandName::Set, if is_busy { 8 } else { 1 }), (CommandName::Get, 1)]),
        reads: tree_of([(ReadModeName::Leader, 1), (ReadModeName::Follower, 3)]),
        start: script.schedule.now,
        ..Workload::default()
    });
    script.schedule.wait(script.timeouts(CALM));
    script
}

impl Script<'_> {
    /// The victim misses a write, and perhaps a change of the membership or a snapshot.
    fn absence(&mut self) {
        let victim = self.victim;
        self.schedule.impair(&[Impairment::Separate(victim, victim), Impairment::Down(victim)]);
        (0..self.draw.between(1, 4)).for_each(|_| self.write());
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

    /// A fault of a minority, which mostly hits the leader and spares the victim.
    fn lasting_fault(&mut self) {
        let mut others = self.voters.clone();
        let mut minority = Vec::new();
        others.retain(|node| *node != self.victim);
        for number in 0..(self.voters.len().max(1) - 1) / 2 {
            let leader = others.iter().position(|node| *node == self.leader);
            let any = self.draw.below(others.len() as u64) as usize;
            minority.push(
                others.swap_remove(leader.filter(|_| 0 < number || !self.draw.one_in(5)).unwrap_or(any)),
            );
        }
        let Some(&first) = minority.first().filter(|_| self.system.has(Feature::MinorityDown)) else {
            return;
        };
        match self.draw.below(10) {
            0 => {}
            1..5 => minority.iter().for_each(|node| self.schedule.impair(&[Impairment::Down(*node)])),
            5 | 6 => minority.iter().for_each(|node| self.schedule.impair(&[Impairment::StallDisk(*node)])),
            7 => {
                self.schedule.act(Action::TransferLeadership(Target::Node(first)));
                self.schedule.impair(&[Impairment::Down(first)]);
            }
            _ => {
                let voters = self.voters.clone();
                self.draw.partial_partition(&voters).into_iter().for_each(|action| self.schedule.act(action));
            }
        }
    }
}

//! The terms and logs with which nodes start.

use super::draw::{Draw, Odds};
use super::script::Script;
use crate::base::capabilities::Feature;
use crate::scenarios::model::{Cluster, InitialDisk};
use std::iter::repeat_n;

impl Script<'_> {
    /// The nodes start from these disks, if the system can.
    pub(crate) fn start_from(&mut self, disks: Vec<InitialDisk>) {
        if self.system.has(Feature::InitialLogs) {
            self.scenario.cluster.initial = disks;
        }
    }

    /// The nodes may start from logs that earlier leaders have left, whichever node is to lead.
    pub(crate) fn start_from_any_logs(&mut self, odds: Odds) {
        if self.draw.happens(odds) {
            let disks = self.draw.diverged_logs(&self.scenario.cluster);
            self.start_from(disks);
        }
    }

    /// If the victim has an initial disk, it may have campaigned alone for some terms.
    pub(crate) fn raise_term_of_victim(&mut self) {
        for disk in self.scenario.cluster.initial.iter_mut().filter(|disk| disk.node == self.victim) {
            disk.term += self.draw.count(0, 7);
        }
    }

    /// Gives the nodes logs that earlier leaders have left, if the system can start from those. The first leader gets one
    /// with which it can be elected.
    pub(crate) fn diverge_logs(&mut self) {
        let cluster = &mut self.scenario.cluster;
        if !self.system.has(Feature::InitialLogs) || !cluster.learners.is_empty() {
            return;
        }
        let mut disks = self.draw.diverged_logs(cluster);
        let standing = |disk: &InitialDisk| (disk.log.last().copied(), disk.log.len());
        let is_electable = |place: &usize| {
            disks.len() / 2 < disks.iter().filter(|other| standing(other) <= standing(&disks[*place])).count()
        };
        let first = self.draw.any_of(&Vec::from_iter((0..disks.len()).filter(is_electable)));
        disks.swap(0, first);
        disks[0].term = disks.iter().map(|disk| disk.term).max().unwrap_or(0);
        // A node with entries that the leader lacks has the most to do.
        let conflicts = |place: &usize| !disks[0].log.starts_with(&disks[*place].log);
        let conflicting = Vec::from_iter((0..disks.len()).filter(conflicts));
        if !conflicting.is_empty() {
            self.victim = self.draw.any_of(&conflicting) as u64 + 1;
        }
        cluster.initial =
            disks.into_iter().zip(1..).map(|(disk, node)| InitialDisk { node, ..disk }).collect();
    }

    /// The leader and the victim have each led a term, the victim the later one, and neither reached a majority (Raft Figure 8).
    /// The `follower` may have some entries of the leader. Returns the length of the leader's log.
    pub(crate) fn diverge_logs_with_outvoted_victim(&mut self, follower: u64) -> u64 {
        let common = self.draw.below(2);
        let older = self.draw.count(1, 8);
        let newer = self.draw.count(1, 8);
        let shared = if 4 < self.voters.len() { self.draw.between(1, older) } else { 0 };
        let disk = |node| {
            let own = [(self.leader, 2, older), (follower, 2, shared), (self.victim, 3, newer)]
                .into_iter()
                .filter(|own| own.0 == node);
            let own = own.flat_map(|(_, term, count)| repeat_n(term, count as usize));
            InitialDisk { node, term: 3, vote: None, log: repeat_n(1, common as usize).chain(own).collect() }
        };
        // Of two voters, one would have needed the other's vote.
        if 2 < self.voters.len() {
            self.start_from((1..=self.scenario.cluster.nodes).map(disk).collect());
        }
        common + older
    }
}

impl Draw {
    /// Initial disks with logs as in Raft Figure 7, left behind by a sequence of leaders. In each term, a node that a
    /// majority could vote for leads, appends entries, and replicates some of them to a few others. All nodes know the
    /// last of these terms, so that it cannot be won again.
    fn diverged_logs(&mut self, cluster: &Cluster) -> Vec<InitialDisk> {
        let nodes = cluster.nodes as usize;
        let mut logs: Vec<Vec<u64>> = vec![Vec::new(); nodes];
        let terms = self.count(1, 4);
        let sharing = self.of(&[(2, 1), (3, 2), (6, 1)]);
        for term in 1..=terms {
            let standing = |log: &Vec<u64>| (log.last().copied(), log.len());
            let electable = |log: &Vec<u64>| {
                logs.iter().filter(|other| standing(other) <= standing(log)).count() > nodes / 2
            };
            let candidates: Vec<usize> = (0..nodes).filter(|node| electable(&logs[*node])).collect();
            let leader = candidates[self.below(candidates.len() as u64) as usize];
            let burst = if self.one_in(3) { 12 } else { 3 };
            let count = self.count(1, burst) as usize;
            logs[leader].extend(repeat_n(term, count));
            for node in (0..nodes).filter(|node| *node != leader) {
                if self.one_in(sharing) {
                    let end = self.between(1, logs[leader].len() as u64) as usize;
                    let held = logs[leader][..end].to_vec();
                    if !logs[node].starts_with(&held) {
                        logs[node] = held;
                    }
                }
            }
        }
        let mut disks = Vec::new();
        for (log, node) in logs.into_iter().zip(1..) {
            let term = terms + self.of(&[(0, 3), (1, 2), (2, 1)]);
            disks.push(InitialDisk { node, term, vote: None, log });
        }
        disks
    }
}

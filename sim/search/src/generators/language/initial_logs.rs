//! The terms and logs with which nodes start.

use super::draw::Odds::{self, OneIn};
use super::draw::{Draw, Weighted};
use super::script::Script;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::scenarios::model::{Cluster, InitialDisk};
use std::iter::repeat_n;
use std::ops::RangeInclusive;

/// How many terms the victim has spent campaigning alone.
const TERMS_ALONE: RangeInclusive<u64> = 0..=7;

/// How many entries each of the two leaders of Raft's Figure 8 has failed to commit.
const UNCOMMITTED_ENTRIES: RangeInclusive<u64> = 1..=8;

// The history that leaves diverged logs.
const EARLIER_TERMS: RangeInclusive<u64> = 1..=4;
const MANY_ENTRIES_IN_TERM: Odds = OneIn(3);
const MANY_ENTRIES: RangeInclusive<u64> = 1..=12;
const FEW_ENTRIES: RangeInclusive<u64> = 1..=3;
const FOLLOWER_RECEIVES_ENTRIES: Weighted<Odds> = &[(OneIn(2), 1), (OneIn(3), 2), (OneIn(6), 1)];
const TERMS_AFTER_LAST_LEADER: Weighted<u64> = &[(0, 3), (1, 2), (2, 1)];

impl Script<'_> {
    /// Lets the nodes start from these disks, if the system supports initial logs.
    pub(crate) fn start_from(&mut self, disks: Vec<InitialDisk>) {
        if self.system.has(Feature::InitialLogs) {
            self.scenario.cluster.initial = disks;
        }
    }

    /// With these odds, the nodes start from logs that earlier leaders have left. The first leader's log may be out of date.
    pub(crate) fn start_from_any_logs(&mut self, odds: Odds) {
        if self.draw.happens(odds) {
            let disks = self.draw.diverged_logs(&self.scenario.cluster);
            self.start_from(disks);
        }
    }

    /// Raises the term on the victim's initial disk, if it has one, as if the victim had campaigned alone for a while.
    pub(crate) fn raise_term_of_victim(&mut self) {
        for disk in self.scenario.cluster.initial.iter_mut().filter(|disk| disk.node == self.victim) {
            disk.term += self.draw.count(TERMS_ALONE);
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
        let electable = electable_positions(&Vec::from_iter(disks.iter().map(|disk| disk.log.clone())));
        let first = self.draw.any_of(&electable);
        // The first leader is node 1, so it gets the electable log and the highest term.
        disks.swap(0, first);
        disks[0].term = disks.iter().map(|disk| disk.term).max().unwrap_or(0);
        // A node with entries that the leader lacks has the most to repair, so it makes the best victim.
        let conflicts = |position: &usize| !disks[0].log.starts_with(&disks[*position].log);
        let conflicting = Vec::from_iter((0..disks.len()).filter(conflicts));
        if !conflicting.is_empty() {
            self.victim = self.draw.any_of(&conflicting) as u64 + 1;
        }
        cluster.initial =
            disks.into_iter().zip(1..).map(|(disk, node)| InitialDisk { node, ..disk }).collect();
    }

    /// The leader has led term 2 and the victim term 3, and the entries of neither reached a majority (Raft Figure 8). The
    /// `follower` may have some of the leader's entries. Returns the length of the leader's log.
    pub(crate) fn diverge_logs_with_outvoted_victim(&mut self, follower: u64) -> u64 {
        const COMMON_TERM: u64 = 1;
        const LEADERS_TERM: u64 = 2;
        const VICTIMS_TERM: u64 = 3;
        let common_entries = self.draw.below(2);
        let leader_entries = self.draw.count(UNCOMMITTED_ENTRIES);
        let victim_entries = self.draw.count(UNCOMMITTED_ENTRIES);
        let are_two_a_minority = 4 < self.voters.len();
        let follower_entries = if are_two_a_minority { self.draw.between(1, leader_entries) } else { 0 };
        let disk = |node| {
            let mut log = vec![COMMON_TERM; common_entries as usize];
            if node == self.leader {
                log.extend(repeat_n(LEADERS_TERM, leader_entries as usize));
            }
            if node == follower {
                log.extend(repeat_n(LEADERS_TERM, follower_entries as usize));
            }
            if node == self.victim {
                log.extend(repeat_n(VICTIMS_TERM, victim_entries as usize));
            }
            InitialDisk { node, term: VICTIMS_TERM, vote: None, log }
        };
        // With only two voters, these logs are impossible, because each would have needed the other's vote.
        if 2 < self.voters.len() {
            self.start_from((1..=self.scenario.cluster.nodes).map(disk).collect());
        }
        common_entries + leader_entries
    }
}

/// The positions of the logs that are at least as up to date as a majority of all logs (Raft §5.4.1).
/// Each log is a list of its entries' terms.
fn electable_positions(logs: &[Vec<u64>]) -> Vec<usize> {
    let last_term_and_index = |log: &[u64]| (log.last().copied(), log.len());
    let votes_for = |log: &[u64]| {
        logs.iter().filter(|other| last_term_and_index(other) <= last_term_and_index(log)).count()
    };
    (0..logs.len()).filter(|position| logs.len() / 2 < votes_for(&logs[*position])).collect()
}

impl Draw {
    /// Initial disks with logs as in Raft Figure 7, left behind by a sequence of leaders. In each term, a node that a
    /// majority could vote for leads, appends entries, and replicates some of them to a few others. All nodes know the
    /// last of these terms, so that it cannot be won again.
    fn diverged_logs(&mut self, cluster: &Cluster) -> Vec<InitialDisk> {
        let nodes = cluster.nodes as usize;
        let mut logs: Vec<Vec<u64>> = vec![Vec::new(); nodes];
        let terms = self.count(EARLIER_TERMS);
        let receives_entries = self.of(FOLLOWER_RECEIVES_ENTRIES);
        for term in 1..=terms {
            let leader = self.any_of(&electable_positions(&logs));
            let entries = if self.happens(MANY_ENTRIES_IN_TERM) { MANY_ENTRIES } else { FEW_ENTRIES };
            let count = self.count(entries) as usize;
            logs[leader].extend(repeat_n(term, count));
            for node in (0..nodes).filter(|node| *node != leader) {
                if self.happens(receives_entries) {
                    let end = self.between(1, logs[leader].len() as u64) as usize;
                    let received = logs[leader][..end].to_vec();
                    if !logs[node].starts_with(&received) {
                        logs[node] = received;
                    }
                }
            }
        }
        let mut disks = Vec::new();
        for (log, node) in logs.into_iter().zip(1..) {
            let term = terms + self.of(TERMS_AFTER_LAST_LEADER);
            disks.push(InitialDisk { node, term, vote: None, log });
        }
        disks
    }
}

//! Validates a scenario's `cluster` section: the nodes, their Raft settings and their initial disks.

use super::Validator;
use crate::scenarios::diagnostic::json_path::Path;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::scenarios::model::{Cluster, InitialDisk};
use seaworthy_engine::scenarios::scalar::Ppm;
use std::collections::BTreeSet;

/// The maximum number of entries in an initial log.
const MAX_LOG: usize = 10_000;

impl Validator<'_> {
    pub(super) fn cluster(&mut self) {
        let cluster = &self.scenario.cluster;
        let root = Path::ROOT.key("cluster");
        self.range(&root.key("nodes"), cluster.nodes, 1, MAX_NODES);
        self.range(&root.key("spares"), cluster.spares, 0, MAX_NODES.saturating_sub(cluster.nodes));
        self.learners(&root.key("learners"), cluster);
        self.timeouts(&root, cluster);
        for (name, limit) in [
            ("max_batch_entries", cluster.max_batch_entries),
            ("max_inflight_messages", cluster.max_inflight_messages),
            ("max_apply_entries", cluster.max_apply_entries),
            ("max_batch_bytes", cluster.max_batch_bytes),
            ("max_inflight_bytes", cluster.max_inflight_bytes),
            ("max_entry_bytes", cluster.max_entry_bytes),
            ("max_uncommitted_bytes", cluster.max_uncommitted_bytes),
            ("max_pending_reads", cluster.max_pending_reads),
            ("max_chunk_bytes", cluster.max_chunk_bytes),
            ("max_sessions", cluster.max_sessions),
        ] {
            self.range(&root.key(name), u64::from(limit), 1, u64::from(u32::MAX));
        }
        self.range(&root.key("session_lifetime"), cluster.session_lifetime, 1, u64::MAX);
        if cluster.lease_drift.is_some() && !cluster.check_quorum {
            let help = "keep `check_quorum` on: leases rely on voters refusing to vote while they can still hear the leader";
            self.report("E0219", &root.key("lease_drift"), "leases need CheckQuorum", help);
        }
        if cluster.lease_drift.is_some_and(|drift| drift >= Ppm::ONE) {
            let help = "use a fraction, such as 0.01 for 1%";
            self.report("E0208", &root.key("lease_drift"), "clock drift must be less than 1", help);
        }

        let root = root.key("initial");
        let mut seen = BTreeSet::new();
        for (position, disk) in cluster.initial.iter().enumerate() {
            let path = root.index(position);
            self.initial_member(&path.key("node"), disk.node);
            self.once(&path.key("node"), &mut seen, disk.node);
            self.initial_disk(&path, disk);
        }
        self.log_matching(&root, &cluster.initial);
    }

    fn learners(&mut self, root: &Path<'_>, cluster: &Cluster) {
        let mut seen = BTreeSet::new();
        for (position, number) in cluster.learners.iter().enumerate() {
            let path = root.index(position);
            self.initial_member(&path, *number);
            self.once(&path, &mut seen, *number);
        }
        let existing_learners =
            seen.iter().filter(|number| (1..=cluster.nodes).contains(*number)).count() as u64;
        if 0 < cluster.nodes && existing_learners == cluster.nodes {
            self.report(
                "E0216",
                root,
                "the cluster has no voters",
                "leave at least one node out of `learners`",
            );
        }
    }

    /// Rejects a node that does not exist, and a spare, whose disk is empty at the start.
    fn initial_member(&mut self, path: &Path<'_>, number: u64) {
        let Cluster { nodes, spares, .. } = self.scenario.cluster;
        let is_spare = nodes < number && number - nodes <= spares;
        if is_spare {
            let message = format!("node {number} is a spare, so it is not an initial member");
            self.report("E0201", path, message, format!("use a number from 1 to {nodes}"));
        } else {
            self.node(path, number);
        }
    }

    fn timeouts(&mut self, root: &Path<'_>, cluster: &Cluster) {
        let Cluster {
            election_timeout_min: min,
            election_timeout_max: max,
            heartbeat_interval: heartbeat,
            ..
        } = cluster;
        self.positive(&root.key("election_timeout_min"), *min);
        self.bounded(&root.key("election_timeout_max"), *max);
        // If two settings contradict each other, the error points at the one that the scenario changed from its
        // default.
        let default = Cluster::default();
        if min >= max {
            let field = if *max != default.election_timeout_max {
                "election_timeout_max"
            } else {
                "election_timeout_min"
            };
            let message = format!("the shortest election timeout ({min}) is not below the longest ({max})");
            let help =
                "set both, for example to 150ms and 300ms; a wide range makes split votes rare (Raft §9.3)";
            self.report("E0207", &root.key(field), message, help);
        }
        if heartbeat.0 == 0 || heartbeat >= min {
            let field = if *heartbeat != default.heartbeat_interval {
                "heartbeat_interval"
            } else {
                "election_timeout_min"
            };
            let message = format!(
                "the heartbeat interval ({heartbeat}) must be above zero and below the shortest election timeout ({min})"
            );
            let help = "use a third of the shortest election timeout, so that a single lost heartbeat does not trigger an election";
            self.report("E0207", &root.key(field), message, help);
        }
    }

    fn initial_disk(&mut self, path: &Path<'_>, disk: &InitialDisk) {
        let InitialDisk { term, vote, log, .. } = disk;
        // Limit the term to 32 bits, so that the run can count up from it without overflowing.
        self.range(&path.key("term"), *term, 0, u64::from(u32::MAX) - 1);
        if let Some(vote) = vote {
            self.node(&path.key("vote"), *vote);
            if *term == 0 {
                let message = "a node cannot vote in term 0, which is before the first election";
                self.report(
                    "E0212",
                    &path.key("vote"),
                    message,
                    "set `term` to at least 1, or remove the vote",
                );
            }
        }
        let root = path.key("log");
        self.at_most(&root, log.len(), MAX_LOG);
        if log.first() == Some(&0) {
            let message = "an entry cannot have term 0, which is before the first election";
            self.report("E0212", &root.index(0), message, "the terms of entries start at 1");
        }
        if let Some(position) = (1..log.len()).find(|position| log[position - 1] > log[*position]) {
            let message = format!(
                "the term decreases from {} to {} at index {}",
                log[position - 1],
                log[position],
                position + 1
            );
            let help = "terms never decrease within a log: a leader appends entries with its own term, which is the highest so far";
            self.report("E0212", &root.index(position), message, help);
        } else if let Some(last) = log.last().filter(|last| *last > term) {
            let message = format!("the node's term ({term}) is below the term of its last entry ({last})");
            let help =
                format!("use at least {last}: a node enters a term before it stores entries from that term");
            self.report("E0212", &path.key("term"), message, help);
        }
    }

    /// Refuses logs that violate Log Matching: entries with equal index and term must have equal entries before them.
    fn log_matching(&mut self, root: &Path<'_>, disks: &[InitialDisk]) {
        for (position, disk) in disks.iter().enumerate() {
            for other in &disks[..position] {
                let mut pairs = disk.log.iter().zip(&other.log);
                let Some(differ) = pairs.position(|(left, right)| left != right) else { continue };
                // The search continues after the first difference.
                let Some(skipped) = pairs.position(|(left, right)| left == right) else { continue };
                let agree = differ + 1 + skipped;
                let path = root.index(position);
                let message = format!(
                    "nodes {} and {} agree on index {} (term {}) but not on index {} before it (terms {} and {})",
                    other.node,
                    disk.node,
                    agree + 1,
                    disk.log[agree],
                    differ + 1,
                    other.log[differ],
                    disk.log[differ],
                );
                let help = "if two logs share an entry, all earlier entries must match too (Log Matching, Raft §5.3)";
                self.report("E0212", &path.key("log").index(differ), message, help);
            }
        }
    }
}

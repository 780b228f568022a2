//! Draws small scenarios in which messages arrive in any order.
//!
//! Some bugs need a certain order of a few messages and faults. The long runs of [`generate`](crate::swarm::generate) hardly
//! ever have it, because their latencies are short compared with the election timeout, and most of their steps are
//! routine. Here a cluster is small, has few operations, and a message may take so long that it arrives before or after
//! any other. Faults come in bursts, and in most scenarios leaders change only when the timeline says so. Such a run
//! takes some hundred steps. In a quarter of them everything happens around one change of leader.
//!
//! When the faults end, the latency returns to normal, so that liveness can be checked.

mod timeline;
mod leader_change;

use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenario::Scenario;
use crate::scenario::model::{
    Action, Cluster, Disks, Distribution, Liveness, Network, ReadModeName, Rule, Verdict, Workload,
};
use crate::scenario::scalar::Ppm;
use crate::search::generators::language::claim::describe;
use crate::search::generators::language::draw::Draw;
use std::collections::BTreeMap;

/// The number of these scenarios that a sweep or a search runs for each scenario of the swarm. More would find bugs in
/// orders even sooner, but all others later.
pub const PER_SWARM_SEED: u64 = 5;

/// The number of clients in the few scenarios in which many operations overlap.
const BUSY_CLIENTS: u32 = 4;

/// Actions with their times in milliseconds.
pub(super) type Actions = Vec<(u64, Action)>;

/// When leaders change.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Elections {
    /// When the timeline says so. Election timeouts are longer than the run.
    Scheduled,
    /// Also when election timeouts pass.
    AtTimeouts,
    /// When election timeouts pass. One fault lasts so long that a cluster which stands still is noticed.
    UnderLastingFault,
    /// When a rival, which campaigns again and again, wins against a leader that is losing its links.
    Contested,
}

/// The scenario of `seed`, valid and named `message-orders-<seed>`.
pub fn generate(seed: u64) -> Scenario {
    let mut generator = Draw::seeded(seed);
    let elections = generator.of(&[
        (Elections::Scheduled, 6),
        (Elections::AtTimeouts, 4),
        (Elections::UnderLastingFault, 2),
        (Elections::Contested, 4),
    ]);
    let mut scenario = generator.small_scenario(&format!("message-orders-{seed}"), elections);
    scenario.claim = format!("All properties hold with {}.", describe(&scenario));
    scenario
}

/// Every message that is sent before this time arrives a second time, after `delay`.
pub(super) fn copies(before: Span, delay: Span) -> Rule {
    Rule {
        from: None,
        to: None,
        kind: None,
        term: None,
        with_entries: None,
        nth: None,
        after: None,
        before: Some(before),
        verdict: Verdict::Duplicate(delay),
    }
}

impl Draw {
    /// A scenario without a claim, in which everything happens around one change of leader.
    pub(super) fn contested_leadership(&mut self, name: &str) -> Scenario {
        self.small_scenario(name, Elections::Contested)
    }

    fn small_scenario(&mut self, name: &str, elections: Elections) -> Scenario {
        let mut cluster = self.small_cluster(elections);
        let duration = if elections == Elections::UnderLastingFault {
            Span(24 * cluster.election_timeout_max.0)
        } else if elections == Elections::Contested {
            leader_change::DURATION
        } else {
            Span::millis(self.between(200, 1_000))
        };
        if 1 < cluster.nodes && self.one_in(3) {
            cluster.initial = self.diverged_logs(&cluster);
        }
        let workload = self.few_operations(&mut cluster, duration, elections);
        let (timeline, loses_disk) = self.small_timeline(&cluster, duration, elections);
        let rules = if elections == Elections::Contested {
            self.late_copies()
        } else if workload.clients == BUSY_CLIENTS && !self.one_in(4) {
            vec![copies(duration, Span::millis(self.between(20, 200)))]
        } else if elections != Elections::UnderLastingFault && self.one_in(2) {
            vec![self.exceptional_message(&cluster, duration)]
        } else {
            Vec::new()
        };
        let within = Span(40 * cluster.election_timeout_max.0 + 4 * workload.operation_timeout.0);
        // A cluster that has lost a disk and a further node may have no quorum left.
        let liveness =
            Liveness { check: !loses_disk, within, surviving_quorum: self.one_in(3), recovery_check: false };
        Scenario {
            duration,
            network: self.prompt_network(),
            disk: self.small_disks(),
            cluster,
            workload: Some(workload),
            timeline,
            rules,
            liveness,
            ..Scenario::named(name, "")
        }
    }

    pub(super) fn small_cluster(&mut self, elections: Elections) -> Cluster {
        let (timeout, heartbeat, check_quorum) = match elections {
            // With CheckQuorum, voters that hear a leader ignore scheduled campaigns.
            Elections::Scheduled => (3_000, self.of(&[(20, 1), (100, 2), (500, 1)]), self.one_in(4)),
            Elections::AtTimeouts => (120, self.of(&[(10, 1), (40, 2)]), !self.one_in(3)),
            Elections::UnderLastingFault => (60, 20, true),
            Elections::Contested if self.one_in(2) => (120, self.of(&[(20, 1), (50, 2)]), true),
            Elections::Contested => (3_000, self.of(&[(50, 1), (200, 1)]), false),
        };
        let nodes = if elections == Elections::UnderLastingFault {
            self.of(&[(3, 1), (5, 2)])
        } else if elections == Elections::Contested {
            3
        } else {
            self.of(&[(3, 12), (2, 4), (4, 1), (5, 1)])
        };
        let has_learner = matches!(elections, Elections::Scheduled | Elections::AtTimeouts) && self.one_in(5);
        let has_small_limits = self.one_in(4);
        let mut limit =
            |usual: u32| if has_small_limits { self.of(&[(usual, 1), (1, 1), (300, 2)]) } else { usual };
        Cluster {
            nodes,
            learners: has_learner.then_some(nodes).into_iter().collect(),
            election_timeout_min: Span::millis(timeout),
            election_timeout_max: Span::millis(2 * timeout),
            heartbeat_interval: Span::millis(heartbeat),
            check_quorum,
            max_batch_bytes: limit(1 << 20),
            max_inflight_bytes: limit(8 << 20),
            max_uncommitted_bytes: limit(64 << 20),
            spares: self.of(&[(0, 2), (1, 2), (2, 1)]),
            pre_vote: self.one_in(2),
            lease_drift: (check_quorum && (elections == Elections::Contested || !self.one_in(3)))
                .then_some(Ppm::new(10_000)),
            max_batch_entries: self.of(&[(1, 3), (2, 1), (64, 1)]),
            max_inflight_messages: self.of(&[(64, 3), (1, 1), (2, 1)]),
            snapshot_interval: self.of(&[(1_000, 2), (1, 1), (2, 1), (4, 2)]),
            trailing_entries: self.of(&[(0, 3), (1, 1), (3, 1)]),
            max_chunk_bytes: self.of(&[(65_536, 2), (64, 2), (200, 1)]),
            ..Cluster::default()
        }
    }

    /// Operations on one key, of few clients. In most scenarios there are two to eight.
    pub(super) fn few_operations(
        &mut self,
        cluster: &mut Cluster,
        duration: Span,
        elections: Elections,
    ) -> Workload {
        let overlap = elections == Elections::Scheduled && self.one_in(6);
        let clients = if overlap { BUSY_CLIENTS } else { self.of(&[(1, 1), (2, 2), (3, 1)]) };
        let operations = match elections {
            _ if overlap => 100,
            // A cluster that stands still is noticed only if each voter gets a request.
            Elections::UnderLastingFault => 12,
            // The timeline has operations of its own.
            Elections::Contested => 1,
            Elections::Scheduled | Elections::AtTimeouts => self.between(2, 8),
        };
        let pause = Span(duration.0 * u64::from(clients) / operations);
        let mut reads: BTreeMap<_, _> = tree_of([(ReadModeName::Leader, 2)]);
        if overlap || self.one_in(3) {
            reads.insert(ReadModeName::Follower, 4);
        }
        if cluster.lease_drift.is_some() {
            reads.insert(ReadModeName::Lease, 4);
        }
        if self.one_in(4) {
            cluster.session_lifetime = u64::from(clients) + self.between(1, 4);
        }
        Workload {
            clients,
            think_time: Distribution::Uniform { min: Span::ZERO, max: Span(2 * pause.0) },
            attempt_timeout: Span::millis(self.of(&[(50, 1), (300, 2)])),
            operation_timeout: Span::seconds(2),
            keys: 1,
            reads,
            sticky_readers: u32::from(1 < clients && self.one_in(2)),
            misdirected: if self.one_in(3) { self.percent(30) } else { Ppm::ZERO },
            resend: if self.one_in(4) { self.percent(30) } else { Ppm::ZERO },
            ..Workload::default()
        }
    }

    /// The network after the faults. The timeline slows it down at the start.
    pub(super) fn prompt_network(&mut self) -> Network {
        let prompt = Distribution::Uniform { min: Span::micros(100), max: Span::millis(1) };
        let duplicate = if self.one_in(4) { self.percent(50) } else { Ppm::ZERO };
        Network { latency: prompt.clone(), client_latency: prompt, duplicate, ..Network::default() }
    }

    pub(super) fn small_disks(&mut self) -> Disks {
        let slowest = Span::millis(self.of(&[(1, 3), (10, 1)]));
        let sync = Distribution::Uniform { min: Span::micros(100), max: slowest };
        Disks { sync, files: self.one_in(8), segment_size: 300, ..Disks::default() }
    }

    /// One message that is lost, late or duplicated, whatever happens to the others.
    fn exceptional_message(&mut self, cluster: &Cluster, duration: Span) -> Rule {
        let kind = self.of(&[
            (MessageKind::AppendEntries, 3),
            (MessageKind::AppendReply, 3),
            (MessageKind::RequestVote, 2),
            (MessageKind::VoteReply, 2),
            (MessageKind::TimeoutNow, 2),
            (MessageKind::InstallSnapshot, 2),
            (MessageKind::SnapshotReply, 1),
            (MessageKind::Stale, 1),
        ]);
        let late = Span::millis(self.between(1, duration.0 / 1_000_000));
        let verdict = match self.below(3) {
            0 => Verdict::Drop,
            1 => Verdict::Delay(late),
            _ => Verdict::Duplicate(late),
        };
        Rule {
            from: self.one_in(2).then(|| self.between(1, cluster.nodes)),
            to: None,
            kind: Some(kind),
            term: None,
            with_entries: None,
            nth: Some(self.between(1, 6)),
            after: None,
            before: Some(duration),
            verdict,
        }
    }
}

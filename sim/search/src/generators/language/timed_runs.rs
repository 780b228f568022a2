//! Moves for timed runs, which are small runs whose length is drawn first. Their moves happen at random times, given in
//! milliseconds, and not one after the other.

use super::draw::Odds::{self, AllButOneIn, Always, OneIn};
use super::draw::{Weighted, only};
use super::schedule::rule_for_all;
use super::script::Script;
use super::settings::Setting::*;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution, ReadModeName, Verdict, Workload};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};

/// The most nodes that a timed run has, not counting spares.
pub(crate) const NODES_MAX: u64 = 5;

const SMALL_BYTE_LIMITS: Odds = OneIn(4);

// Clients.
const CLIENTS: Weighted<u32> = &[(1, 1), (2, 2), (3, 1)];
const OVERLAPPING_CLIENTS: u32 = 4;
const MISDIRECTED_OR_RESENT_PERCENT_MAX: u64 = 30;
const FOLLOWER_READS: Odds = OneIn(3);
const SHORT_SESSIONS: Odds = OneIn(4);
const ATTEMPT_TIMEOUT_MILLIS: Weighted<u64> = &[(50, 1), (300, 2)];
const STICKY_READER: Odds = OneIn(2);
const MISDIRECTED_REQUESTS: Odds = OneIn(3);
const UNNECESSARY_RETRIES: Odds = OneIn(4);

// The network and the disks.
const DUPLICATED_MESSAGES: Odds = OneIn(4);
const DUPLICATED_PERCENT_MAX: u64 = 50;
pub(crate) const SMALL_SEGMENT_BYTES: u64 = 300;
const LONGEST_SYNC_MILLIS: Weighted<u64> = &[(1, 3), (10, 1)];
const DISKS_WITH_FILES: Odds = OneIn(8);

// Moves.
const FAVOUR_FIRST_NODE: Odds = OneIn(3);
const OPERATOR_REQUESTS: Weighted<OperatorRequest> = &[
    (OperatorRequest::Transfer, 3),
    (OperatorRequest::StepDown, 1),
    (OperatorRequest::AddSpare, 2),
    (OperatorRequest::ReplaceWithSpare, 2),
    (OperatorRequest::Demote, 1),
    (OperatorRequest::DemoteOneAndRemoveAnother, 2),
    (OperatorRequest::Remove, 1),
];

#[derive(Clone, Copy)]
enum OperatorRequest {
    Transfer,
    StepDown,
    AddSpare,
    ReplaceWithSpare,
    Demote,
    DemoteOneAndRemoveAnother,
    Remove,
}

/// How many operations the clients issue in the whole run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operations {
    /// The schedule has operations of its own, so the workload needs only one.
    One,
    Few,
    /// Each voter gets a request, which is the only way to notice a stalled cluster.
    ForEachVoter,
    /// There are so many that they overlap.
    Many,
}

impl Script<'_> {
    /// Chooses the remaining settings, after the nodes and the timeouts. The limits are so small that a few operations reach them.
    pub(crate) fn small_limits(&mut self, leases: Odds) {
        if self.draw.happens(SMALL_BYTE_LIMITS) {
            self.choose(&[
                BatchBytes(&[(1 << 20, 1), (1, 1), (300, 2)]),
                InflightBytes(&[(8 << 20, 1), (1, 1), (300, 2)]),
                UncommittedBytes(&[(64 << 20, 1), (1, 1), (300, 2)]),
            ]);
        }
        self.choose(&[
            Spares(&[(0, 2), (1, 2), (2, 1)]),
            PreVote(OneIn(2)),
            Leases(leases),
            BatchEntries(&[(1, 3), (2, 1), (64, 1)]),
            InflightMessages(&[(64, 3), (1, 1), (2, 1)]),
            SnapshotInterval(&[(1_000, 2), (1, 1), (2, 1), (4, 2)]),
            TrailingEntries(&[(0, 3), (1, 1), (3, 1)]),
            ChunkBytes(&[(65_536, 2), (64, 2), (200, 1)]),
        ]);
    }

    /// Chooses a cluster in which a stall is detected after a few hundred steps.
    pub(crate) fn cluster_with_short_timeouts(&mut self) {
        self.choose(&[
            TimeoutMillis(60),
            HeartbeatMillis(&only(20)),
            CheckQuorum(Always),
            Nodes(&[(3, 1), (5, 2)]),
        ]);
        self.small_limits(AllButOneIn(3));
    }

    /// Adds a few clients that use one key, and sets the time that they get to finish.
    pub(crate) fn few_clients(&mut self, operations: Operations) {
        let Self { draw, scenario, .. } = self;
        let has_overlap = operations == Operations::Many;
        let clients = if has_overlap { OVERLAPPING_CLIENTS } else { draw.of(CLIENTS) };
        let operation_count = match operations {
            Operations::One => 1,
            Operations::Few => draw.between(2, 8),
            Operations::ForEachVoter => 12,
            Operations::Many => 100,
        };
        let mean_pause = scenario.duration * u64::from(clients) / operation_count;
        let mut reads = vec![(ReadModeName::Leader, 2)];
        if has_overlap || draw.happens(FOLLOWER_READS) {
            reads.push((ReadModeName::Follower, 4));
        }
        if draw.happens(SHORT_SESSIONS) {
            scenario.cluster.session_lifetime = u64::from(clients) + draw.between(1, 4);
        }
        let operation_timeout = Span::seconds(2);
        let time_for_elections = scenario.cluster.election_timeout_max * 40;
        let time_for_operations = operation_timeout * 4;
        scenario.liveness.within = Some(time_for_elections + time_for_operations);
        scenario.workload = Some(Workload {
            clients,
            think_time: Distribution::Uniform { min: Span::ZERO, max: mean_pause * 2 },
            attempt_timeout: Span::millis(draw.of(ATTEMPT_TIMEOUT_MILLIS)),
            operation_timeout,
            keys: 1,
            reads: tree_of(reads),
            sticky_readers: u32::from(1 < clients && draw.happens(STICKY_READER)),
            misdirected: if draw.happens(MISDIRECTED_REQUESTS) {
                draw.percent(MISDIRECTED_OR_RESENT_PERCENT_MAX)
            } else {
                Ppm::ZERO
            },
            resend: if draw.happens(UNNECESSARY_RETRIES) {
                draw.percent(MISDIRECTED_OR_RESENT_PERCENT_MAX)
            } else {
                Ppm::ZERO
            },
            ..Workload::default()
        });
        self.read_on_leases();
    }

    /// Makes the scenario's own network fast. It is in force again when the faults end, so that liveness can be checked.
    pub(crate) fn fast_network(&mut self) {
        self.scenario.network.latency = up_to_millis(1);
        self.scenario.network.client_latency = up_to_millis(1);
        if self.draw.happens(DUPLICATED_MESSAGES) {
            self.scenario.network.duplicate =
                self.rate_up_to_percent(FaultKind::Duplicate, DUPLICATED_PERCENT_MAX);
        }
    }

    /// Chooses the disks, whose files are small. Most runs have no files, unless a move has asked for them.
    pub(crate) fn small_disks(&mut self) {
        self.scenario.disk.sync = up_to_millis(self.draw.of(LONGEST_SYNC_MILLIS));
        self.scenario.disk.segment_size = SMALL_SEGMENT_BYTES;
        if self.draw.happens(DISKS_WITH_FILES) {
            self.choose(&[Files(Always)]);
        }
    }

    /// From now on, each message takes a random time of up to `latency` milliseconds.
    pub(crate) fn reorder_messages(&mut self, latency: u64) {
        self.schedule.act(Action::Latency(up_to_millis(latency)));
    }

    /// From now on, each message takes `latency` milliseconds.
    pub(crate) fn set_latency(&mut self, latency: u64) {
        self.schedule.act(Action::Latency(Distribution::Constant(Span::millis(latency))));
    }

    /// The messages that were sent so far arrive a second time, after `delay` milliseconds. `from` limits this to one sender.
    pub(crate) fn repeat_earlier_messages(&mut self, from: Option<u64>, delay: u64) {
        let mut rule = rule_for_all(self.schedule.now, Verdict::Duplicate(Span::millis(delay)));
        rule.from = from.map(Target::Node);
        self.schedule.add_rule(rule);
    }

    /// A node campaigns before any other does, but late enough that no voter is still bound by a lease from before its start.
    pub(crate) fn campaign_first(&mut self, node: Target) {
        self.schedule.now = self.timeouts(1);
        self.schedule.act(Action::Campaign(node));
    }

    /// Only one node may lose its disk: with a second one, a majority could be gone.
    pub(crate) fn may_lose_disk(&self) -> bool {
        2 < self.scenario.cluster.nodes && !self.wanted.lost_disk
    }

    pub(crate) fn lose_disk(&mut self, node: Target) {
        self.wanted.lost_disk = true;
        self.schedule.act(Action::Wipe(node));
        // Don't check liveness, because a cluster that has lost a disk and a further node may have no quorum left.
        self.scenario.liveness.check = false;
    }

    /// Draws a node, with a bias towards node 1. That makes it more likely that one node leads twice or suffers several faults. All
    /// nodes are alike at first, so the bias excludes no schedule.
    pub(crate) fn favoured_node(&mut self) -> Target {
        Target::Node(if self.draw.happens(FAVOUR_FIRST_NODE) { 1 } else { self.any_node() })
    }

    /// An operator asks for a change of the leader or of the membership. For the latter, it asks once or retries until it succeeds.
    pub(crate) fn operator_request(&mut self) {
        use OperatorRequest::*;
        let node = self.favoured_node();
        let nodes = self.scenario.cluster.nodes;
        let spares = self.wanted.spares;
        let spare =
            if 0 < spares { vec![Target::Node(nodes + self.draw.between(1, spares))] } else { vec![] };
        let asked = self.draw.of(&[(None, 1), (Some(Target::Leader), 3), (Some(node), 1)]);
        // The arguments are the nodes that get a vote, that become learners, and that leave.
        let change = |add, learn, remove| Action::ChangeMembership { add, learn, remove, node: asked };
        let request = match self.draw.of(OPERATOR_REQUESTS) {
            Transfer => Action::TransferLeadership(node),
            StepDown => Action::StepDown {},
            AddSpare if 0 < spares => change(spare, vec![], vec![]),
            ReplaceWithSpare if 0 < spares => change(spare, vec![], vec![node]),
            Demote => change(vec![], vec![node], vec![]),
            // This needs a joint configuration, and no new node has to catch up first.
            DemoteOneAndRemoveAnother if 2 < nodes => {
                let first = self.any_node();
                let second = first % nodes + 1;
                change(vec![], vec![Target::Node(first)], vec![Target::Node(second)])
            }
            Remove | AddSpare | ReplaceWithSpare | DemoteOneAndRemoveAnother => {
                change(vec![], vec![], vec![node])
            }
        };
        self.schedule.act(request);
    }
}

fn up_to_millis(millis: u64) -> Distribution {
    Distribution::Uniform { min: Span::micros(100), max: Span::millis(millis) }
}

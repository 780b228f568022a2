//! Small runs whose length is drawn first. Their moves happen at drawn times, in milliseconds, and not one after the other.

use super::draw::Odds::{self, Always, OneIn};
use super::schedule::rule_for_all;
use super::script::Script;
use super::settings::Setting::*;
use crate::base::fault::FaultKind;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Distribution, ReadModeName, Verdict, Workload};
use crate::scenarios::scalar::{Ppm, Target};

/// The most nodes of such a run, without its spares.
pub(crate) const NODES_MAX: u64 = 5;

/// How many operations the clients issue in the whole run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operations {
    /// For a schedule that has operations of its own.
    One,
    Few,
    /// A cluster that stands still is noticed only if each voter gets a request.
    ForEachVoter,
    /// Enough that they overlap.
    Many,
}

impl Script<'_> {
    /// The rest of a cluster whose nodes and timing are chosen. Its limits are so small that a few operations reach them.
    pub(crate) fn small_limits(&mut self, leases: Odds) {
        if self.draw.one_in(4) {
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

    /// A cluster in which a standstill is noticed after a few hundred steps.
    pub(crate) fn cluster_with_short_timeouts(&mut self) {
        self.choose(&[
            TimeoutMillis(60),
            HeartbeatMillis(&[(20, 1)]),
            CheckQuorum(Always),
            Nodes(&[(3, 1), (5, 2)]),
        ]);
        self.small_limits(Odds::AllButOneIn(3));
    }

    /// A few clients that use one key, and the time that they get to finish.
    pub(crate) fn few_clients(&mut self, operations: Operations) {
        let Self { draw, scenario, .. } = self;
        let overlap = operations == Operations::Many;
        let clients = if overlap { 4 } else { draw.of(&[(1, 1), (2, 2), (3, 1)]) };
        let count = match operations {
            Operations::One => 1,
            Operations::Few => draw.between(2, 8),
            Operations::ForEachVoter => 12,
            Operations::Many => 100,
        };
        let pause = Span(scenario.duration.0 * u64::from(clients) / count);
        let at_followers = (overlap || draw.one_in(3)).then_some((ReadModeName::Follower, 4));
        if draw.one_in(4) {
            scenario.cluster.session_lifetime = u64::from(clients) + draw.between(1, 4);
        }
        let operation_timeout = Span::seconds(2);
        scenario.liveness.within = Some(scenario.cluster.election_timeout_max * 40 + operation_timeout * 4);
        scenario.workload = Some(Workload {
            clients,
            think_time: Distribution::Uniform { min: Span::ZERO, max: Span(2 * pause.0) },
            attempt_timeout: Span::millis(draw.of(&[(50, 1), (300, 2)])),
            operation_timeout,
            keys: 1,
            reads: tree_of([(ReadModeName::Leader, 2)].into_iter().chain(at_followers)),
            sticky_readers: u32::from(1 < clients && draw.one_in(2)),
            misdirected: if draw.one_in(3) { draw.percent(30) } else { Ppm::ZERO },
            resend: if draw.one_in(4) { draw.percent(30) } else { Ppm::ZERO },
            ..Workload::default()
        });
        self.read_on_leases();
    }

    /// The network that returns when the faults end, so that liveness can be checked.
    pub(crate) fn prompt_network(&mut self) {
        (self.scenario.network.latency, self.scenario.network.client_latency) = (up_to(1), up_to(1));
        if self.draw.one_in(4) {
            self.scenario.network.duplicate = self.rate_of(FaultKind::Duplicate, 50);
        }
    }

    /// Disks with small files if a move has asked for files, and mostly without any otherwise.
    pub(crate) fn small_disks(&mut self) {
        self.scenario.disk.sync = up_to(self.draw.of(&[(1, 3), (10, 1)]));
        self.scenario.disk.segment_size = 300;
        if self.draw.one_in(8) {
            self.choose(&[Files(Always)]);
        }
    }

    /// Each message takes any time up to `latency`.
    pub(crate) fn reorder_messages(&mut self, latency: u64) {
        self.schedule.act(Action::Latency(up_to(latency)));
    }

    /// Each message takes this time.
    pub(crate) fn set_latency(&mut self, latency: u64) {
        self.schedule.act(Action::Latency(Distribution::Constant(Span::millis(latency))));
    }

    /// Each message that a node, or any node, has sent so far arrives a second time, after `delay`.
    pub(crate) fn repeat_earlier_messages(&mut self, from: Option<u64>, delay: u64) {
        let mut rule = rule_for_all(self.schedule.now, Verdict::Duplicate(Span::millis(delay)));
        rule.from = from.map(Target::Node);
        self.schedule.add_rule(rule);
    }

    /// A node campaigns when no other has done so yet, and no lease grant of the start is left.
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
        // A cluster that has lost a disk and a further node may have no quorum left.
        self.scenario.liveness.check = false;
    }

    /// Often node 1. All nodes are alike at first, so this leaves out no schedule, and the same node leads again or is hit
    /// by several faults more often.
    pub(crate) fn favoured_node(&mut self) -> Target {
        Target::Node(if self.draw.one_in(3) { 1 } else { self.any_node() })
    }

    /// A transfer of leadership, or a change of the membership that is requested from the leader once, or until it is
    /// done.
    pub(crate) fn operator_request(&mut self) {
        let (node, nodes, spares) = (self.favoured_node(), self.scenario.cluster.nodes, self.wanted.spares);
        let add = Vec::from_iter((0 < spares).then(|| Target::Node(nodes + self.draw.between(1, spares))));
        let from = self.draw.of(&[(None, 1), (Some(Target::Leader), 3), (Some(node), 1)]);
        let change = |add, learn, remove| Action::ChangeMembership { add, learn, remove, node: from };
        let request = match self.draw.below(12) {
            0..3 => Action::TransferLeadership(node),
            3 => Action::StepDown {},
            4 | 5 if 0 < spares => change(add, Vec::new(), Vec::new()),
            6 | 7 if 0 < spares => change(add, Vec::new(), vec![node]),
            8 => change(Vec::new(), vec![node], Vec::new()),
            // Two voters at once need a joint configuration, and no new node has to catch up before.
            9 | 10 if 2 < nodes => {
                let first = self.any_node();
                change(Vec::new(), vec![Target::Node(first)], vec![Target::Node(first % nodes + 1)])
            }
            _ => change(Vec::new(), Vec::new(), vec![node]),
        };
        self.schedule.act(request);
    }
}

fn up_to(millis: u64) -> Distribution {
    Distribution::Uniform { min: Span::micros(100), max: Span::millis(millis) }
}

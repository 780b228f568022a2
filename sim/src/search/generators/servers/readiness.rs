//! The first part of a survey: when a cluster is ready, and which role each node then has.
//!
//! It runs the start for longer and longer. Each of these runs goes on from the copies that the one before has left, and so do the
//! runs of the sweep that share this start.

use super::START;
use super::episodes::BURST_CLIENTS;
use crate::base::shared_sort::SharedSort;
use crate::base::time::{Span, Time};
use crate::scenarios::Scenario;
use crate::scenarios::model::{CrashPoint, Operations, SharedStart};
use crate::scenarios::scalar::Target;
use crate::scenarios::sighting::{Seen, Sighting};
use crate::scenarios::suite::shows_suite;
use crate::scenarios::surveyor::Surveyor;
use crate::search::generators::language::schedule::Schedule;
use crate::search::generators::language::script::Script;
use crate::search::generators::language::survey::ReadyCluster;
use seaworthy_core::types::NodeId;
use seaworthy_protocol::commands::READY;
use std::cmp::Reverse;

/// The survey waits for so long, or for [`UNITS_MAX`], if no node answers or the command `ready` fails.
const TIME_MAX: Span = Span::seconds(120);
const UNITS_MAX: u64 = 30;

/// A node that has not answered so many units after the others counts as a standby.
const PATIENCE: u64 = 6;

impl Script<'_> {
    /// Looks at the start of this script's cluster, if the system has a survey. `name` and the seed stand for its settings.
    pub(super) fn survey_start(&mut self, name: &'static str) {
        let system = self.system;
        let Some(surveyor) = &system.surveyor else { return };
        let has_clients = system.declaration.has_clients;
        let start = surveyor.once((name, self.seed), || {
            if has_clients || system.marks.contains(&READY) && system.suite().is_none() {
                self.survey.start = self.await_readiness(surveyor);
            }
            if let Some(suite) =
                (!has_clients || self.survey.start.shows_suite).then(|| system.suite()).flatten()
            {
                self.survey_suite(surveyor, &suite);
            }
            self.survey.start.clone()
        });
        self.survey.start = start;
    }

    pub(super) fn ready_time(&self) -> Span {
        let start = &self.survey.start;
        start.suite.as_ref().map_or(self.election_timeouts(START) + start.delay, |suite| suite.end)
    }

    /// The start alone, without faults and checks. The clients of the bursts read from each node once per stage, which also starts their programs.
    pub(super) fn start_until(&self, until: Span) -> Scenario {
        let (mut reads, nodes) = (Schedule::new(&self.system.declaration), self.scenario.cluster.nodes);
        for end in self.stages().take_while(|end| *end <= until) {
            reads.now = end - self.election_timeouts(1);
            for number in 0..BURST_CLIENTS.max(nodes as u32) {
                reads.read_as(number % BURST_CLIENTS, Target::Node(u64::from(number) % nodes + 1));
            }
        }
        let Scenario { cluster, network, disk, clocks, workload, host_faults, old_nodes, .. } =
            self.scenario.clone();
        let mut start = Scenario {
            duration: until + Span::micros(1),
            shared_start: Some(SharedStart { seed: self.seed, until }),
            timeline: reads.finish().0,
            cluster,
            network,
            disk,
            clocks,
            workload,
            host_faults,
            old_nodes,
            ..Scenario::named("survey", "The cluster becomes ready.")
        };
        (start.liveness.check, start.cluster.spares) = (false, 0);
        start.operations.skips_backlog = self.scenario.operations.skips_backlog;
        self.system.adapt_commands(&mut start.timeline, &Operations::default(), self.seed);
        if let Some(ready) = &self.survey.start.suite {
            start.setup = Some(ready.suite.setup);
            if let Some(first) = &ready.first {
                start.timeline.retain(|event| event.at <= first.at);
                start.timeline.push(first.clone());
            }
        }
        start
    }

    /// The times at which a start can end.
    fn stages(&self) -> impl Iterator<Item = Span> {
        std::iter::successors(Some(START), |units| Some(units + units.div_ceil(3)))
            .map(|units| self.election_timeouts(units))
    }

    fn await_readiness(&self, surveyor: &Surveyor) -> ReadyCluster {
        for until in self.stages() {
            let run = surveyor.run(&self.start_until(until));
            if !run.is_whole {
                // The runs of the sweep get as far, and report what has happened.
                return self.cluster_at(until, &run.sightings);
            }
            let signs = self.signs_of_readiness(&run.sightings);
            let last = signs.iter().flatten().max().map_or(Span::ZERO, |time| time.since_start());
            let settled = Span(last.0 + self.election_timeouts(1).0 / 4);
            let shows_readiness = self.system.marks.contains(&READY);
            let has_begun =
                |it: &Sighting| if shows_readiness { it.seen == Seen::Ready } else { is_socket_call(it) };
            let may_be_ready = run.sightings.iter().any(|it| matches!(it.seen, Seen::Answer { .. }))
                && self
                    .node_ids()
                    .all(|node| run.sightings.iter().any(|it| it.node == node && has_begun(it)));
            let enough = match signs.contains(&None) {
                false => settled,
                true if may_be_ready => Span(last.0 + last.max(self.election_timeouts(PATIENCE)).0),
                true => TIME_MAX.max(self.election_timeouts(UNITS_MAX)),
            };
            if enough <= until {
                let ready = self.stages().find(|end| settled <= *end).expect("the stages never end");
                return self.cluster_at(ready, &run.sightings);
            }
        }
        unreachable!("the stages never end")
    }

    fn node_ids(&self) -> impl Iterator<Item = NodeId> {
        (1..=self.scenario.cluster.nodes).map(NodeId::new)
    }

    /// The time of each thing that a ready cluster has done; `None` if it has not happened.
    fn signs_of_readiness(&self, sightings: &[Sighting]) -> Vec<Option<Time>> {
        let first =
            |is_sign: &dyn Fn(&Sighting) -> bool| sightings.iter().find(|it| is_sign(it)).map(|it| it.at);
        let (system, shows_readiness) = (&self.system.declaration, self.system.marks.contains(&READY));
        let mut signs = Vec::new();
        for node in self.node_ids() {
            let deployment = system.roles.deployment_of(node);
            if shows_readiness {
                signs.push(first(&|it| it.node == node && it.seen == Seen::Ready));
            }
            let is_checked = deployment.checks_readiness || shows_readiness && system.roles.0.is_empty();
            if is_checked || deployment.is_job || !system.has_clients {
                continue;
            }
            signs.push(first(&|it| it.seen == Seen::Answer { is_update: true }));
            signs.push(first(&|it| it.node == node && is_socket_call(it)));
            if self.system.declaration.roles.has_clients_at(node) {
                signs.push(first(&|it| it.node == node && matches!(it.seen, Seen::Answer { .. })));
            }
            // A node may answer alone before it joins the others.
            if 1 < self.scenario.cluster.nodes {
                signs.push(first(
                    &|it| matches!(it.seen, Seen::PacketTo(to) if to == node || it.node == node),
                ));
            }
        }
        signs
    }

    fn cluster_at(&self, ready: Span, sightings: &[Sighting]) -> ReadyCluster {
        let until = |time: Span| sightings.partition_point(|it| it.at.since_start() <= time);
        let (so_far, recent) = (&sightings[..until(ready)], &sightings[until(ready / 2)..until(ready)]);
        let packets = |one: NodeId, other: Option<NodeId>| {
            let is_link =
                |ends: [NodeId; 2]| ends.contains(&one) && other.is_none_or(|other| ends.contains(&other));
            recent.iter().filter(|it| matches!(it.seen, Seen::PacketTo(to) if is_link([it.node, to]))).count()
        };
        let leads = |node| {
            let last = so_far.iter().rfind(|it| it.node == node && matches!(it.seen, Seen::Leads(_)));
            last.is_some_and(|it| it.seen == Seen::Leads(true))
        };
        let updates =
            |node| recent.iter().any(|it| it.node == node && it.seen == Seen::Answer { is_update: true });
        let takes_all_updates = |node| self.node_ids().all(|other| updates(other) == (other == node));
        let weight = |node: &NodeId| Reverse((leads(*node), packets(*node, None), takes_all_updates(*node)));
        let leader = self.node_ids().min_by_key(weight).expect("a cluster has a node");
        let mut ranking = Vec::from_iter(self.node_ids());
        ranking.sort_shared_by_key(|node| (*node != leader, Reverse(packets(*node, Some(leader)))));
        let lacks = |is_wanted: fn(&Seen) -> bool| !sightings.iter().any(|it| is_wanted(&it.seen));
        ReadyCluster {
            delay: ready - self.election_timeouts(START),
            ranking: ranking.into_iter().map(NodeId::get).collect(),
            shows_suite: sightings.iter().any(shows_suite),
            suite: None,
            has_leader: leads(leader),
            lacks_packets: lacks(|seen| matches!(seen, Seen::PacketTo(_))),
            lacks_datagrams: lacks(|seen| *seen == Seen::SocketCall { is_datagram: true }),
            lacks_syncs: lacks(|seen| matches!(seen, Seen::FilePoint(CrashPoint::BeforeSync, _))),
        }
    }
}

pub(super) fn is_socket_call(sighting: &Sighting) -> bool {
    matches!(sighting.seen, Seen::SocketCall { .. })
}

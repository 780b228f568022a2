//! What clients and the operator do in a window, and the ways to widen it.

use super::{SHORT_STALL, STALL};
use crate::base::time::Span;
use crate::base::workloads::{Kind, WorkloadExt};
use crate::scenarios::model::{Action, Distribution, FaultPointRule};
use crate::scenarios::scalar::{Ppm, Target};
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;

impl Script<'_> {
    /// Whether the run ends after one episode.
    pub(super) fn is_short(&self) -> bool {
        self.schedule.end.is_none()
    }

    /// A beat is the time of a few updates in a row.
    pub(super) fn beats(&self, count: u64) -> Span {
        let beat =
            self.survey.calibration.update.map_or(self.election_timeouts(1).0 / 20, |update| 4 * update.0);
        Span::millis(count * beat.clamp(Span::millis(20).0, self.election_timeouts(1).0 / 4) / 1_000_000)
    }

    /// Enough for nodes to start and to answer, even if all of them were down.
    pub(super) fn time_to_return(&self) -> Span {
        let tour = &self.survey.calibration;
        let (start, election) = match self.scenario.cluster.nodes {
            1 => (tour.restart.max(tour.recovery), self.beats(2)),
            _ => (tour.restart, self.time_to_elect()),
        };
        whole_micros(Span(start.0 * 3 / 2 + election.0))
    }

    /// Any time up to `most`. Each order of magnitude is as likely.
    pub(super) fn moment_within(&mut self, most: Span) -> Span {
        whole_micros(Span(most.0 * self.draw.any_magnitude(7) / 128))
    }

    pub(super) fn all_nodes(&self) -> Vec<u64> {
        Vec::from_iter(1..=self.scenario.cluster.nodes)
    }

    pub(super) fn nodes_but(&self, excluded: &[u64]) -> Vec<u64> {
        Vec::from_iter((1..=self.scenario.cluster.nodes).filter(|node| !excluded.contains(node)))
    }

    /// Each node has its own clients, so that one which does not answer holds up no requests to the others. The clients of a server
    /// that starts slowly mostly do so too.
    fn clients_per_node(&self) -> u64 {
        let wanted: u64 = if self.survey.calibration.starts_slowly() { 3 } else { 6 };
        wanted.div_ceil(self.scenario.cluster.nodes)
    }

    pub(super) fn client_at(&self, node: u64, number: u64) -> u32 {
        (node - 1 + number % self.clients_per_node() * self.scenario.cluster.nodes) as u32
    }

    /// Lets `window` pass, in which so many reads and writes begin at any of these nodes.
    pub(super) fn traffic(&mut self, nodes: &[u64], window: Span, count: u64) {
        let start = self.schedule.now;
        for number in 0..count {
            self.schedule.now = whole_micros(Span(start.0 + self.draw.below(window.0.max(1))));
            let node = self.draw.any_of(nodes);
            match number % 2 {
                0 => self.schedule.write_as(self.client_at(node, number), Target::Node(node)),
                _ => self.schedule.read_as(self.client_at(node, number), Target::Node(node)),
            }
        }
        self.schedule.now = start + window;
    }

    /// Lets `window` pass, in which so many writes begin at these nodes. No later write hides the loss of every second one.
    pub(super) fn writes(&mut self, nodes: &[u64], window: Span, count: u64) {
        for number in 0..count {
            let node = self.draw.any_of(nodes);
            match number % 2 {
                0 => self.schedule.write_as(self.client_at(node, number), Target::Node(node)),
                _ => self.schedule.write_cold_as(self.client_at(node, number), Target::Node(node)),
            }
            self.schedule.wait(whole_micros(window / count));
        }
    }

    /// All clients write at one node at once.
    pub(super) fn flurry(&mut self, node: u64) {
        for client in 0..self.clients_per_node() * self.scenario.cluster.nodes {
            self.schedule.write_as(client as u32, Target::Node(node));
        }
    }

    pub(super) fn read_at(&mut self, nodes: &[u64]) {
        for node in nodes {
            self.schedule.read_as(self.client_at(*node, 1), Target::Node(*node));
        }
    }

    /// In a short run, lets all operations meet on one key, so that each read shows whether its node is behind.
    pub(super) fn use_one_key(&mut self) {
        if self.is_short() && !self.system.declaration.workloads().is_empty() {
            (self.scenario.operations.keys, self.scenario.operations.fresh_keys) = (1, Ppm::ZERO);
        }
    }

    /// In a short run, makes values as long as this, or as the server allows.
    pub(super) fn use_values_of(&mut self, bytes: u64) {
        let system = &self.system.declaration;
        if let Some(server) =
            system.server.as_ref().filter(|_| self.is_short() && !system.workloads().is_empty())
        {
            self.scenario.operations.value_size = bytes.min(server.max_value_size);
        }
    }

    /// In a short run, prefers operations that add and delete keys. Mostly their values are so long that a transfer has several parts.
    pub(super) fn use_growing_state(&mut self) {
        let mut kinds = Vec::from_iter(self.system.declaration.workloads().iter().map(|it| it.kind()));
        kinds.retain(|kind| matches!(kind, Kind::Register | Kind::Log));
        if self.is_short() && !kinds.is_empty() {
            self.scenario.operations.workloads = vec![self.draw.any_of(&kinds)];
            self.scenario.operations.fresh_keys = Ppm::new(900_000);
            let bytes = self.draw.of(&[(0, 1), (30_000, 3)]);
            self.use_values_of(bytes);
        }
    }

    pub(super) fn give_any_command(&mut self, node: Target) {
        if let Some(command) = self.any_operator_command() {
            self.schedule.act(Action::Operate { command, node });
        }
    }

    /// Until the faults end, packets between nodes take up to `most`.
    pub(super) fn slow_links(&mut self, most: Span) {
        if 1 < self.scenario.cluster.nodes {
            let min = whole_micros(Span(most.0 / self.draw.any_of(&[2, 20])));
            self.schedule.act(Action::Latency(Distribution::Uniform { min, max: whole_micros(most) }));
        }
    }

    /// Threads stall for `length` from now on, at the pace of the program if its host can do that.
    pub(super) fn stall_threads(&mut self, length: Span) {
        let choices = [(SHORT_STALL, 500_000), (STALL, 100_000)];
        if let Some((name, ppm)) =
            choices.into_iter().find(|(name, _)| self.system.fault_points.contains(name))
        {
            let (mut rule, now) = (FaultPointRule::named(name), self.schedule.now);
            (rule.after, rule.before) = (Some(now), Some(now + length));
            rule.probability = Some(Ppm::new(ppm));
            self.scenario.fault_points.push(rule);
        }
    }
}

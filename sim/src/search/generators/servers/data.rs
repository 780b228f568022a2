//! What clients ask of a server's workloads, and how much data they bring.

use super::START;
use super::episodes::BURST_CLIENTS;
use crate::base::time::Span;
use crate::base::workloads::{Kind, WorkloadExt, promises};
use crate::scenarios::model::Operations;
use crate::scenarios::scalar::{Ppm, Target};
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;

/// Large values begin at this size, or else at the largest that the server allows.
const LARGE: u64 = 500;

/// The clients of a large volley.
const RIVALS: u32 = 8;

impl Script<'_> {
    /// Mostly one workload, whose operations then meet each other often. Sometimes all, since they share the server's storage.
    pub(crate) fn choose_operations(&mut self) {
        let system = &self.system.declaration;
        self.scenario.read_back = system.can_read_back(self.scenario.liveness.check);
        self.scenario.last_updates = self.scenario.read_back && self.scenario.liveness.check;
        self.scenario.limits_nodes_down =
            system.server.as_ref().is_some_and(|it| it.max_nodes_down.is_some());
        let (Some(server), false) = (&system.server, system.workloads().is_empty()) else { return };
        // A log has the most to choose: the node, the start and the speed of each subscriber.
        let weight = |kind| if kind == Kind::Log { 3 } else { 1 };
        let kinds = Vec::from_iter(
            server.workloads.iter().map(|workload| (workload.kind(), weight(workload.kind()))),
        );
        let workloads = if self.draw.one_in(6) { Vec::new() } else { vec![self.draw.of(&kinds)] };
        let has_large_values = self.draw.one_in(5) && self.scenario.cluster.nodes <= 3;
        let size =
            if self.draw.one_in(2) { server.max_value_size } else { LARGE * self.draw.any_magnitude(5) };
        // Only a queue that does not redeliver has the excuse of a take without an answer. Even a sweep of two seeds has both kinds
        // of runs.
        let promises = promises(&server.workloads);
        let has_queue = kinds.iter().any(|(kind, _)| *kind == Kind::Queue);
        self.scenario.operations = Operations {
            only_puts: has_queue && !promises.redelivers && self.seed % 2 == 1,
            workloads,
            letter_keys: true,
            skips_backlog: self.is_short(),
            keys: self.draw.any_of(&[1, 2, 3, 3, 6]),
            fresh_keys: Ppm::new(self.draw.of(&[(0, 3), (400_000, 2), (900_000, 1)])),
            value_size: if has_large_values { size.min(server.max_value_size) } else { 0 },
        };
    }

    /// Clients that think between their operations hardly ever meet within one. In a volley, several begin at nearly the same moment.
    pub(super) fn volleys(&mut self, end: Span) {
        let (declared, chosen) = (self.system.declaration.workloads(), &self.scenario.operations.workloads);
        let mut used =
            declared.iter().filter(|workload| chosen.is_empty() || chosen.contains(&workload.kind()));
        let is_about_isolation = used.all(|workload| workload.kind() == Kind::Transactions);
        if declared.is_empty() || !is_about_isolation && !self.draw.one_in(4) {
            return;
        }
        // With fresh keys, the transactions of a large volley are rings.
        let is_large = is_about_isolation && !self.draw.one_in(4);
        let (volleys, clients, rounds) = match is_large {
            true => (self.affordable(40), RIVALS, 1),
            false => (if is_about_isolation { 12 } else { 4 }, BURST_CLIENTS, 4),
        };
        if is_large && !self.draw.one_in(4) {
            self.scenario.operations.fresh_keys = Ppm::new(900_000);
        }
        for _ in 0..volleys {
            // Some operations also begin when others have just ended.
            let spread = Span::millis(if is_large { self.draw.any_of(&[5, 30, 60, 60, 120]) } else { 0 });
            let start = self.any_span(self.election_timeouts(START), end);
            for client in (0..rounds).flat_map(|_| 0..clients) {
                self.schedule.now = whole_micros(Span(start.0 + self.draw.between(0, spread.0)));
                match self.draw.one_in(4) {
                    true => self.schedule.read_as(client, Target::Any),
                    false => self.schedule.write_as(client, Target::Any),
                }
            }
        }
    }
}

//! Runs for a real server, each of which is expensive: busy clients, and a few classes of faults once it answers.
//!
//! A server obeys no setting of a Raft, and nothing tells when it will elect which leader. So the moves fix no order of messages.
//! Their times are multiples of the election timeout that the server declares.

pub(super) mod windows;
mod readiness;
mod tour;
mod traffic;
mod outages;
mod quorums;
mod elections;
mod contention;
mod rivalry;
mod self_tests;
mod suites;
mod drivers;
mod service_outages;
mod faults;
mod episodes;
mod hosts;
mod data;
mod operators;
pub(super) mod starts;
mod file_faults;
mod returns;
mod relays;
#[cfg(test)]
mod tests;

use super::language::draw::Odds::OneIn;
use super::language::draw::whole_micros;
use super::language::script::Script;
use super::language::settings::Setting::SurvivingQuorum;
use crate::base::capabilities::Feature;
use crate::base::design::Timeouts;
use crate::base::time::Span;
use crate::base::workloads::{Kind, WorkloadExt};
use crate::scenarios::model::{Distribution, FaultPointRule, FaultPointRuleExt, Workload};
use crate::scenarios::scalar::Ppm;
use seaworthy_protocol::commands::{SHORT_STALL, STALL};

/// Those of a server that declares none. Real servers are much slower than the default cluster.
const USUAL_TIMEOUTS: Timeouts =
    Timeouts { heartbeat: Span::millis(100), election_min: Span::seconds(1), election_max: Span::seconds(2) };

/// With a shorter unit of time, a run would be over before its clients have had many answers.
const UNIT_MIN: Span = Span::millis(300);

/// The moves begin after so many units. If a survey finds that the cluster is not ready by then, they are all postponed.
const START: u64 = 2;

/// The libraries of clients back off for many seconds, whatever the timeouts of the server.
const RECOVERY_MIN: Span = Span::seconds(60);

/// Outlasts the 5 s after which ext4 has committed all names, but not the 30 s after which Linux writes data back.
pub(super) const HUNG_SYNC: Span = Span::seconds(6);

pub(super) fn write(script: &mut Script<'_>) {
    starts::write(script, write_faults);
}

pub(super) fn write_file_faults(script: &mut Script<'_>) {
    starts::write(script, file_faults::write);
}

pub(super) fn write_returns(script: &mut Script<'_>) {
    starts::write(script, returns::write);
}

/// Adds the faults and the clients to a cluster.
fn write_faults(script: &mut Script<'_>) {
    let moves = script.choose_faults();
    let units = START + script.draw.between(9, 15);
    let pause = if moves.contains(&faults::Move::LongPause) { script.long_pause() } else { Span::ZERO };
    script.end_at(script.election_timeouts(units) + pause);
    script.serve_until_the_end();
    for chosen in &moves {
        script.add_fault(*chosen, moves.len() as u64, pause);
    }
    // Any node may serve a client, so one that is stuck shows only if the quorum needs it.
    script.choose(&[SurvivingQuorum(OneIn(2).only_if(script.scenario.liveness.check))]);
    script.choose_operations();
    script.volleys(script.scenario.duration);
    script.busy_operator();
    script.changes_of_members(&moves);
}

impl Script<'_> {
    /// Adds the clients, the fault points and the faults of hosts to a run whose end is set.
    pub(super) fn serve_until_the_end(&mut self) {
        self.await_start_and_recovery();
        if self.system.declaration.has_clients {
            self.busy_clients();
        }
        self.fault_points_at_random();
        if self.system.declaration.server.is_some() {
            self.hosts_as_hard_as_linux();
            self.wall_clocks_at_random();
            self.stalls_without_clients();
        }
    }

    fn await_start_and_recovery(&mut self) {
        self.scenario.liveness.within = self.election_timeouts(20).max(RECOVERY_MIN);
        self.scenario.faults_after_first_answer = self.system.declaration.has_clients;
    }

    /// `None` if the system declares none.
    pub(super) fn any_operator_command(&mut self) -> Option<String> {
        let commands = self.system.declaration.operator_commands();
        (!commands.is_empty()).then(|| commands[self.draw.below(commands.len() as u64) as usize].clone())
    }

    /// This many of the longest election timeouts.
    pub(super) fn election_timeouts(&self, count: u64) -> Span {
        self.scenario.cluster.election_timeout_max.max(UNIT_MIN) * count
    }

    /// A cluster with the timeouts of the server, in one data center.
    pub(super) fn server_cluster(&mut self) {
        let nodes = self.draw.of(&self.server_sizes());
        self.server_cluster_of(nodes);
    }

    fn server_cluster_of(&mut self, nodes: u64) {
        let (system, scenario) = (&self.system.declaration, &mut self.scenario);
        let Timeouts { heartbeat, election_min, election_max } =
            system.design.timeouts.unwrap_or(USUAL_TIMEOUTS);
        let cluster = &mut scenario.cluster;
        (cluster.nodes, cluster.heartbeat_interval) = (nodes, heartbeat);
        (cluster.election_timeout_min, cluster.election_timeout_max) = (election_min, election_max);
        system.design.shape(cluster);
        // Even the slowest choices leave most of a heartbeat interval, so that a healed cluster keeps its leader.
        let up_to = |millis| up_to(Span::millis(millis).min(heartbeat / 5));
        scenario.network.latency = up_to(self.draw.of(&[(1, 3), (10, 1)]));
        scenario.network.client_latency = up_to(1);
        // A transaction that is held up between two statements sees others begin and end.
        if system.workloads().iter().any(|workload| workload.kind() == Kind::Transactions)
            && !self.draw.one_in(4)
        {
            let (min, max, tail) = (Span::micros(100), Span::millis(1), Span::millis(40).min(heartbeat / 2));
            scenario.network.client_latency =
                Distribution::HeavyTail { min, max, tail: tail.max(max), probability: Ppm::new(100_000) };
        }
        // With slow syncs, more crashes happen while a write is not durable.
        scenario.disk.sync = up_to(self.draw.any_of(&[2, 20]));
        scenario.disk.files = system.server.is_some() || system.capabilities.has(Feature::Files);
    }

    /// Each size with its weight. The first is the usual one, nearest to three. A single node is cheap, and has no peer that would hide a loss of data.
    fn server_sizes(&self) -> Vec<(u64, u32)> {
        let system = &self.system.declaration;
        let declared = &system.design.cluster_sizes[..];
        let others = if declared.is_empty() { &[1, 5] } else { declared };
        let mut sizes = vec![(system.voters_near(3), 12)];
        let supported = others.iter().filter(|size| system.supports_voters(**size));
        sizes.extend(supported.map(|size| (*size, if *size == 1 { 2 } else { 1 })));
        sizes
    }

    /// Clients that would issue some hundred operations if there were no fault.
    fn busy_clients(&mut self) {
        let (clients, operations) = (self.draw.between(2, 4), self.draw.between(200, 450));
        let operations = self.affordable(operations);
        let serving = self.scenario.duration.0 - self.election_timeouts(1).0;
        let think_time = Distribution::Uniform {
            min: Span::ZERO,
            max: whole_micros(Span(2 * serving * clients / operations)),
        };
        // The shortest gives up during an election, and the longest waits for its end.
        let attempt_timeout =
            whole_micros(Span(self.election_timeouts(1).0 / 4 * self.draw.of(&[(1, 2), (2, 3), (6, 1)])));
        self.scenario.workload = Some(Workload {
            clients: clients as u32,
            think_time,
            attempt_timeout,
            operation_timeout: self.election_timeouts(3),
            keys: self.draw.any_of(&[1, 2, 4, 8]),
            misdirected: Ppm::new(self.draw.any_of(&[50_000, 300_000])),
            sticky_readers: self.draw.any_of(&[0, 1]),
            sticky_writers: self.draw.any_of(&[0, 0, 1]),
            ..Workload::default()
        });
    }

    /// Costly operations would take most of the time of a run, so there are fewer. The bursts around its faults stay.
    fn affordable(&self, operations: u64) -> u64 {
        let are_costly = self.system.declaration.server.as_ref().is_some_and(|it| it.has_costly_operations);
        if are_costly { operations / 4 } else { operations }
    }

    /// Each point is on in half of the runs. A runtime asks for a stall in every step, so at the usual rates a server would
    /// hardly answer. Short stalls cost too much for a whole run.
    fn fault_points_at_random(&mut self) {
        for name in self
            .system
            .fault_points
            .iter()
            .filter(|name| self.system.draws_fault_points && **name != SHORT_STALL)
        {
            let Some(mut rule) = FaultPointRule::random(name, self.draw.below(u64::MAX)) else { continue };
            if *name == STALL {
                rule.probability = Some(Ppm::new(self.draw.any_of(&[200, 1_000, 3_000, 10_000])));
            }
            self.scenario.fault_points.push(rule);
        }
    }
}

fn up_to(max: Span) -> Distribution {
    Distribution::Uniform { min: whole_micros(max / 10), max: whole_micros(max) }
}

//! The short runs of an application with tests of its own. It has no leader to aim at, so each kind of outage strikes each service
//! in turn.

use super::{STALL, START};
use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Distribution, FaultPointRule};
use crate::scenarios::scalar::{Ppm, Target};
use crate::search::generators::language::script::Script;
use Outage::*;
use seaworthy_core::types::NodeId;

/// One short run in so many has a window of a cluster, with its faults of disks, clocks and several nodes.
const OTHER_WINDOWS: u64 = 5;

/// It outlasts the 30 s that many leases and timeouts have by default.
const LONGEST: Span = Span::seconds(35);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outage {
    Pause,
    PowerLoss,
    Isolation,
    Kill,
    Reset,
    /// The node gets requests, but its answers are lost.
    Mute,
    Stop,
    /// It loses one other node.
    Link,
    Slow,
}

const ORDER: [Outage; 11] = [Pause, PowerLoss, Isolation, Kill, Reset, Mute, Pause, Stop, Link, Kill, Slow];

impl Outage {
    fn ends_process(self) -> bool {
        matches!(self, PowerLoss | Kill | Stop)
    }
}

impl Script<'_> {
    /// Writes the faults of a short run, if this seed is one for an outage of a service. Returns whether it is.
    pub(super) fn strikes_a_service(&mut self) -> bool {
        let turns = self.turns_of_services();
        let period = if self.system.declaration.has_clients { 2 } else { OTHER_WINDOWS };
        if turns.is_empty() || self.seed % period == period - 1 {
            return false;
        }
        let (outage, nodes) = &turns[((self.seed - self.seed / period) % turns.len() as u64) as usize];
        self.choose_operations();
        let has_commands = self.survey.start.suite.as_ref().is_some_and(|it| !it.suite.commands.is_empty());
        self.schedule.now = if has_commands { self.election_timeouts(START) } else { self.end_of_setup() };
        // A test may be over in a moment, or need time to build up a state.
        let most = Span(self.election_timeouts(4).0 / self.draw.any_of(&[1, 8, 64]));
        let delay = self.any_span(Span::ZERO, most);
        self.schedule.wait(delay);
        // A main process that is the test costs more than a restart.
        for _ in 0..if outage.ends_process() && has_commands { self.draw.between(1, 2) } else { 3 } {
            let is_whole = (outage.ends_process() || *outage == Pause) && self.draw.one_in(3);
            let victims = if is_whole { nodes.clone() } else { vec![self.draw.any_of(nodes)] };
            self.outage_of_service(*outage, &victims);
        }
        self.end_at(self.schedule.now);
        true
    }

    /// Each outage with the nodes of each service that it may strike. The tests are not what is tested, so their host has few.
    fn turns_of_services(&self) -> Vec<(Outage, Vec<u64>)> {
        let Some(ready) = &self.survey.start.suite else { return Vec::new() };
        let (system, size) = (&self.system.declaration, self.scenario.cluster.nodes);
        let mut services =
            Vec::from_iter(system.roles.with_numbers(size).map(|(_, nodes)| Vec::from_iter(nodes)));
        if services.is_empty() {
            services.push(Vec::from_iter(1..=size));
        }
        let has_tests = |nodes: &Vec<u64>| ready.suite.commands.iter().any(|it| it.nodes.contains(&nodes[0]));
        let are_everywhere = services.iter().all(has_tests);
        let mut turns = Vec::new();
        for (position, outage) in ORDER.into_iter().enumerate() {
            let may_strike_tests = !outage.ends_process() && (are_everywhere || ORDER.len() / 2 < position);
            let is_possible = |nodes: &&Vec<u64>| {
                (may_strike_tests || !has_tests(nodes))
                    && (1 < size || outage == Pause || outage.ends_process())
                    && self.allows_outage_of(outage, nodes[0])
            };
            // Later services build on the earlier ones, and are more often the user's own code. Several nodes can also get in each
            // other's way.
            let possible = services.iter().rev().filter(is_possible);
            let victims = Vec::from_iter(possible.flat_map(|nodes| vec![nodes; nodes.len().min(2)]));
            let rotated = victims.iter().cycle().skip(position).take(victims.len());
            turns.extend(rotated.enumerate().map(|(pass, nodes)| (pass, (outage, (*nodes).clone()))));
        }
        // A short sweep then has each kind of outage, and strikes each service.
        turns.sort_shared_by_key(|(pass, _)| *pass);
        turns.into_iter().map(|(_, turn)| turn).collect()
    }

    fn allows_outage_of(&self, outage: Outage, node: u64) -> bool {
        let (system, (fault, _)) = (&self.system.declaration, self.fault_and_repair(outage, node, 0));
        let deployment = system.roles.deployment_of(NodeId::new(node));
        !deployment.is_job
            && fault.fault_kind().is_some_and(|kind| system.supports(kind) && !deployment.rules_out(kind))
    }

    fn outage_of_service(&mut self, outage: Outage, victims: &[u64]) {
        let lengths = [
            (self.election_timeouts(1) / 8, 4),
            (self.election_timeouts(2), 9),
            (self.election_timeouts(6), 2),
            (LONGEST, 1),
        ];
        let most = if outage == Reset { lengths[0].0 } else { self.draw.of(&lengths) };
        let length = self.any_span(Span(most.0 / 8 * 7), most);
        if outage == Slow && self.system.fault_points.contains(&STALL) {
            let (mut rule, now) = (FaultPointRule::named(STALL), self.schedule.now);
            (rule.node, rule.after, rule.before) = (Some(victims[0]), Some(now), Some(now + length));
            rule.probability = Some(Ppm::new(100_000));
            self.scenario.fault_points.push(rule);
        }
        let choice = self.draw.below(1 << 16) as usize;
        let (faults, repairs): (Vec<_>, Vec<_>) =
            victims.iter().map(|it| self.fault_and_repair(outage, *it, choice)).unzip();
        faults.into_iter().for_each(|fault| self.schedule.act(fault));
        self.schedule.wait(length);
        repairs.into_iter().flatten().for_each(|repair| self.schedule.act(repair));
        let calm = self.any_span(
            self.election_timeouts(1) / 2,
            self.election_timeouts(if outage.ends_process() { 3 } else { 1 }),
        );
        self.schedule.wait(calm);
    }

    /// `choice` selects the other end of a link.
    fn fault_and_repair(&self, outage: Outage, victim: u64, choice: usize) -> (Action, Option<Action>) {
        let node = Target::Node(victim);
        let others =
            Vec::from_iter((1..=self.scenario.cluster.nodes).filter(|it| *it != victim).map(Target::Node));
        let (restart, heal) = (Some(Action::Restart(vec![node])), Some(Action::Heal {}));
        match outage {
            Pause => (Action::Pause(node), Some(Action::Resume(node))),
            PowerLoss => (Action::Crash(vec![node]), restart),
            Kill => (Action::Kill(vec![node]), restart),
            Stop => (Action::Stop(node), restart),
            Isolation => (Action::Isolate(node), heal),
            Mute => (Action::Cut { from: vec![node], to: others }, heal),
            Link => (Action::Sever { between: vec![node], and: vec![others[choice % others.len()]] }, heal),
            Reset => (Action::ResetConnections(node), None),
            Slow => {
                let slow = Distribution::Uniform { min: Span::millis(1), max: Span::millis(200) };
                (Action::Latency(slow), Some(Action::Latency(self.scenario.network.latency.clone())))
            }
        }
    }
}

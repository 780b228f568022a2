//! The classes of faults for a server. A run has only a few, because faults mask each other (swarm testing).

use super::{STALL, START, up_to};
use crate::base::fault::FaultKind;
use crate::base::quorums::Quorum;
use crate::base::time::Span;
use crate::scenarios::model::Fault::{self, *};
use crate::scenarios::model::{Action, Distribution, FaultPointRule, Nemesis};
use crate::scenarios::scalar::{Ppm, Target};
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;
use Move::*;

/// One way in which a class of faults hits a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Move {
    /// A nemesis that takes nodes down, often only for a moment.
    Outages(Fault),
    /// A nemesis whose faults mostly last until the others have noticed them.
    Periods(Fault),
    /// A nemesis whose faults take no time.
    Moments(Fault),
    KillMajority,
    LongPause,
    SteadyLoss,
    DamagedDisk,
    StallBeforeCrash,
}

/// Each class with its weight. A run makes one move of each class that it has.
const CLASSES: [(&[Move], u32); 15] = [
    (&[Outages(Crash), Outages(CrashLeader), Outages(CrashMajority), Outages(CrashAll)], 6),
    (&[Outages(Kill), Outages(KillLeader), KillMajority, Outages(KillAll)], 4),
    (&[Outages(Stop)], 1),
    (&[StallBeforeCrash], 4),
    (&[Outages(CrashAt), Outages(KillAt)], 3),
    (&[Outages(FailSync), Periods(FillDisk)], 2),
    (&[DamagedDisk], 1),
    (&[Periods(SlowDisk), Periods(SlowLeaderDisk)], 2),
    (
        &[
            Periods(Partition),
            Periods(IsolateLeader),
            Periods(IsolateAny),
            Periods(OneWay),
            Periods(Sever),
            Periods(Bridge),
            Periods(Clog),
        ],
        6,
    ),
    (&[Periods(LossBurst), SteadyLoss, Periods(LatencyBurst), Periods(DuplicateBurst)], 2),
    (&[LongPause, LongPause, Periods(Pause), Periods(PauseLeader)], 4),
    (&[Moments(ResetConnections)], 2),
    (&[Periods(CutClient)], 2),
    (&[Moments(JumpClock)], 1),
    (&[Moments(Operate)], 4),
];

/// A long pause outlasts the retries of a typical client library, whose timeouts are a few seconds.
const LONG_PAUSE_MIN: Span = Span::seconds(6);

impl Script<'_> {
    /// One move each of a few classes, as far as the system and the size of its cluster allow any.
    pub(super) fn choose_faults(&mut self) -> Vec<Move> {
        let possible = |moves: &[Move]| Vec::from_iter(moves.iter().copied().filter(|one| self.allows(*one)));
        let mut classes = Vec::from(CLASSES.map(|(moves, weight)| (possible(moves), weight)));
        classes.retain(|(moves, _)| !moves.is_empty());
        let count = self.draw.of(&[(1, 3), (2, 4), (3, 2), (4, 1)]).min(classes.len());
        let choose = |_| {
            let weights = Vec::from_iter(classes.iter().map(|(_, weight)| *weight).enumerate());
            let (moves, _) = classes.remove(self.draw.of(&weights));
            self.draw.any_of(&moves)
        };
        (0..count).map(choose).collect()
    }

    fn allows(&self, chosen: Move) -> bool {
        let (system, nodes) = (&self.system.declaration, self.scenario.cluster.nodes);
        let loses_messages = system.supports(FaultKind::Drop);
        match chosen {
            Periods(LossBurst) if !loses_messages => false,
            Periods(DuplicateBurst) if !system.supports(FaultKind::Duplicate) => false,
            Outages(fault) | Periods(fault) | Moments(fault) => {
                system.supports_nemesis(fault) && fault.properties().min_nodes <= nodes
            }
            KillMajority => system.supports(FaultKind::Kill),
            LongPause => system.supports(FaultKind::Pause),
            SteadyLoss => 1 < nodes && loses_messages && system.supports(FaultKind::Loss),
            // The other nodes must have all that was acknowledged, and be a quorum.
            DamagedDisk => {
                system.supports(FaultKind::CorruptDisk)
                    && !system.converges
                    && system.roles.0.is_empty()
                    && 1 < system.design.quorums.size(Quorum::Commit, nodes as usize)
                    && system.design.quorums.size(Quorum::Both, nodes as usize) < nodes as usize
            }
            StallBeforeCrash => {
                self.system.fault_points.contains(&STALL)
                    && (system.supports(FaultKind::Crash) || system.supports(FaultKind::Kill))
            }
        }
    }

    pub(super) fn long_pause(&mut self) -> Span {
        let least = self.units(2).max(LONG_PAUSE_MIN);
        self.any_span(least, Span(2 * least.0))
    }

    /// Makes one of `count` moves. `pause` is the length of the long pause, if the run has one.
    pub(super) fn add_fault(&mut self, chosen: Move, count: u64, pause: Span) {
        let unit = self.units(1);
        // The more classes a run has, the rarer is each, so that the server answers for most of the time.
        let rarely = Distribution::Uniform { min: unit, max: self.units(2 + count) };
        match chosen {
            Outages(fault) => {
                let duration = up_to(Span(unit.0 / 10 * self.draw.any_of(&[1, 10, 20])));
                self.add_nemesis(Nemesis { fault, every: rarely, duration });
            }
            Periods(fault) => {
                let duration =
                    Distribution::Uniform { min: whole_micros(Span(unit.0 / 4)), max: self.units(3) };
                self.add_nemesis(Nemesis { fault, every: rarely, duration });
            }
            Moments(fault) => {
                let every = up_to(Span(unit.0 * self.draw.any_of(&[1, 3])));
                self.add_nemesis(Nemesis { fault, every, duration: Distribution::Constant(Span::ZERO) });
            }
            KillMajority => self.episodes(|script| script.down_for_a_while(Action::Kill, Target::AMajority)),
            StallBeforeCrash => self.episodes(Self::stall_before_crash),
            LongPause => {
                self.go_to_first_fault();
                let node = self.draw.any_of(&[Target::Leader, Target::Any]);
                self.schedule.act(Action::PauseFor { node, duration: pause });
            }
            SteadyLoss => {
                self.schedule.now = self.units(START);
                self.schedule.act(Action::Loss(self.draw.percent(5)));
            }
            DamagedDisk => {
                self.go_to_first_fault();
                // A node that refuses its disk stays down, so that the cluster need not converge.
                self.scenario.liveness.check = false;
                let node = Target::Node(self.any_node());
                self.schedule.act(Action::CorruptDisk(node));
            }
        }
    }

    /// Goes to a time at which the server has served for a while, and most of the run is still to come.
    fn go_to_first_fault(&mut self) {
        self.schedule.now = self.any_span(self.units(START), self.units(START + 2));
    }

    /// Repeats a move until the faults end, with time for an election and some operations in between.
    fn episodes(&mut self, make: fn(&mut Self)) {
        self.go_to_first_fault();
        while self.schedule.now.0 + self.units(1).0 < self.scenario.duration.0 {
            make(self);
            let calm = self.any_span(self.units(2), self.units(4));
            self.schedule.wait(calm);
        }
    }

    fn down_for_a_while(&mut self, fault: fn(Vec<Target>) -> Action, nodes: Target) {
        self.schedule.act(fault(vec![nodes]));
        let down = self.any_span(Span::millis(1), self.units(1));
        self.schedule.wait(down);
        // Which nodes a role stood for is not known here.
        self.schedule.act(Action::Restart(vec![Target::All]));
    }

    /// Threads stand still while others go on, and then their node goes down. So a step that is not atomic stays half done, and
    /// an answer that is sent too early overtakes its write.
    fn stall_before_crash(&mut self) {
        let node = (!self.draw.one_in(3)).then(|| self.any_node());
        let after = self.schedule.now;
        let window = Span(self.scenario.cluster.election_timeout_min.0 / self.draw.any_of(&[2, 5, 20]));
        self.schedule.wait(whole_micros(window));
        self.scenario.fault_points.push(FaultPointRule {
            node,
            after: Some(after),
            before: Some(self.schedule.now),
            probability: Some(Ppm::new(self.draw.any_of(&[100_000, 500_000, 1_000_000]))),
            ..FaultPointRule::named(STALL)
        });
        let kills = !self.system.supports(FaultKind::Crash)
            || self.system.supports(FaultKind::Kill) && self.draw.one_in(3);
        self.down_for_a_while(
            if kills { Action::Kill } else { Action::Crash },
            node.map_or(Target::All, Target::Node),
        );
    }

    /// In whole milliseconds, so that scenarios are easier to read.
    fn any_span(&mut self, min: Span, max: Span) -> Span {
        Span::millis(self.draw.between(min.0, max.0) / 1_000_000)
    }
}

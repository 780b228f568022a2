//! The classes of faults for a server. A run has only a few, because faults mask each other (swarm testing).

use super::episodes::Strike;
use super::{START, up_to};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::Fault::{self, *};
use crate::scenarios::model::{Action, Distribution, Nemesis};
use crate::scenarios::scalar::Target;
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
    LongPause,
    SteadyLoss,
    Strikes(Strike),
    BareQuorums(Strike),
    KillThenPowerLoss,
    DamagedDisk,
    LostDisk,
    InterruptedCommands(Strike),
}

/// The moves that are series of episodes. They are one class, because two series would cut each other short.
const EPISODES: [Move; 31] = [
    Strikes(Strike::PowerLoss),
    Strikes(Strike::PowerLoss),
    Strikes(Strike::PowerLoss),
    Strikes(Strike::PowerLoss),
    Strikes(Strike::Kill),
    Strikes(Strike::Kill),
    Strikes(Strike::Kill),
    Strikes(Strike::Stop),
    Strikes(Strike::Pause),
    Strikes(Strike::Pause),
    Strikes(Strike::Pause),
    Strikes(Strike::Isolation),
    BareQuorums(Strike::PowerLoss),
    BareQuorums(Strike::Kill),
    KillThenPowerLoss,
    KillThenPowerLoss,
    // Most damage hits no data that a client asks for.
    DamagedDisk,
    DamagedDisk,
    DamagedDisk,
    DamagedDisk,
    DamagedDisk,
    DamagedDisk,
    LostDisk,
    LostDisk,
    LostDisk,
    InterruptedCommands(Strike::PowerLoss),
    InterruptedCommands(Strike::PowerLoss),
    InterruptedCommands(Strike::PowerLoss),
    InterruptedCommands(Strike::Kill),
    InterruptedCommands(Strike::Kill),
    InterruptedCommands(Strike::Kill),
];

/// Each class with its weight. A run makes one move of each class that it has.
const CLASSES: [(&[Move], u32); 14] = [
    (&EPISODES, 50),
    (&[Outages(Crash), Outages(CrashLeader), Outages(CrashMajority), Outages(CrashAll)], 3),
    (&[Outages(Kill), Outages(KillLeader), Outages(KillAll)], 3),
    (&[Outages(Stop)], 1),
    (&[Outages(CrashAt), Outages(KillAt)], 3),
    (&[Outages(FailSync), Periods(FillDisk)], 2),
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
        let mut all = CLASSES.iter().flat_map(|(moves, _)| *moves);
        let notices_any = all.any(|one| self.allows(*one) && self.notices(*one));
        loop {
            let moves = self.any_faults();
            if !notices_any || moves.iter().any(|one| self.notices(*one)) {
                return moves;
            }
        }
    }

    /// Whether the move meets anything that the cluster has done in its start.
    fn notices(&self, chosen: Move) -> bool {
        let start = &self.survey.start;
        match chosen {
            Periods(DuplicateBurst) => !start.lacks_datagrams,
            Outages(FailSync) | Periods(SlowDisk | SlowLeaderDisk) => !start.lacks_syncs,
            Periods(FillDisk | Pause | PauseLeader | CutClient) => true,
            Periods(_) | SteadyLoss | Strikes(Strike::Isolation) => !start.lacks_packets,
            _ => true,
        }
    }

    fn any_faults(&mut self) -> Vec<Move> {
        let possible = |moves: &[Move]| Vec::from_iter(moves.iter().copied().filter(|one| self.allows(*one)));
        let mut classes = Vec::from(CLASSES.map(|(moves, weight)| (possible(moves), weight)));
        classes.retain(|(moves, _)| !moves.is_empty());
        let count = self.draw.of(&[(1, 4), (2, 4), (3, 2), (4, 1)]).min(classes.len());
        let choose = |_| {
            let weights = Vec::from_iter(classes.iter().map(|(_, weight)| *weight).enumerate());
            let (moves, _) = classes.remove(self.draw.of(&weights));
            self.draw.any_of(&moves)
        };
        (0..count).map(choose).collect()
    }

    pub(super) fn allows(&self, chosen: Move) -> bool {
        let (system, nodes) = (&self.system.declaration, self.scenario.cluster.nodes);
        let loses_messages = system.supports(FaultKind::Drop);
        match chosen {
            Periods(LossBurst) if !loses_messages => false,
            // A monotonic clock never jumps.
            Moments(JumpClock) if system.has_wall_clock() => false,
            Periods(DuplicateBurst) if !system.supports(FaultKind::Duplicate) => false,
            Outages(fault) | Periods(fault) | Moments(fault) => {
                system.supports_nemesis(fault) && fault.properties().min_nodes <= nodes
            }
            LongPause => system.supports(FaultKind::Pause),
            SteadyLoss => 1 < nodes && loses_messages && system.supports(FaultKind::Loss),
            Strikes(strike) => self.allows_strike(strike),
            BareQuorums(strike) => {
                self.allows_strike(strike)
                    && system.supports(FaultKind::Partition)
                    && self.tolerates_node_loss()
            }
            InterruptedCommands(strike) => self.allows_strike(strike) && system.supports(FaultKind::Operate),
            DamagedDisk => self.may_damage_a_disk(),
            KillThenPowerLoss => [FaultKind::Kill, FaultKind::KillAt, FaultKind::CrashAt]
                .iter()
                .all(|kind| system.supports(*kind)),
            LostDisk => {
                system.server.is_some() && system.supports(FaultKind::Wipe) && self.tolerates_disk_loss()
            }
        }
    }

    pub(super) fn long_pause(&mut self) -> Span {
        let least = self.election_timeouts(2).max(LONG_PAUSE_MIN);
        self.any_span(least, least * 2)
    }

    /// Makes one of `count` moves. `pause` is the length of the long pause, if the run has one.
    pub(super) fn add_fault(&mut self, chosen: Move, count: u64, pause: Span) {
        let unit = self.election_timeouts(1);
        // The more classes a run has, the rarer is each, so that the server answers for most of the time.
        let rarely = Distribution::Uniform { min: unit, max: self.election_timeouts(2 + count) };
        match chosen {
            Outages(fault) => {
                let duration = up_to(Span(unit.0 / 10 * self.draw.any_of(&[1, 10, 20])));
                self.add_nemesis(Nemesis { fault, every: rarely, duration });
            }
            Periods(fault) => {
                let duration =
                    Distribution::Uniform { min: whole_micros(unit / 4), max: self.election_timeouts(3) };
                self.add_nemesis(Nemesis { fault, every: rarely, duration });
            }
            Moments(fault) => {
                let every = up_to(Span(unit.0 * self.draw.any_of(&[1, 3])));
                self.add_nemesis(Nemesis { fault, every, duration: Distribution::Constant(Span::ZERO) });
            }
            LongPause => {
                self.schedule.now =
                    self.any_span(self.election_timeouts(START), self.election_timeouts(START + 2));
                let node = self.draw.any_of(&[Target::Leader, Target::Any]);
                self.schedule.act(Action::PauseFor { node, duration: pause });
            }
            SteadyLoss => {
                self.schedule.now = self.election_timeouts(START);
                self.schedule.act(Action::Loss(self.draw.percent(5)));
            }
            Strikes(strike) => self.strikes(strike),
            BareQuorums(strike) => self.episodes(&|script| script.bare_quorums(Some(strike))),
            KillThenPowerLoss => self.kills_and_power_losses(),
            DamagedDisk => self.damaged_disk(),
            LostDisk => self.lost_disk(),
            InterruptedCommands(strike) => self.interrupted_commands(strike),
        }
    }

    /// In whole milliseconds, so that scenarios are easier to read.
    pub(super) fn any_span(&mut self, min: Span, max: Span) -> Span {
        Span::millis(self.draw.between(min.0, max.0) / 1_000_000)
    }
}

//! Faults at moments at which a server has much in progress.
//!
//! Most bugs need a fault between two steps that are a millisecond apart. So an episode first widens such windows: clients send a
//! burst, and threads, disks or links are slow, or an operator gives a command. Then the fault strikes, the nodes return, and clients
//! read from each.

use super::{STALL, START};
use crate::base::fault::FaultKind;
use crate::base::quorums::Quorum;
use crate::base::time::Span;
use crate::scenarios::model::{Action, CrashPoint, Distribution, FaultPointRule};
use crate::scenarios::scalar::{Ppm, Target};
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;

/// The fault of an episode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strike {
    PowerLoss,
    Kill,
    Stop,
    Pause,
    Isolation,
}

/// How the episodes of a run widen their windows. Each way is on or off for the whole run, because they mask each other.
#[derive(Clone, Copy)]
struct DelaysBeforeFault {
    /// The probability of a stall in each step.
    stalls: Option<Ppm>,
    slow_disks: bool,
    slow_links: bool,
    operates: bool,
}

/// The clients that send the bursts. Each is a process, which is expensive.
pub(super) const BURST_CLIENTS: u32 = 3;

impl Strike {
    pub(super) const ALL: [Self; 5] = [Self::PowerLoss, Self::Kill, Self::Stop, Self::Pause, Self::Isolation];

    /// Those that end a process, as often as they are worth trying.
    pub(super) const ENDINGS: [Self; 5] =
        [Self::PowerLoss, Self::Kill, Self::PowerLoss, Self::Stop, Self::Kill];

    pub(super) fn action(self, victim: Target, length: Span) -> Action {
        match self {
            Self::PowerLoss => Action::Crash(vec![victim]),
            Self::Kill => Action::Kill(vec![victim]),
            Self::Stop => Action::Stop(victim),
            Self::Pause => Action::PauseFor { node: victim, duration: length },
            Self::Isolation => Action::Isolate(victim),
        }
    }

    /// `None` if it ends by itself.
    pub(super) fn repair(self, victim: Target) -> Option<Action> {
        match self {
            Self::Pause => None,
            Self::Isolation => Some(Action::Heal {}),
            Self::PowerLoss | Self::Kill | Self::Stop => Some(Action::Restart(vec![victim])),
        }
    }

    pub(super) fn ends_process(self) -> bool {
        matches!(self, Self::PowerLoss | Self::Kill | Self::Stop)
    }
}

impl Script<'_> {
    pub(super) fn allows_strike(&self, strike: Strike) -> bool {
        self.system.declaration.supports_action(&strike.action(Target::Any, Span::ZERO))
            && (strike != Strike::Isolation || 1 < self.scenario.cluster.nodes)
    }

    /// One of these strikes; `None` if the system allows none.
    pub(super) fn strike_in_turn(&mut self, strikes: &[Strike]) -> Option<Strike> {
        let allowed = self.allowed_strikes(strikes);
        (!allowed.is_empty()).then(|| self.draw.in_turn(&allowed))
    }

    /// The same at random.
    pub(super) fn any_strike(&mut self, strikes: &[Strike]) -> Option<Strike> {
        let allowed = self.allowed_strikes(strikes);
        (!allowed.is_empty()).then(|| self.draw.any_of(&allowed))
    }

    pub(super) fn allowed_strikes(&self, strikes: &[Strike]) -> Vec<Strike> {
        strikes.iter().copied().filter(|strike| self.allows_strike(*strike)).collect()
    }

    /// Whether the others are a quorum without one node, and have all that it has acknowledged.
    pub(super) fn tolerates_node_loss(&self) -> bool {
        let (system, nodes) = (&self.system.declaration, self.scenario.cluster.nodes as usize);
        !system.converges
            && !system.lacks_guarantee
            && system.roles.0.is_empty()
            && 1 < system.design.quorums.size(Quorum::Commit, nodes)
            && system.design.quorums.size(Quorum::Both, nodes) < nodes
    }

    /// Whether a correct server can hide the loss of one disk. A convergent node acknowledges an update alone, so it can only if no
    /// check follows single updates, as in another process.
    pub(super) fn tolerates_disk_loss(&self) -> bool {
        let (system, nodes) = (&self.system.declaration, self.scenario.cluster.nodes as usize);
        match system.converges {
            true => 1 < nodes && !system.is_linked,
            false => 1 < system.design.quorums.size(Quorum::Commit, nodes),
        }
    }

    /// One strike after the other, each at nodes of its own.
    pub(super) fn strikes(&mut self, strike: Strike) {
        let prelude = self.prelude(strike);
        self.episodes(&|script| {
            let one = Target::Node(script.any_node());
            let victim = if script.is_short() && strike.ends_process() {
                script.draw.in_turn(&[Target::All, Target::Node(script.leader), one])
            } else if strike.ends_process() {
                script.draw.of(&[(Target::Leader, 2), (one, 3), (Target::AMajority, 1), (Target::All, 3)])
            } else {
                script.draw.of(&[(Target::Leader, 4), (one, 1)])
            };
            let is_long = script.draw.one_in(6) == strike.ends_process();
            script.strike_busy_nodes(strike, victim, prelude, is_long);
            if strike.ends_process() && script.draw.one_in(5) {
                // The start is under way, or just over.
                let start = script.fraction_of_election();
                let delay = script.any_span(Span::ZERO, start);
                script.schedule.wait(delay);
                script.strike(strike, victim, start);
            }
        });
    }

    /// What a killed process has not synced, the next one can read, and show to clients. Then the power fails before another sync.
    pub(super) fn kills_and_power_losses(&mut self) {
        let point = CrashPoint::BeforeSync;
        self.episodes(&|script| {
            let one = Target::Node(script.any_node());
            let (node, window) =
                (script.draw.of(&[(Target::All, 3), (one, 1)]), script.fraction_of_election());
            let start = script.draw.any_of(&[Span::millis(2), script.time_to_elect()]);
            script.schedule.act(Action::KillAt { node, point });
            script.schedule.write_as(0, Target::Leader);
            for ending in [Action::Kill(vec![node]), Action::Crash(vec![node])] {
                let is_first = matches!(ending, Action::Kill(_));
                script.schedule.wait(window);
                script.schedule.act(ending);
                script.schedule.act(Action::Restart(vec![Target::All]));
                script.schedule.wait(start);
                if is_first {
                    script.schedule.act(Action::CrashAt { node, point });
                }
                (1..BURST_CLIENTS).for_each(|client| script.schedule.read_as(client, Target::Any));
            }
        });
    }

    pub(super) fn may_damage_a_disk(&self) -> bool {
        self.system.supports(FaultKind::CorruptDisk)
            && (self.system.declaration.detects_damage() || self.tolerates_node_loss())
    }

    /// Damages the files of one node again and again, and gives it chances to become the leader.
    pub(super) fn damaged_disk(&mut self) {
        // A node that refuses its disk stays down, so that the cluster need not converge.
        self.scenario.liveness.check = false;
        let victim = Target::Node(self.any_node());
        self.episodes(&|script| {
            // An orderly stop leaves other files than a power loss.
            if script.draw.one_in(2) {
                script.schedule.act(Action::Stop(victim));
                script.schedule.wait(script.election_timeouts(1) / 4);
            }
            (0..script.draw.between(1, 3)).for_each(|_| script.schedule.act(Action::CorruptDisk(victim)));
            script.schedule.wait(script.election_timeouts(1));
            script.strike_leader();
        });
    }

    /// One node loses its disk again and again, so that the others always have what it has acknowledged. Often one of them lags.
    pub(super) fn lost_disk(&mut self) {
        let (victim, nodes) = (self.any_node(), self.scenario.cluster.nodes);
        self.episodes(&|script| {
            let lags = script.draw.one_in(2) && script.allows_strike(Strike::Isolation);
            if lags {
                script.schedule.act(Action::Isolate(Target::Node(victim % nodes + 1)));
            }
            let window = script.any_span(script.election_timeouts(1), script.time_to_elect());
            script.burst(window, 3);
            script.schedule.act(Action::Wipe(Target::Node(victim)));
            if lags {
                script.schedule.act(Action::Heal {});
            }
            let recovery = script.any_span(Span::ZERO, script.election_timeouts(1));
            script.schedule.wait(recovery);
            script.strike_leader();
        });
    }

    /// Strikes the leader in any way that the system allows, so that another node takes over.
    fn strike_leader(&mut self) {
        if let Some(strike) = self.any_strike(&Strike::ALL) {
            self.strike(strike, Target::Leader, self.election_timeouts(1));
        }
    }

    /// Repeats an episode until the faults end, with time for an election and some operations in between. A short run has it once.
    pub(super) fn episodes(&mut self, episode: &dyn Fn(&mut Self)) {
        if self.is_short() {
            return episode(self);
        }
        // The time after a shared start is not saved, and its clients have been busy for long.
        let part = if self.scenario.shared_start.is_some() { 8 } else { 1 };
        let latest = Span(self.election_timeouts(START).0 + self.election_timeouts(1).0 / part);
        self.schedule.now = self.any_span(self.election_timeouts(START), latest);
        while self.schedule.now.0 + self.election_timeouts(1).0 < self.scenario.duration.0 {
            episode(self);
            let calm = self.any_span(self.election_timeouts(1), self.election_timeouts(2));
            self.schedule.wait(calm);
        }
    }

    /// What is half done in a process matters most if it ends, and what is on its way if it goes on.
    fn prelude(&mut self, strike: Strike) -> DelaysBeforeFault {
        let inside = if strike.ends_process() { 2 } else { 5 };
        let stalls = Ppm::new(self.draw.any_of(&[30_000, 100_000, 300_000]));
        DelaysBeforeFault {
            stalls: (self.draw.one_in(inside) && self.system.fault_points.contains(&STALL)).then_some(stalls),
            slow_disks: self.draw.one_in(inside + 1),
            slow_links: self.draw.one_in(4) == strike.ends_process(),
            operates: self.draw.one_in(3) && self.system.supports(FaultKind::Operate),
        }
    }

    fn strike_busy_nodes(
        &mut self,
        strike: Strike,
        victim: Target,
        prelude: DelaysBeforeFault,
        is_long: bool,
    ) {
        let length = match is_long {
            true => self.any_span(self.time_to_elect(), self.time_to_elect() + self.election_timeouts(1)),
            false => self.fraction_of_election(),
        };
        self.widen_windows(victim, prelude, &|script| script.schedule.act(strike.action(victim, length)));
        self.end_strike(strike, length);
    }

    pub(super) fn strike(&mut self, strike: Strike, victim: Target, length: Span) {
        self.schedule.act(strike.action(victim, length));
        self.end_strike(strike, length);
    }

    /// A node that returns may still believe what it did before. So clients write elsewhere, and read from each node just then.
    fn end_strike(&mut self, strike: Strike, length: Span) {
        let end = self.schedule.now + length;
        let before_end = |early: Span| whole_micros(Span(end.0 - early.0.min(length.0)));
        let first = self.any_node();
        for client in 0..BURST_CLIENTS {
            if self.time_to_elect() <= length {
                self.schedule.now = before_end(self.election_timeouts(1) / 10);
                self.schedule.write_as(client, Target::Leader);
            }
            self.schedule.now = before_end(Span::millis(5));
            let node = (first + u64::from(client)) % self.scenario.cluster.nodes + 1;
            self.schedule.read_as(client, Target::Node(node));
        }
        self.schedule.now = end;
        // Which nodes a role stood for is not known here.
        strike.repair(Target::All).into_iter().for_each(|repair| self.schedule.act(repair));
    }

    /// Makes the prelude of a fault, and the fault itself at its end.
    fn widen_windows(&mut self, victim: Target, prelude: DelaysBeforeFault, fault: &dyn Fn(&mut Self)) {
        let (after, window) = (self.schedule.now, self.fraction_of_election());
        // A stalled thread does most harm if the periodic tasks of its process run before the fault.
        let longest = whole_micros(self.scenario.cluster.election_timeout_min / 3);
        let window = if prelude.stalls.is_some() { window.max(longest) } else { window };
        let slow = |part: u64| Distribution::Uniform {
            min: whole_micros(Span(window.0 / part / 4)),
            max: whole_micros(window / part),
        };
        // The role may stand for other nodes at the end of the window.
        let node = if let Target::Node(node) = victim { Some(node) } else { None };
        let nodes = node.map_or(Target::All, Target::Node);
        let mut repairs = Vec::new();
        if prelude.slow_disks {
            self.schedule.act(Action::SlowDisk { node: nodes, sync: slow(2) });
            repairs.push(Action::SlowDisk { node: nodes, sync: self.scenario.disk.sync.clone() });
        }
        if prelude.slow_links {
            self.schedule.act(Action::Latency(slow(4)));
            repairs.push(Action::Latency(self.scenario.network.latency.clone()));
        }
        if prelude.operates
            && let Some(command) = self.any_operator_command()
        {
            self.schedule.now.0 += self.draw.below(window.0) / 1_000 * 1_000;
            self.schedule.act(Action::Operate { command, node: victim });
            self.schedule.now = after;
        }
        self.burst(window, 5);
        if let Some(probability) = prelude.stalls.filter(|_| self.schedule.end.is_none_or(|end| after < end))
        {
            let (after, before, probability) = (Some(after), Some(self.schedule.now), Some(probability));
            let mut rule = FaultPointRule::named(STALL);
            (rule.node, rule.after, rule.before, rule.probability) = (node, after, before, probability);
            self.scenario.fault_points.push(rule);
        }
        fault(self);
        repairs.into_iter().for_each(|repair| self.schedule.act(repair));
    }

    /// Each client of the bursts begins `count` operations within `window`, at any nodes.
    pub(super) fn burst(&mut self, window: Span, count: u64) {
        let start = self.schedule.now;
        for client in (0..count).flat_map(|_| 0..BURST_CLIENTS) {
            self.schedule.now = whole_micros(Span(start.0 + self.draw.below(window.0)));
            match self.draw.one_in(2) {
                true => self.schedule.read_as(client, Target::Any),
                // No later write hides the loss of such a key at one node.
                false if client != 0 => self.schedule.write_cold_as(client, Target::Any),
                false => self.schedule.write_as(client, Target::Any),
            }
        }
        self.schedule.now = start + window;
    }

    /// So short that no node misses the leader.
    pub(super) fn fraction_of_election(&mut self) -> Span {
        let part = self.draw.of(&[(3, 2), (8, 2), (25, 1)]);
        whole_micros(self.scenario.cluster.election_timeout_min / part).max(Span::millis(1))
    }

    /// Enough for the others to miss a leader, to elect another, and to answer clients.
    pub(super) fn time_to_elect(&self) -> Span {
        let time = self.survey.calibration.failover.unwrap_or_default();
        match self.is_leaderless() {
            true => self.beats(2).max(whole_micros(time * 2)),
            false => whole_micros(Span(self.election_timeouts(1).max(time).0 * 5 / 4)),
        }
    }

    /// Whether the cluster goes on at once without its busiest node.
    pub(super) fn is_leaderless(&self) -> bool {
        !self.survey.start.has_leader
            && self.survey.calibration.failover.is_some_and(|time| 3 * time.0 < self.timeouts(1).0)
    }
}

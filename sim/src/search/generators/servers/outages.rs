//! Single faults and pairs of them, by the roles of their nodes.

use super::episodes::Strike;
use crate::base::time::Span;
use crate::scenarios::model::{Action, StartFault};
use crate::scenarios::scalar::{Target, targets};
use crate::search::generators::language::script::Script;
use Outage::*;

/// A fault that takes a node out of its cluster for some time, wholly or in part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outage {
    Struck(Strike),
    Clogged,
    HungSync,
    FullDisk,
    /// What it sends is lost.
    Mute,
    /// What the others send to it is lost.
    Deaf,
    /// It does not reach one other node.
    Severed,
}

/// After these, a node goes on with what it has believed before.
const LASTING: [Outage; 9] = [
    Struck(Strike::Isolation),
    HungSync,
    Struck(Strike::Pause),
    Severed,
    Clogged,
    HungSync,
    Deaf,
    FullDisk,
    Mute,
];

/// With these, a node takes no part at all.
pub(super) const WHOLE: [Outage; 5] = [
    Struck(Strike::Pause),
    Struck(Strike::Isolation),
    Struck(Strike::Kill),
    Clogged,
    Struck(Strike::PowerLoss),
];

impl Script<'_> {
    /// The fault, and its repair if it needs one.
    fn actions_of(&self, outage: Outage, number: u64, length: Span) -> (Action, Option<Action>) {
        let (node, others, heal) =
            (Target::Node(number), targets(&self.nodes_but(&[number])), Action::Heal {});
        match outage {
            Struck(strike) => (strike.action(node, length), strike.repair(node)),
            Clogged => (Action::Clog(node), Some(Action::Unclog {})),
            HungSync => (Action::HangSync { node, duration: length }, None),
            FullDisk => (Action::FillDisk(node), Some(Action::FreeDisk(node))),
            Mute => (Action::Cut { from: vec![node], to: others }, Some(heal)),
            Deaf => (Action::Cut { from: others, to: vec![node] }, Some(heal)),
            Severed => {
                let other = Target::Node(if number == self.leader { self.victim } else { self.leader });
                (Action::Sever { between: vec![node], and: vec![other] }, Some(heal))
            }
        }
    }

    /// Those of these outages that the system allows, and can notice. If it starts slowly, restarts are the last choice.
    pub(super) fn possible(&self, outages: &[Outage]) -> Vec<Outage> {
        let is_possible = |outage: &Outage| {
            let is_noticed = match outage {
                Struck(Strike::Isolation) | Clogged | Mute | Deaf | Severed => self.has_peers(),
                HungSync => !self.survey.start.lacks_syncs,
                FullDisk => self.works_on_files(),
                Struck(_) => true,
            };
            is_noticed && self.system.declaration.supports_action(&self.actions_of(*outage, 1, Span::ZERO).0)
        };
        let mut all = Vec::from_iter(outages.iter().copied().filter(is_possible));
        let is_cheap = |outage: &Outage| !matches!(outage, Struck(strike) if strike.ends_process());
        if self.survey.calibration.starts_slowly() && all.iter().any(is_cheap) {
            all.retain(is_cheap);
        }
        all
    }

    pub(super) fn has_peers(&self) -> bool {
        1 < self.scenario.cluster.nodes && !self.survey.start.lacks_packets
    }

    /// Begins an outage now, and adds its end. No time passes.
    pub(super) fn take_out(&mut self, outage: Outage, node: u64, length: Span) {
        let (now, (fault, repair)) = (self.schedule.now, self.actions_of(outage, node, length));
        self.schedule.act(fault);
        self.schedule.wait(length);
        repair.into_iter().for_each(|repair| self.schedule.act(repair));
        self.schedule.now = now;
    }

    pub(super) fn allows_long_outage(&self) -> bool {
        !self.possible(&LASTING).is_empty()
    }

    /// One node is out for longer than an election, and often than a lease or a session. Clients ask it meanwhile, and just as it returns.
    pub(super) fn long_outage(&mut self) {
        let outage = self.draw.in_turn(&self.possible(&LASTING));
        let node = self.draw.in_turn(&[self.leader, self.leader, self.leader, self.victim]);
        let is_very_long = outage == HungSync || self.draw.one_in(2);
        let length = if is_very_long { self.long_pause() } else { self.time_to_elect() + self.beats(4) };
        if self.draw.one_in(2) {
            self.use_one_key();
        }
        self.traffic(&self.all_nodes(), self.beats(1), 6);
        self.take_out(outage, node, length);
        self.writes(&[node], self.beats(1), 3);
        self.traffic(&self.all_nodes(), length - self.beats(4), 12);
        self.overtake(node);
        if is_very_long {
            // A client with a lease or a session learns of its loss only at the next renewal.
            self.traffic(&self.all_nodes(), self.election_timeouts(1), 4);
        }
    }

    /// For three beats the others take writes. Then `node`, which is about to return, is asked.
    pub(super) fn overtake(&mut self, node: u64) {
        let others = if self.scenario.cluster.nodes == 1 { vec![node] } else { self.nodes_but(&[node]) };
        self.writes(&others, self.beats(1), 3);
        self.schedule.wait(self.beats(2) - Span::millis(3));
        self.read_at(&[node, node]);
        self.traffic(&self.all_nodes(), self.beats(2), 8);
    }

    /// A follower is out while the leader is lost. They return in any order.
    pub(super) fn pair_of_outages(&mut self) {
        let (outages, election) = (self.possible(&WHOLE), self.time_to_elect());
        let [first, second] = [(); 2].map(|()| self.draw.in_turn(&outages));
        let lead = self.draw.any_of(&[self.beats(2), election]);
        // The second is long enough for the others to go on, if they are enough.
        let together = match 3 < self.scenario.cluster.nodes || self.draw.one_in(3) {
            true => Span(2 * election.max(self.election_timeouts(1)).0),
            false => self.beats(1),
        };
        let apart = self.time_to_return() + self.beats(2);
        let (of_victim, of_leader) =
            self.draw.in_turn(&[(0, apart.0), (0, apart.0), (apart.0, 0), (0, apart.0)]);
        self.take_out(first, self.victim, Span(lead.0 + together.0 + of_victim));
        self.writes(&self.nodes_but(&[self.victim]), lead, 8);
        self.take_out(second, self.leader, Span(together.0 + of_leader));
        self.traffic(&self.all_nodes(), together + apart + self.beats(1), 24);
    }

    /// The wall clock of one node is set while clients work. A lease that relies on it then ends at the wrong time.
    pub(super) fn wrong_clock_and_outage(&mut self) {
        let node = self.draw.in_turn(&[self.leader, self.victim]);
        self.use_one_key();
        self.traffic(&self.all_nodes(), self.beats(2), 8);
        let action = self.wrong_wall_clock(Some(node));
        self.schedule.act(action);
        let outages = self.possible(&[Struck(Strike::Isolation), Struck(Strike::Kill)]);
        if !outages.is_empty() && !self.draw.one_in(3) {
            let outage = self.draw.any_of(&outages);
            self.take_out(outage, self.leader, self.time_to_elect() + self.beats(3));
        }
        self.traffic(&self.all_nodes(), self.time_to_elect(), 16);
        self.overtake(self.leader);
    }

    pub(super) fn start_faults(&self) -> Vec<StartFault> {
        let is_allowed = |fault: &StartFault| {
            self.system.declaration.supports_action(&interruption(Target::All, *fault, 1, self.beats(1)))
        };
        [StartFault::Stop, StartFault::Kill, StartFault::Crash, StartFault::Pause]
            .into_iter()
            .filter(is_allowed)
            .collect()
    }

    /// Nodes end while clients write, and get another fault while they recover.
    pub(super) fn interrupted_start(&mut self) {
        let fault = self.draw.in_turn(&self.start_faults());
        let Some(ending) = self.any_strike(&Strike::ENDINGS) else { return };
        let node = self.draw.of(&[(Target::All, 2), (Target::Node(self.victim), 1)]);
        self.writes(&self.all_nodes(), self.beats(2), 8);
        if self.draw.one_in(2) {
            self.give_any_command(node);
        }
        self.writes(&self.all_nodes(), self.beats(2), 8);
        let length = if fault == StartFault::Pause { self.time_to_elect() } else { self.beats(1) };
        // A start reads more than it changes.
        let bits = self.draw.any_of(&[4, 6, 9]);
        let nth = self.draw.between(1, 1 << bits).min(self.draw.between(1, 1 << bits));
        self.schedule.act(interruption(node, fault, nth as u32, length));
        self.schedule.act(ending.action(node, Span::ZERO));
        self.schedule.act(Action::Restart(vec![node]));
        self.schedule.wait(length + self.survey.calibration.restart);
    }

    /// What a recovery has left behind often shows only after further writes, at the next one. A bare quorum returns first, since
    /// the other nodes could hide what it lacks.
    pub(super) fn write_and_restart(&mut self) {
        let Some(ending) = self.any_strike(&Strike::ENDINGS) else { return };
        self.restart_and_wait(Target::All);
        self.writes(&self.all_nodes(), self.beats(4), 10);
        self.schedule.wait(self.beats(1));
        self.schedule.act(ending.action(Target::All, Span::ZERO));
        if self.tolerates_node_loss() && !self.draw.one_in(3) {
            let first = self.nodes_but(&[self.leader]);
            self.schedule.act(Action::Restart(targets(&first)));
            self.traffic(&first, self.time_to_return() + self.beats(1), 8);
        }
    }
}

fn interruption(node: Target, fault: StartFault, nth: u32, duration: Span) -> Action {
    Action::InterruptStart { node, fault, nth, counts_all: false, duration }
}

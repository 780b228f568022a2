//! Commands and faults that meet a node while it catches up.
//!
//! A node is away until the others go on without it, often for a long backlog of writes. Just as it returns, the operator gives a
//! command, or it is struck again, or the leader is. The old leader is then the next node that must catch up.

use super::episodes::{BURST_CLIENTS, Strike};
use super::{START, write_faults};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::{Action, FileFault};
use crate::scenarios::random_operations::COLD_KEY;
use crate::scenarios::scalar::Target;
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::schedule::millis;
use crate::search::generators::language::script::Script;
use crate::search::generators::language::survey::Occasion;

/// What follows the return of a node.
#[derive(Clone, Copy)]
enum FaultAfterReturn {
    Command,
    SecondStrike,
    ChangeOfLeader,
    /// The node ends at a file operation.
    FileFault,
    /// Its links are narrow, and it is struck or loses a connection in the middle of what it gets.
    BrokenTransfer,
}

pub(super) fn write(script: &mut Script<'_>) {
    // They are drawn first, so that the ordinary faults below are not those of another generator at this seed.
    let (units, backlog) = (START + script.draw.between(12, 16), script.any_backlog());
    let strikes = script.allowed_strikes(&Strike::ALL);
    if strikes.is_empty() {
        return write_faults(script);
    }
    let strike = script.draw.any_of(&strikes);
    script.end_at(script.election_timeouts(units));
    script.serve_until_the_end();
    match script.peers().len() {
        3.. if script.draw.one_in(2) => script.absences_of_several(),
        _ => script.absences_of_one(strike, backlog),
    }
    script.choose_operations();
}

impl Script<'_> {
    fn absences_of_one(&mut self, strike: Strike, backlog: u64) {
        let first_episode = self.election_timeouts(START + 1);
        self.episodes(&|script| {
            // A long backlog takes most of the time of a run, so there is only one.
            let writes = if script.schedule.now <= first_episode { backlog } else { 0 };
            script.absence_and_return(strike, writes);
        });
    }

    pub(super) fn absences_of_several(&mut self) {
        let strikes = self.allowed_strikes(&Strike::ALL);
        // A node that is cut off keeps its memory, and needs no costly start.
        let weight = |strike: &Strike| (*strike, if *strike == Strike::Isolation { 8 } else { 1 });
        let absence = self.draw.of(&Vec::from_iter(strikes.iter().map(weight)));
        let ending = strikes.iter().copied().find(|strike| strike.ends_process());
        self.episodes(&|script| {
            let mut peers = script.peers();
            let first = script.draw.below(peers.len() as u64);
            peers.rotate_left(first as usize);
            match ending.filter(|_| script.draw.one_in(2)) {
                Some(ending) => script.last_copy(&peers, absence, ending),
                None => script.relay(&peers, absence),
            }
        });
    }

    /// A number of writes; 0 in half of the runs, and for a single node.
    fn any_backlog(&mut self) -> u64 {
        let writes = self.draw.of(&[(0, 4), (200, 2), (600, 1), (1_500, 1)]);
        if self.scenario.cluster.nodes == 1 { 0 } else { self.affordable(writes) }
    }

    /// The node has old keys, and misses their deletion and further writes. Returns the time for which it is away, from now on.
    fn miss_updates(&mut self, backlog: u64) -> Span {
        (0..3).for_each(|client| self.schedule.write_cold_as(client, Target::Leader));
        self.schedule.wait(self.beats(1));
        if self.draw.one_in(2) {
            self.give_most_commands();
        }
        let start = self.schedule.now;
        // The others must replace a leader. They may or may not have given up a follower.
        if !self.is_short() || self.draw.one_in(2) {
            self.schedule.wait(self.time_to_elect());
        }
        (0..2).for_each(|client| self.schedule.ask_as(client, format!("DEL {COLD_KEY}"), Target::Leader));
        match backlog {
            0 => self.writes_at_the_leader(self.election_timeouts(1) / 4, 12),
            _ => self.writes_at_the_leader(self.election_timeouts(3), backlog),
        }
        // After a compaction, the node needs more than the end of a log.
        self.give_most_commands();
        let length = Span(self.schedule.now.0 + self.election_timeouts(1).0 / 4 - start.0);
        self.schedule.now = start;
        length
    }

    fn give_most_commands(&mut self) {
        let node = self.draw.of(&[(Target::Leader, 1), (Target::All, 2)]);
        for command in self.system.declaration.operator_commands() {
            if !self.draw.one_in(3) {
                self.schedule.act(Action::Operate { command: command.clone(), node });
                self.schedule.wait(self.beats(2));
            }
        }
    }

    fn any_sequel(&mut self, backlog: u64) -> FaultAfterReturn {
        use FaultAfterReturn::*;
        let has_others = 1 < self.scenario.cluster.nodes;
        if backlog != 0 && self.draw.one_in(2) {
            return ChangeOfLeader;
        }
        let mut all =
            vec![FileFault, Command, BrokenTransfer, ChangeOfLeader, FileFault, SecondStrike, Command];
        all.retain(|sequel| match sequel {
            Command => self.system.supports(FaultKind::Operate),
            SecondStrike => true,
            ChangeOfLeader => has_others,
            FileFault => has_others && self.works_on_files() && !self.endings_at_files().is_empty(),
            BrokenTransfer => has_others && self.system.supports(FaultKind::LimitBandwidth),
        });
        self.draw.in_turn(&all)
    }

    pub(super) fn endings_at_files(&self) -> Vec<FileFault> {
        [FileFault::Kill, FileFault::Crash].into_iter().filter(|it| self.system.supports(it.kind())).collect()
    }

    pub(super) fn absence_and_return(&mut self, strike: Strike, backlog: u64) {
        let node = Target::Node(if self.is_short() { self.victim } else { self.any_node() });
        if backlog == 0 && !self.draw.one_in(4) {
            self.use_growing_state();
        }
        // A slow server may still be working on the backlog when the faults end.
        self.scenario.liveness.within.0 += self.election_timeouts(backlog / u64::from(BURST_CLIENTS)).0 / 2;
        let length = self.miss_updates(backlog);
        self.strike(strike, node, length);
        let sequel = self.any_sequel(backlog);
        // A node takes from milliseconds to an election timeout to catch up.
        let delay = whole_micros(Span(self.election_timeouts(1).0 / self.draw.any_magnitude(9)));
        match sequel {
            FaultAfterReturn::Command => {
                let asked = self.draw.of(&[(node, 3), (Target::All, 1)]);
                for _ in 0..2 {
                    self.give_any_command(asked);
                    (0..BURST_CLIENTS).for_each(|client| self.schedule.read_as(client, node));
                    self.schedule.wait(delay);
                }
            }
            FaultAfterReturn::SecondStrike => {
                self.schedule.wait(delay);
                let length = self.fraction_of_election();
                self.strike(strike, node, length);
            }
            FaultAfterReturn::ChangeOfLeader => {
                self.schedule.wait(delay);
                self.strike(strike, Target::Leader, self.election_timeouts(2));
            }
            FaultAfterReturn::FileFault => {
                let fault = self.draw.any_of(&self.endings_at_files());
                self.await_file_operation(node, fault, Occasion::Start);
                self.schedule.wait(self.time_to_return());
                self.schedule.act(Action::Restart(vec![node]));
            }
            FaultAfterReturn::BrokenTransfer => self.break_transfer(node),
        }
    }

    fn break_transfer(&mut self, node: Target) {
        // What the node has missed then takes about that long.
        let duration = self.election_timeouts(1) + self.survey.calibration.restart;
        let bytes_per_second =
            (6 * self.scenario.operations.value_size * 1_000 / millis(duration)).max(2_000);
        self.schedule.act(Action::LimitBandwidth { node, bytes_per_second, duration });
        let delay = self.any_span(duration / 4, duration);
        self.schedule.wait(delay);
        match self.any_strike(&Strike::ENDINGS).filter(|_| !self.draw.one_in(3)) {
            Some(ending) => {
                let struck = self.draw.of(&[(node, 3), (Target::Leader, 1)]);
                self.strike(ending, struck, self.beats(1));
            }
            None => self.schedule.act(Action::ResetConnection { node, peers: vec![Target::All], nth: None }),
        }
    }

    /// Spreads them evenly over `window`. Few get a key of their own, since the read-back asks each node for each key.
    fn writes_at_the_leader(&mut self, window: Span, count: u64) {
        for (number, client) in (0..count).zip((0..BURST_CLIENTS).cycle()) {
            match number % 16 {
                0 => self.schedule.write_cold_as(client, Target::Leader),
                _ => self.schedule.write_as(client, Target::Leader),
            }
            self.schedule.wait(whole_micros(window / count));
        }
    }
}

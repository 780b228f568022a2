//! Commands and faults that meet a node while it catches up.
//!
//! A node is away until the others go on without it, often for a long backlog of writes. Just as it returns, the operator gives a
//! command, or it is struck again, or the leader is. The old leader is then the next node that must catch up.

use super::episodes::{BURST_CLIENTS, Strike};
use super::{START, write_faults};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;

/// What follows the return of a node.
#[derive(Clone, Copy)]
enum Sequel {
    Command,
    SecondStrike,
    ChangeOfLeader,
}

pub(super) fn write(script: &mut Script<'_>) {
    // They are drawn first, so that the ordinary faults below are not those of another generator at this seed.
    let (units, backlog) = (START + script.draw.between(12, 16), script.any_backlog());
    let strikes = Vec::from_iter(Strike::ALL.into_iter().filter(|strike| script.allows_strike(*strike)));
    if strikes.is_empty() {
        return write_faults(script);
    }
    let strike = script.draw.any_of(&strikes);
    script.end_at(script.units(units));
    script.serve_until_the_end();
    match script.peers().len() {
        3.. if script.draw.one_in(2) => script.absences_of_several(&strikes),
        _ => script.absences_of_one(strike, backlog),
    }
    script.choose_operations();
}

impl Script<'_> {
    fn absences_of_one(&mut self, strike: Strike, backlog: u64) {
        // A slow server may still be working on the backlog when the faults end.
        self.scenario.liveness.within.0 += self.units(backlog / u64::from(BURST_CLIENTS)).0 / 2;
        let first_episode = self.units(START + 1);
        self.episodes(&|script| {
            // A long backlog takes most of the time of a run, so there is only one.
            let writes = if script.schedule.now <= first_episode { backlog } else { 0 };
            script.absence_and_return(strike, writes);
        });
    }

    fn absences_of_several(&mut self, strikes: &[Strike]) {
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

    fn absence_and_return(&mut self, strike: Strike, backlog: u64) {
        let (node, start) = (Target::Node(self.any_node()), self.schedule.now);
        self.schedule.wait(self.time_to_elect());
        match backlog {
            0 => self.writes_at_the_leader(Span(self.units(1).0 / 4), 6),
            _ => self.writes_at_the_leader(self.units(3), backlog),
        }
        // After a compaction, the node needs more than the end of a log.
        if self.draw.one_in(2) {
            self.give_any_command(Target::Leader);
        }
        let length = Span(self.schedule.now.0 + self.units(1).0 / 4 - start.0);
        self.schedule.now = start;
        self.strike(strike, node, length);
        let has_others = u32::from(1 < self.scenario.cluster.nodes);
        let sequel = self.draw.of(&[
            (Sequel::Command, 4 * u32::from(self.system.supports(FaultKind::Operate))),
            (Sequel::SecondStrike, 2),
            (Sequel::ChangeOfLeader, has_others * if backlog == 0 { 2 } else { 12 }),
        ]);
        // A node takes from milliseconds to an election timeout to catch up.
        let delay = whole_micros(Span(self.units(1).0 / self.draw.any_magnitude(9)));
        match sequel {
            Sequel::Command => {
                let asked = self.draw.of(&[(node, 3), (Target::All, 1)]);
                for _ in 0..2 {
                    self.give_any_command(asked);
                    (0..BURST_CLIENTS).for_each(|client| self.schedule.read_as(client, node));
                    self.schedule.wait(delay);
                }
            }
            Sequel::SecondStrike => {
                self.schedule.wait(delay);
                let length = self.fraction_of_election();
                self.strike(strike, node, length);
            }
            Sequel::ChangeOfLeader => {
                self.schedule.wait(delay);
                self.strike(strike, Target::Leader, self.units(2));
            }
        }
    }

    /// Spreads them evenly over `window`. Few get a key of their own, since the read-back asks each node for each key.
    fn writes_at_the_leader(&mut self, window: Span, count: u64) {
        for (number, client) in (0..count).zip((0..BURST_CLIENTS).cycle()) {
            match number % 16 {
                0 => self.schedule.write_cold_as(client, Target::Leader),
                _ => self.schedule.write_as(client, Target::Leader),
            }
            self.schedule.wait(whole_micros(Span(window.0 / count)));
        }
    }

    fn give_any_command(&mut self, node: Target) {
        if let Some(command) = self.any_operator_command() {
            self.schedule.act(Action::Operate { command, node });
        }
    }
}

//! Updates of one key at two nodes at once, for a cluster that needs no leader.
//!
//! There each operation is a little election. So slow links stretch its phases, and the faults fall between them.

use super::episodes::Strike;
use super::outages::Outage;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Distribution};
use crate::scenarios::scalar::{Target, targets};
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::schedule::{Impairment, Messages};
use crate::search::generators::language::script::Script;
use FaultDuringUpdates::*;

/// What meets the operations of a round.
#[derive(Clone, Copy)]
enum FaultDuringUpdates {
    LateMessages,
    RepeatedMessages,
    /// An update stays half done, and is then read through different quorums.
    LostMessages,
    /// The node between the rivals restarts.
    ForgetfulWitness,
    /// A rival restarts, and gets another update at once.
    ForgetfulRival,
    /// One side misses a deletion, and the operator's commands may remove all traces of it on the other side.
    MissedDeletion,
}

/// A run has one row.
const HAZARDS: [&[FaultDuringUpdates]; 8] = [
    &[ForgetfulWitness],
    &[LostMessages],
    &[LateMessages, RepeatedMessages],
    &[LostMessages, ForgetfulRival],
    &[RepeatedMessages, LostMessages],
    &[RepeatedMessages, MissedDeletion],
    &[LateMessages, ForgetfulWitness],
    &[RepeatedMessages, ForgetfulRival],
];

struct Round {
    /// The first and the last one are the rivals, and the one in the middle is their witness.
    nodes: Vec<u64>,
    /// The time of a packet between two nodes.
    hop: Span,
    start: Span,
}

impl Round {
    fn hops(&self, count: u64) -> Span {
        self.hop * count
    }

    fn witness(&self) -> u64 {
        self.nodes[self.nodes.len() / 2]
    }
}

impl Script<'_> {
    pub(super) fn rivalry(&mut self) {
        let hazards = self.draw.in_turn(&HAZARDS);
        self.use_one_key();
        self.use_values_of(0);
        let hop = whole_micros(self.beats(1) / 3);
        let min = whole_micros(Span(hop.0 * 2 / 3));
        self.schedule.act(Action::Latency(Distribution::Uniform { min, max: hop }));
        for _ in 0..if self.survey.calibration.starts_slowly() { 3 } else { 12 } {
            let round = Round { nodes: self.nodes_in_any_order(), hop, start: self.schedule.now };
            self.rival_updates(&round);
            hazards.iter().for_each(|hazard| self.add_hazard(*hazard, &round));
            let end = Span(round.start.0 + round.hops(self.draw.any_of(&[8, 12, 20])).0);
            self.schedule.now = self.schedule.now.max(end);
            for _ in 0..2 {
                let nodes = self.nodes_in_any_order();
                self.divide(&nodes);
                self.read_at(&nodes[..1]);
                self.schedule.wait(round.hops(6));
            }
            // Operations that wait for a retry end, so that their clients are in time for the next round.
            self.schedule.act(Action::Heal {});
            self.schedule.wait(self.heartbeat() + self.survey.calibration.restart);
        }
    }

    fn nodes_in_any_order(&mut self) -> Vec<u64> {
        let mut nodes = self.all_nodes();
        (1..nodes.len()).for_each(|last| nodes.swap(last, self.draw.between(0, last as u64) as usize));
        nodes
    }

    /// The nodes before and after the one in the middle reach each other only through it.
    fn divide(&mut self, nodes: &[u64]) {
        let middle = nodes.len() / 2;
        self.schedule.act(Action::Heal {});
        self.schedule
            .act(Action::Sever { between: targets(&nodes[..middle]), and: targets(&nodes[middle + 1..]) });
    }

    fn rival_updates(&mut self, round: &Round) {
        self.divide(&round.nodes);
        // With five nodes, the first rival then has replies, but too few.
        if 3 < round.nodes.len() && self.draw.one_in(3) {
            self.schedule
                .act(Action::Partition { groups: vec![targets(&round.nodes[..round.nodes.len() / 2])] });
        }
        self.writes(&round.nodes[..1], Span::ZERO, 1);
        if !self.draw.one_in(4) {
            let latest = self.draw.any_of(&[1, 5]);
            self.go_within(round, 0, latest);
            self.writes(&round.nodes[round.nodes.len() - 1..], Span::ZERO, 1);
        }
        self.go_within(round, 2, 10);
        let node = self.any_node();
        if self.draw.one_in(2) { self.read_at(&[node]) } else { self.writes(&[node], Span::ZERO, 1) }
    }

    /// Goes to any time between so many hops after the start of the round.
    fn go_within(&mut self, round: &Round, first: u64, last: u64) {
        self.schedule.now = Span(round.start.0 + self.any_span(round.hops(first), round.hops(last)).0);
    }

    fn add_hazard(&mut self, hazard: FaultDuringUpdates, round: &Round) {
        let (rival, witness) = (round.nodes[0], round.witness());
        let link = self.draw.any_of(&[Messages::of_link(rival, witness), Messages::of_link(witness, rival)]);
        self.go_within(round, 0, 3);
        match hazard {
            LateMessages => {
                let delay = self.any_span(round.hops(3), round.hops(12));
                self.schedule
                    .impair_for(&[Impairment::Hold(Messages { within: Some(round.hops(3)), ..link })], delay);
            }
            // TCP would hide them.
            RepeatedMessages if self.survey.start.lacks_datagrams => {}
            RepeatedMessages => {
                let all = self.draw.of(&[(Messages::to(rival), 2), (Messages::from(rival), 1)]);
                let delay = round.hops(self.draw.any_magnitude(6));
                self.schedule.now = round.start;
                self.schedule.impair_for(
                    &[Impairment::Repeat(Messages { within: Some(round.hops(5)), ..all })],
                    delay,
                );
            }
            LostMessages => {
                let length = self.draw.any_of(&[round.hops(3), round.hops(24)]);
                self.schedule.impair_for(&[Impairment::Drop(link)], length);
            }
            ForgetfulWitness => {
                self.go_within(round, 1, 4);
                self.restart_amid_messages(witness, round);
            }
            ForgetfulRival => {
                self.restart_amid_messages(rival, round);
                if self.draw.one_in(2) {
                    self.schedule.act(Action::Heal {});
                }
                // The client of the first update may still wait for its answer.
                self.schedule.write_as(self.client_at(rival, 1), Target::Node(rival));
                self.schedule.wait(round.hops(6));
            }
            MissedDeletion => {
                self.go_within(round, 10, 12);
                self.schedule.ask_as(self.client_at(rival, 1), "DEL a0".into(), Target::Node(rival));
                self.schedule.wait(round.hops(8));
                self.give_any_command(Target::All);
                self.schedule.wait(round.hops(4));
                self.restart_amid_messages(witness, round);
            }
        }
    }

    /// Restarts a node, and waits for that. What is sent to its old process from now on reaches the new one.
    fn restart_amid_messages(&mut self, node: u64, round: &Round) {
        let Some(ending) = self.any_strike(&[Strike::PowerLoss, Strike::PowerLoss, Strike::Kill]) else {
            return;
        };
        let restart = whole_micros(round.hop + self.survey.calibration.restart);
        let operates = self.system.supports(FaultKind::Operate) && self.draw.one_in(2);
        let delay = round.hops(if operates { 5 } else { 2 }) + restart;
        self.schedule.impair_for(&[Impairment::Hold(Messages::to(node))], delay);
        self.schedule.wait(whole_micros(Span(round.hop.0 * 3 / 2)));
        if operates {
            self.give_any_command(Target::Node(node));
            self.schedule.wait(round.hops(3));
        }
        self.take_out(Outage::Struck(ending), node, Span::millis(1));
        self.schedule.wait(restart);
    }
}

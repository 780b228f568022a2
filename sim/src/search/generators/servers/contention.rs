//! Busy clients on one key: alone, or under a series of brief faults.

use super::episodes::Strike;
use super::outages::Outage::{self, *};
use super::{START, up_to};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::base::workloads::{Kind, WorkloadExt};
use crate::scenarios::model::{Action, Distribution};
use crate::scenarios::scalar::{Ppm, Target};
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;

/// The kinds of brief outages. A run has one row.
const BRIEF: [&[Outage]; 4] = [
    &[Struck(Strike::PowerLoss)],
    &[Mute, Deaf, Severed, Struck(Strike::Isolation)],
    &[Struck(Strike::Kill), Struck(Strike::Kill), Clogged],
    &[Clogged, Struck(Strike::Pause), HungSync],
];

const RIVALS: u32 = 6;

impl Script<'_> {
    /// Operations overlap while threads stall, syncs are slow, or the operator gives commands.
    pub(super) fn contention(&mut self) {
        let (stalls, has_slow_syncs) = self.draw.in_turn(&[(true, false), (true, true), (false, true)]);
        let has_transactions =
            self.system.declaration.workloads().iter().any(|it| it.kind() == Kind::Transactions);
        if has_transactions && !self.draw.one_in(3) {
            self.scenario.operations.workloads = vec![Kind::Transactions];
            let end = self.election_timeouts(START) + Span::seconds(4);
            self.volleys(end);
            return self.schedule.now = end + Span::millis(200);
        }
        self.use_one_key();
        self.use_values_of(0);
        let mut window = self.beats(4);
        if has_slow_syncs && !self.survey.start.lacks_syncs {
            self.schedule.act(Action::SlowDisk { node: Target::All, sync: up_to(self.beats(1)) });
            window = self.beats(16);
        }
        // The operations queue up at their clients, and so outlast the window.
        if stalls || self.survey.start.lacks_syncs {
            self.stall_threads(window * 4);
        }
        let operates = self.draw.one_in(3);
        for _ in 0..3 {
            if operates {
                self.give_any_command(Target::Any);
            }
            self.rivals(window / 3);
        }
        self.schedule.wait(window * 3);
    }

    /// Lets `window` pass, in which each of several clients begins ten operations. Most races need two updates.
    fn rivals(&mut self, window: Span) {
        let start = self.schedule.now;
        for client in (0..10).flat_map(|_| 0..RIVALS) {
            self.schedule.now = whole_micros(Span(start.0 + self.draw.below(window.0)));
            let node = Target::Node(u64::from(client) % self.scenario.cluster.nodes + 1);
            match self.draw.one_in(3) {
                true => self.schedule.read_as(client, node),
                false => self.schedule.write_as(client, node),
            }
        }
        self.schedule.now = start + window;
    }

    /// Packets overtake each other, and nodes are out for about the time of an operation.
    pub(super) fn brief_faults(&mut self) {
        let row = self.draw.in_turn(&BRIEF);
        let outages = self.possible(row);
        self.use_one_key();
        self.use_values_of(0);
        self.unsteady_links();
        if self.draw.one_in(2) && !self.survey.start.lacks_syncs {
            self.schedule.act(Action::SlowDisk { node: Target::All, sync: up_to(self.beats(1) / 2) });
        }
        let resets = self.survey.start.lacks_datagrams && (outages.is_empty() || self.draw.one_in(3));
        let rounds = if self.survey.calibration.starts_slowly() { 3 } else { 12 };
        for _ in 0..rounds {
            self.traffic(&self.all_nodes(), self.beats(2), 10);
            let (node, length) = (self.any_node(), self.moment_within(self.beats(4)));
            if resets {
                self.reset_a_connection(Target::Node(node));
            } else if !outages.is_empty() {
                let outage = self.draw.any_of(&outages);
                self.take_out(outage, node, length);
            }
        }
        self.traffic(&self.all_nodes(), self.beats(5), 10);
    }

    fn reset_a_connection(&mut self, node: Target) {
        let nth = Some(self.draw.between(1, 12) as u32);
        let is_single =
            self.has_peers() && self.system.supports(FaultKind::ResetConnection) && !self.draw.one_in(3);
        self.schedule.act(match is_single {
            true => Action::ResetConnection { node, peers: vec![Target::All], nth },
            false => Action::ResetConnections(node),
        });
    }

    /// Some packets are late. Only datagrams are also lost or repeated, which TCP would hide.
    fn unsteady_links(&mut self) {
        if !self.has_peers() {
            return;
        }
        let [min, max] = [100, 8].map(|part| whole_micros(self.beats(1) / part));
        let beats = self.draw.any_of(&[1, 4, 12]);
        let probability = Ppm::new(self.draw.any_of(&[30_000, 200_000]));
        self.schedule.act(Action::Latency(Distribution::HeavyTail {
            min,
            max,
            tail: self.beats(beats),
            probability,
        }));
        if !self.survey.start.lacks_datagrams {
            if self.draw.one_in(2) && self.system.supports(FaultKind::Drop) {
                self.schedule.act(Action::Loss(self.draw.percent(25)));
            }
            if self.draw.one_in(2) && self.system.supports(FaultKind::Duplicate) {
                self.schedule.act(Action::Duplicate(self.draw.percent(40)));
            }
        }
    }
}

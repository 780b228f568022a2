//! Faults and requests during an election, and messages that arrive after one.

use super::episodes::Strike;
use super::outages::{Outage, WHOLE};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::{Action, FileFault};
use crate::scenarios::scalar::{Target, targets};
use crate::search::generators::language::schedule::{Impairment, Messages};
use crate::search::generators::language::script::Script;

/// What meets an election.
#[derive(Clone, Copy)]
enum FaultDuringElection {
    /// Only requests.
    None,
    /// Nodes end at the file operations of their votes and first entries.
    FileFault,
    /// The candidates reach each other only through one node, which restarts again and again.
    ForgetfulVoter,
    /// Links are cut and healed in quick succession.
    Flapping,
}

impl Script<'_> {
    /// The leader is lost while one node lags. Slow links stretch the election, and clients ask all the time.
    pub(super) fn disturbed_election(&mut self) {
        use FaultDuringElection::*;
        let disturbance = self.draw.in_turn(&[None, FileFault, ForgetfulVoter, None, Flapping]);
        let (all, outages) = (self.all_nodes(), self.possible(&WHOLE));
        let (loss, lag) = (self.draw.any_of(&outages), self.draw.any_of(&outages));
        let ending = self.any_strike(&[Strike::Kill, Strike::PowerLoss]);
        let ending = ending.filter(|_| !self.survey.calibration.starts_slowly());
        self.use_one_key();
        if self.draw.one_in(2) {
            self.take_out(lag, self.victim, self.beats(2));
        }
        self.traffic(&self.nodes_but(&[self.victim]), self.beats(2), 10);
        let hop = Span(self.timeouts(1).0 / self.draw.any_of(&[6, 10, 20]));
        self.slow_links(hop);
        let length = Span(self.time_to_return().0 + 8 * hop.0);
        // Without their memory, the nodes must also find out what is committed.
        if let Some(ending) = ending.filter(|_| self.draw.one_in(2)) {
            self.schedule.act(ending.action(Target::All, Span::ZERO));
            self.schedule.act(Action::Restart(vec![Target::All]));
        }
        let (start, rest) = (self.schedule.now, self.nodes_but(&[self.leader]));
        match (disturbance, ending) {
            (ForgetfulVoter, Some(ending)) if 2 < all.len() => self.forgetful_voter(ending, hop, length),
            (FileFault, Some(ending)) => {
                self.take_out(loss, self.leader, self.time_to_elect());
                self.schedule.wait(self.time_to_elect() / 4);
                self.end_at_next_files(&rest, ending, length);
            }
            (Flapping, _) => {
                for turn in 0..6 {
                    let node = if turn == 0 { self.leader } else { self.any_node() };
                    let time = self.any_span(hop, hop + self.time_to_elect());
                    self.take_out(loss, node, time);
                    self.schedule.wait(time);
                }
            }
            _ => self.take_out(loss, self.leader, length),
        }
        let length = length.max(self.schedule.now - start);
        self.schedule.now = start;
        self.traffic(&all, length + self.beats(1), 48);
    }

    fn end_at_next_files(&mut self, nodes: &[u64], ending: Strike, length: Span) {
        let fault = if ending == Strike::Kill { FileFault::Kill } else { FileFault::Crash };
        for node in targets(nodes) {
            let nth = self.draw.between(1, 16) as u32;
            self.schedule.act(Action::FileFault { node, fault, nth, counts_all: true, after_growth: false });
        }
        for _ in 0..4 {
            self.schedule.wait(length / 3);
            self.schedule.act(Action::Restart(targets(nodes)));
        }
    }

    fn forgetful_voter(&mut self, ending: Strike, hop: Span, length: Span) {
        let (voter, start) = (self.leader, self.schedule.now);
        let others = targets(&self.nodes_but(&[voter]));
        let (one, other) = others.split_at(others.len() / 2);
        self.schedule.act(Action::Sever { between: one.to_vec(), and: other.to_vec() });
        for _ in 0..12 {
            self.take_out(Outage::Struck(ending), voter, Span::millis(1));
            let life = self.any_span(hop * 2, hop * 5);
            self.schedule.wait(life + self.survey.calibration.restart);
            if start.0 + length.0 < self.schedule.now.0 {
                break;
            }
        }
    }

    pub(super) fn allows_late_messages(&self) -> bool {
        [FaultKind::Rule, FaultKind::Clog, FaultKind::Latency]
            .into_iter()
            .all(|kind| self.system.supports(kind))
    }

    /// The replies to a node, and then its own messages, are on their way until the others have gone on without it.
    pub(super) fn late_messages(&mut self) {
        let node = self.draw.in_turn(&[self.leader, self.leader, self.victim]);
        let length = self.time_to_elect() + self.heartbeat() + self.beats(4);
        let repeats = !self.survey.start.lacks_datagrams && self.system.supports(FaultKind::Duplication);
        let (replies, own) = (Messages::to(node), Messages::from(node));
        self.use_one_key();
        self.traffic(&self.all_nodes(), self.beats(1), 4);
        let is_repeated = repeats && self.draw.one_in(2);
        let choices = |messages| [Impairment::Repeat(messages), Impairment::Hold(messages)];
        self.schedule.impair_for(&choices(replies)[usize::from(!is_repeated)..], length);
        let count = self.draw.any_of(&[0, 2, 4]);
        self.traffic(&[node], self.heartbeat(), count);
        self.schedule.impair_for(&[Impairment::Hold(own)], length);
        // A new process may take the replies to its predecessor for its own.
        if let Some(ending) = self.any_strike(&Strike::ENDINGS).filter(|_| repeats && self.draw.one_in(2)) {
            self.take_out(Outage::Struck(ending), node, Span::millis(1));
        }
        self.traffic(&self.nodes_but(&[node]), self.time_to_elect() + self.beats(1), 6);
        self.overtake(node);
        self.traffic(&self.all_nodes(), self.heartbeat() * 2, 8);
    }
}

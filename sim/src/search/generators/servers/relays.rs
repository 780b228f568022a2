//! Several nodes are away at once, so that what they miss depends on one node.
//!
//! That node loses its memory while it is the last one, or it has only just caught up itself when another node learns from it.

use super::episodes::{BURST_CLIENTS, Strike};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;
use crate::search::generators::language::script::Script;

impl Script<'_> {
    /// The nodes of the largest role, which probably keep the same data.
    pub(super) fn peers(&self) -> Vec<Target> {
        let nodes = self.scenario.cluster.nodes;
        let roles = self.system.declaration.roles.with_numbers(nodes).map(|(_, numbers)| numbers);
        let largest = roles.max_by_key(|numbers| numbers.end - numbers.start);
        largest.unwrap_or(1..nodes + 1).map(Target::Node).collect()
    }

    /// All peers but the first are away, until they have been given up. Then the first one gets the `ending`, and is back before them.
    pub(super) fn last_copy(&mut self, peers: &[Target], absence: Strike, ending: Strike) {
        let (last, others) = (peers[0], &peers[1..]);
        self.cold_writes(last);
        others.iter().for_each(|node| self.leave(absence, *node));
        self.cold_writes(last);
        self.wait_for_elections();
        self.schedule.act(ending.action(last, Span::ZERO));
        self.schedule.act(Action::Restart(vec![last]));
        self.wait_for_elections();
        self.bring_back(absence, Target::All, &[]);
    }

    /// Two peers are away. The first one catches up, and the second one returns just when the leader is lost.
    pub(super) fn relay(&mut self, peers: &[Target], absence: Strike) {
        let (first, second) = (peers[0], peers[1]);
        [first, second].into_iter().for_each(|node| self.leave(absence, node));
        // In a small cluster, only a leader that has not noticed anything takes writes.
        self.cold_writes(Target::Leader);
        self.schedule.wait(self.time_to_elect());
        self.cold_writes(Target::Leader);
        self.bring_back(absence, first, &[second]);
        self.schedule.wait(self.time_to_elect());
        self.cold_writes(Target::Leader);
        if self.system.supports(FaultKind::Partition) && !self.draw.one_in(4) {
            // With the last writes, the first one will win the election.
            self.schedule.act(Action::Partition { groups: vec![vec![Target::Leader, first]] });
            self.cold_writes(Target::Leader);
            self.schedule.act(Action::Heal {});
        }
        self.bring_back(absence, Target::All, &[]);
        self.strike(absence, Target::Leader, self.election_timeouts(2));
    }

    fn leave(&mut self, absence: Strike, node: Target) {
        self.schedule.act(match absence {
            Strike::Pause => Action::Pause(node),
            _ => absence.action(node, Span::ZERO),
        });
    }

    /// Ends the absence of some nodes. No other nodes are away but those that are `staying`.
    fn bring_back(&mut self, absence: Strike, returning: Target, staying: &[Target]) {
        match absence {
            Strike::Isolation => {
                self.schedule.act(Action::Heal {});
                staying.iter().for_each(|node| self.leave(absence, *node));
            }
            Strike::Pause => self.schedule.act(Action::Resume(returning)),
            Strike::PowerLoss | Strike::Kill | Strike::Stop => {
                self.schedule.act(Action::Restart(vec![returning]))
            }
        }
    }

    /// Writes whose loss nothing hides, within so short a time that no node is missed.
    fn cold_writes(&mut self, node: Target) {
        (0..2).flat_map(|_| 0..BURST_CLIENTS).for_each(|client| self.schedule.write_cold_as(client, node));
        self.schedule.wait(self.scenario.cluster.election_timeout_min / 4);
    }

    fn wait_for_elections(&mut self) {
        let span = self.any_span(self.time_to_elect(), self.time_to_elect() * 2);
        self.schedule.wait(span);
    }
}

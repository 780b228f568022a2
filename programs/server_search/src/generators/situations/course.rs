//! The course of one episode: the way into a situation, the moves, and the requests that would expose their damage.

use super::episode::Episode;
use super::moves::{self, Move};
use super::odds;
use crate::generators::parts::load::Load;
use crate::generators::parts::outages::ENDINGS;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::NodeSituation;
use seaworthy_engine::scenarios::scalar::Target;

impl Episode<'_, '_> {
    /// Writes one episode: enters the `situation`, makes the `first` move and sometimes a second one, and then looks
    /// for damage.
    pub(super) fn write(&mut self, situation: NodeSituation, first: Move, is_last: bool) {
        self.has_quorum_without_node = self.run.tolerates_node_loss() || 2 < self.run.replicas().len();
        self.work_left = Span::ZERO;
        // A second lost disk could destroy the last copy, so that pair has to wait for another turn.
        let loses_disk = matches!(first, Move::LostDisk);
        if loses_disk && self.has_lost_disk {
            return;
        }
        self.has_lost_disk |= loses_disk;
        let (mut wait, target) = self.enter(situation);
        wait.next_move = Some(first.name(self.run));
        self.wait_until(wait);
        self.make(first, target);
        if self.happens(odds::SECOND_MOVE) {
            self.make_second_move(target);
        }
        // Sometimes stop here: further faults expose what the node has lost, but they also free a node that is stuck.
        if is_last && self.happens(odds::ENDS_AFTER_MOVES) {
            self.end_outages();
            self.settle();
        } else {
            self.expose_damage();
        }
    }

    /// Makes a random move soon after the first one, usually at the same node.
    fn make_second_move(&mut self, first_target: Target) {
        let second = match self.run.any_allowed(&ENDINGS) {
            Some(ending) if self.happens(odds::SECOND_MOVE_RESTARTS) => Move::Out(ending),
            _ => self.run.draw.any_of(&moves::allowed(self.run)),
        };
        self.wait_a_moment();
        self.run.wait_between(Span::ZERO, self.work_left / 2);
        if matches!(second, Move::LostDisk) && self.has_lost_disk {
            return;
        }
        let target =
            self.run.draw.of(&[(first_target, odds::SAME_TARGET_WEIGHT), (self.node, 1), (self.other, 1)]);
        self.make(second, target);
    }

    /// Restarts the node or makes the quorum depend on it, so that clients notice anything that it has lost.
    fn expose_damage(&mut self) {
        let can_swap = self.run.tolerates_node_loss() || 2 < self.run.replicas().len();
        if can_swap && self.happens(odds::SWAPS_AT_ONCE) {
            return self.depend_on_node();
        }
        // End all outages but those of the third node, so that a bare quorum stays bare.
        let third_outages = Vec::from_iter(self.outages.extract_if(.., |(_, node)| *node == self.third));
        self.end_outages();
        self.outages = third_outages;
        let was_bare = !self.outages.is_empty();
        self.settle();
        if !was_bare && self.make_quorum_bare_sometimes() {
            self.update_and_wait(self.node, 2);
        }
        if let Some(ending) = self.run.any_allowed(&ENDINGS)
            && self.happens(odds::RESTARTS_AGAIN)
        {
            self.run.instant_outage(ending, &[self.node]);
        }
        if self.outages.is_empty() { self.settle() } else { self.depend_on_node() }
    }

    /// Takes a different node out, so that the cluster's answers depend on whatever the episode's node has lost or
    /// missed.
    fn depend_on_node(&mut self) {
        self.end_outages();
        self.begin_absence(self.other);
        self.run.load(Load::reads(2).at(&[self.node, self.third]));
        let length = self.run.time_to_return();
        self.run.load(Load::reads(3).at(&[self.node, self.third]).over(length));
        self.run.load(Load::reads(2).at(&[self.node]));
        self.update(self.node, 1);
        self.run.wait(self.update_time * 4);
        self.end_faults_if_silent(self.node);
        self.end_outages();
    }
}

//! How an episode brings a node into each situation.

use super::episode::Episode;
use super::odds;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::NodeSituation::{self, *};
use crate::scenarios::model::Wait;
use crate::scenarios::scalar::{Target, name_of_target};
use crate::search::generators::servers::parts::ServerRun;
use crate::search::generators::servers::parts::load::Load;
use crate::search::generators::servers::parts::load::Request::Write;
use crate::search::generators::servers::parts::outages::*;

/// The updates that a node misses before it counts as far behind.
const MISSED_UPDATES: u64 = 12;

/// The fewest bytes that count as a transfer. Even a dozen small updates take more.
const TRANSFER_MIN: u64 = 300;

/// The situations in the order of their turns. One that is listed twice gets twice as many.
pub(super) fn allowed(run: &ServerRun<'_>) -> Vec<NodeSituation> {
    let can_cut = run.allows(&ISOLATION);
    let can_miss = run.has_peers() && !run.allowed(&ABSENCES).is_empty();
    let all = [
        (Leader, !run.is_leaderless()),
        (ReceivingTransfer, can_miss),
        (CutOffLeader, can_cut && !run.is_leaderless()),
        (Starting, !run.allowed(&ENDINGS).is_empty()),
        (SendingTransfer, can_miss),
        (Acknowledging, true),
        (Behind, can_cut),
        (RunningCommand, run.system.supports(FaultKind::Operate)),
        (ReceivingTransfer, can_miss),
        (Follower, run.has_peers() && !run.is_leaderless()),
        (CutOff, can_cut),
    ];
    all.into_iter().filter(|(_, is_allowed)| *is_allowed).map(|(situation, _)| situation).collect()
}

pub(super) fn needs_large_state(situation: NodeSituation) -> bool {
    matches!(situation, ReceivingTransfer | SendingTransfer)
}

impl Episode<'_, '_> {
    /// Returns the wait that confirms the situation, and the node that is then in it.
    pub(super) fn enter(&mut self, situation: NodeSituation) -> (Wait, Target) {
        let targets_leader = match situation {
            Leader | CutOffLeader => true,
            Follower => false,
            _ => self.run.draw.happens(odds::TARGETS_LEADER),
        };
        self.choose_nodes(targets_leader);
        self.update_anywhere(3);
        self.wait_until(Wait { at_least: Some(3), ..Wait::new(Acknowledging, self.run.time_to_elect()) });
        let mut wait = Wait { among: vec![self.node], ..Wait::new(situation, self.run.time_to_elect()) };
        match situation {
            Leader if self.has_quorum_without_node && self.run.draw.happens(odds::NEW_LEADER) => {
                self.replace_leader()
            }
            Leader | Follower => self.start_updates(),
            Acknowledging => {
                self.start_updates();
                self.update(self.node, 1);
            }
            CutOffLeader | CutOff => self.cut_off(),
            Behind => wait.at_least = Some(self.fall_behind_and_stay()),
            ReceivingTransfer | SendingTransfer => return self.start_transfer(situation),
            Starting => self.restart(),
            RunningCommand => self.start_command(),
        }
        (wait, self.node)
    }

    fn choose_nodes(&mut self, targets_leader: bool) {
        let (leader, follower) =
            if targets_leader { (self.node, self.other) } else { (self.other, self.node) };
        let names =
            [(Leader, leader, &[][..]), (Follower, follower, &[]), (Follower, self.third, &[follower])];
        for (situation, name, except) in names {
            let mut wait = self.naming(situation, name, except);
            // A smaller cluster has no such node, but the later actions still need the name.
            if self.run.replicas().len() <= usize::from(situation == Follower) + except.len() {
                wait.within = Span::micros(1);
            }
            self.wait_until(wait);
        }
    }

    /// Sometimes takes the third node out.
    fn make_quorum_bare(&mut self) {
        if self.run.tolerates_node_loss() && self.run.draw.happens(odds::BARE_QUORUM) {
            self.begin_absence(self.third, false);
            self.has_quorum_without_node = false;
        }
    }

    /// The move comes while updates are in progress, or just after them.
    fn start_updates(&mut self) {
        self.make_quorum_bare();
        let count = self.run.draw.between(1, 3);
        self.update_anywhere(count);
        self.wait_a_moment();
    }

    /// The node becomes the one that has just taken over. The former leader has updates that it may not have finished.
    fn replace_leader(&mut self) {
        let wait = self.naming(Leader, self.third, &[]);
        self.wait_until(wait);
        self.update(self.third, 2);
        self.wait_a_moment();
        self.begin_absence(self.third, true);
        self.has_quorum_without_node = false;
        self.run.load(Load::reads(2).at(&[self.other]).over(self.run.updates(4)));
        for (situation, name) in [(Leader, self.node), (Follower, self.other)] {
            let wait = self.naming(situation, name, &[self.third]);
            self.wait_until(wait);
        }
        self.update_anywhere(1);
        self.wait_a_moment();
    }

    fn cut_off(&mut self) {
        self.begin_absence(self.node, false);
        let count = self.run.draw.any_of(&[2, 2, 8]);
        self.run.wait(Span::micros(1));
        self.run.load(Load::of(&[Write], count).at(&[self.node]).by_clients(count as u32));
        if self.has_quorum_without_node && self.run.draw.happens(odds::MAJORITY_MOVES_ON) {
            self.go_on_without(self.node, 2);
        }
        self.wait_a_moment();
    }

    /// Returns the number of updates that the node misses.
    fn fall_behind(&mut self, may_end_process: bool) -> u64 {
        self.begin_absence(self.node, may_end_process);
        let count = self.run.draw.of(&[(MISSED_UPDATES, 3), (4 * MISSED_UPDATES, 1)]);
        let count = self.run.affordable(count).max(MISSED_UPDATES / 2);
        self.go_on_without(self.node, count);
        // After a compaction, the node needs more than the end of a log.
        for position in 0..self.run.system.declaration.operator_commands().len() {
            if self.run.draw.happens(odds::COMMAND_WHILE_AWAY) {
                self.run.give_command(position, &[self.other, self.third]);
                self.run.wait(self.run.updates(8) + self.pace * 4);
            }
        }
        count
    }

    /// Returns the fewest missed updates with which the node counts as behind. Some updates may have failed.
    fn fall_behind_and_stay(&mut self) -> u64 {
        let count = self.fall_behind(false);
        if self.run.draw.happens(odds::HAS_JUST_RETURNED) {
            self.end_outages();
            let gap = self.moment().min(self.run.scenario.cluster.heartbeat_interval / 2);
            self.run.wait(gap);
        }
        count / 2
    }

    fn start_transfer(&mut self, situation: NodeSituation) -> (Wait, Target) {
        let bytes = (self.run.scenario.operations.value_size * 3).max(TRANSFER_MIN * 2);
        let length = self.run.election_timeouts(1);
        let command = self.run.any_command().filter(|_| self.run.draw.happens(odds::TRANSFER_BY_COMMAND));
        let can_lose_disk = self.run.can_lose_disk() && !self.has_lost_disk;
        let mut narrowed = self.node;
        if command.is_some() || can_lose_disk && self.run.draw.happens(odds::TRANSFER_BY_LOST_DISK) {
            self.go_on_without(self.third, MISSED_UPDATES);
            if let Some(position) = command {
                self.run.give_command(position, &[self.node]);
                narrowed = Target::All;
            } else {
                self.make_quorum_bare_for_a_while();
                self.lose_disk(self.node);
            }
        } else {
            self.fall_behind(true);
            self.end_outages();
        }
        self.run.begin_for(&NARROW_LINKS, &[narrowed], length + self.run.survey.calibration.restart);
        self.work_left = length;
        let target = if situation == ReceivingTransfer { self.node } else { self.other };
        let at_least = TRANSFER_MIN << self.run.draw.below((bytes / TRANSFER_MIN).ilog2().into());
        let within = if command.is_some() { length } else { self.run.time_to_return() * 2 };
        let mut wait =
            Wait { at_least: Some(at_least), name: name_of_target(target), ..Wait::new(situation, within) };
        match (command, situation) {
            (Some(_), _) => wait.among = self.run.replicas(),
            (None, ReceivingTransfer) => wait.among = vec![self.node],
            (None, _) => wait.except = vec![self.node],
        }
        (wait, target)
    }

    /// Leaves the latest updates on as few nodes as possible.
    fn make_quorum_bare_for_a_while(&mut self) {
        self.begin_absence(self.third, false);
        self.go_on_without(self.third, 3);
        self.end_outages();
    }

    fn restart(&mut self) {
        let ending = self.run.any_allowed(&ENDINGS).expect("the system has this situation");
        self.start_updates();
        let period = self.run.begin(ending, &[self.node]);
        if self.has_quorum_without_node && self.run.draw.happens(odds::OUTLASTS_FAILOVER) {
            self.go_on_without(self.node, 3);
        }
        self.run.end(period);
        self.work_left = self.run.survey.calibration.restart;
        let most = self.run.survey.calibration.restart + self.run.scenario.cluster.heartbeat_interval / 2;
        let gap = self.run.span_of_any_magnitude(most / 256, most);
        self.run.wait(gap);
    }

    fn start_command(&mut self) {
        self.start_updates();
        self.run.give_any_command(&[self.node]);
        self.wait_until(Wait {
            among: vec![self.node],
            ..Wait::new(RunningCommand, self.run.time_to_return())
        });
        let count = self.run.draw.below(3);
        self.update_anywhere(count);
        self.wait_a_moment();
    }
}

//! How an episode brings a node into each situation.

use super::episode::Episode;
use super::odds;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Load;
use crate::generators::parts::load::Request::Write;
use crate::generators::parts::outages::*;
use crate::generators::parts::survey_results::Trigger;
use crate::generators::survey::transfers::TRANSFER_MIN;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::NodeSituation::{self, *};
use seaworthy_engine::scenarios::model::Wait;
use seaworthy_engine::scenarios::scalar::Target;

/// The updates that a node misses before it counts as far behind.
const MISSED_UPDATES: u64 = 12;

/// The situations in the order of their turns. One that is listed twice gets twice as many.
pub(super) fn allowed(builder: &ScenarioBuilder<'_>) -> Vec<NodeSituation> {
    let can_cut = builder.allows(&ISOLATION);
    let can_miss = builder.has_peers() && !builder.allowed(&ABSENCES).is_empty();
    let all = [
        (Leader, !builder.is_leaderless()),
        (ReceivingTransfer, can_miss),
        (CutOffLeader, can_cut && !builder.is_leaderless()),
        (Starting, !builder.allowed(&ENDINGS).is_empty()),
        (SendingTransfer, can_miss),
        (Acknowledging, true),
        (Behind, can_cut),
        (RunningCommand, builder.system.supports(FaultKind::Operate)),
        (ReceivingTransfer, can_miss),
        (Follower, builder.has_peers() && !builder.is_leaderless()),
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
            _ => self.happens(odds::TARGETS_LEADER),
        };
        self.choose_nodes(targets_leader);
        self.update_and_wait(self.other, 3);
        let mut wait = Wait { among: vec![self.node], ..Wait::new(situation, self.run.time_to_elect()) };
        match situation {
            Leader if self.has_quorum_without_node && self.happens(odds::NEW_LEADER) => self.replace_leader(),
            Leader | Follower => self.start_updates(),
            Acknowledging | Answering => {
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

    /// Binds the names `$node`, `$other` and `$third` to the current leader and followers.
    fn choose_nodes(&mut self, targets_leader: bool) {
        let (leader, follower) =
            if targets_leader { (self.node, self.other) } else { (self.other, self.node) };
        let names =
            [(Leader, leader, &[][..]), (Follower, follower, &[]), (Follower, self.third, &[follower])];
        for (situation, name, except) in names {
            let mut wait = self.wait_that_names(situation, name, except);
            // A smaller cluster has no such node, but the later actions still need the name.
            let nodes_needed = 1 + usize::from(situation == Follower) + except.len();
            if self.run.replicas().len() < nodes_needed {
                wait.within = Span::micros(1);
            }
            self.wait_until(wait);
        }
    }

    /// Starts a few updates, so that the move comes while they are in progress or just after them.
    fn start_updates(&mut self) {
        self.make_quorum_bare_sometimes();
        let count = self.run.draw.between(1, 3);
        self.update_anywhere(count);
        self.wait_a_moment();
    }

    /// Takes the leader out while it has unfinished updates, and makes its successor the episode's node.
    fn replace_leader(&mut self) {
        let wait = self.wait_that_names(Leader, self.third, &[]);
        self.wait_until(wait);
        self.update(self.third, 2);
        self.wait_a_moment();
        self.begin_absence(self.third);
        self.has_quorum_without_node = false;
        self.run.load(Load::reads(2).at(&[self.other]).over(self.run.time_for_updates(4)));
        for (situation, name) in [(Leader, self.node), (Follower, self.other)] {
            let wait = self.wait_that_names(situation, name, &[self.third]);
            self.wait_until(wait);
        }
        self.update_anywhere(1);
        self.wait_a_moment();
    }

    fn cut_off(&mut self) {
        self.begin_isolation(self.node);
        let count = self.run.draw.any_of(&[2, 8]);
        self.run.wait(Span::micros(1));
        self.run.load(Load::of(&[Write], count).at(&[self.node]).by_clients(count as u32));
        if self.has_quorum_without_node && self.happens(odds::MAJORITY_MOVES_ON) {
            self.go_on_without(self.node, 2);
        }
        self.wait_a_moment();
    }

    /// Lets the others make updates while the node is out. Returns how many updates it misses.
    fn fall_behind(&mut self) -> u64 {
        let count = self.run.draw.of(&odds::MISSED_UPDATES_FACTORS) * MISSED_UPDATES;
        let count = self.run.fewer_if_costly(count).max(MISSED_UPDATES / 2);
        self.go_on_without(self.node, count);
        // A command may compact the log, so that the node will need more than the log's end.
        for position in 0..self.run.system.declaration.operator_commands().len() {
            if self.happens(odds::COMMAND_WHILE_AWAY) {
                self.run.give_command(position, &[self.other, self.third]);
                self.run.wait(self.run.time_for_updates(8) + self.update_time * 4);
            }
        }
        count
    }

    /// Returns the fewest missed updates with which the node counts as behind. Some updates may have failed.
    fn fall_behind_and_stay(&mut self) -> u64 {
        self.begin_isolation(self.node);
        let count = self.fall_behind();
        if self.happens(odds::HAS_JUST_RETURNED) {
            self.end_outages();
            let gap = self.any_brief_time().min(self.run.scenario.cluster.heartbeat_interval / 2);
            self.run.wait(gap);
        }
        count / 2
    }

    /// Makes one node send another a lot of data, over narrow links. Returns the wait for that transfer, and the target
    /// of the move.
    fn start_transfer(&mut self, situation: NodeSituation) -> (Wait, Target) {
        let trigger = self.choose_trigger();
        let target = if situation == ReceivingTransfer { self.node } else { self.other };
        let at_least = Some(self.bytes_before_move());
        let mut wait =
            Wait { at_least, name: target.name(), ..Wait::new(situation, self.run.time_to_return() * 2) };
        match situation {
            ReceivingTransfer => wait.among = vec![self.node],
            _ => wait.except = vec![self.node],
        }
        let mut narrowed = self.node;
        match trigger {
            None => {
                self.begin_absence(self.node);
                self.fall_behind();
                self.end_outages();
            }
            Some(Trigger::LostDisk) => {
                self.update_and_wait(self.other, MISSED_UPDATES);
                // The latest updates are then on as few nodes as possible.
                self.begin_isolation(self.third);
                self.update_and_wait(self.other, 3);
                self.end_outages();
                self.lose_disk(self.node);
            }
            Some(Trigger::Command(position)) => {
                self.update_and_wait(self.other, MISSED_UPDATES);
                self.run.give_command(position, &[self.node]);
                // We can't know between which nodes the command moves data.
                narrowed = Target::All;
                wait = Wait { among: Vec::new(), except: Vec::new(), name: self.node.name(), ..wait };
                wait.within = self.run.election_timeouts(1);
            }
        }
        self.work_left = self.run.election_timeouts(1);
        self.run.begin_for(&NARROW_LINKS, &[narrowed], self.work_left + self.run.survey.calibration.restart);
        let target = wait.named().expect("the wait has a name");
        (wait, target)
    }

    /// Draws what starts a transfer. With `None`, an absence of the node does.
    fn choose_trigger(&mut self) -> Option<Trigger> {
        let may_lose_disk = self.run.can_lose_disk() && !self.has_lost_disk;
        let mut triggers = self.run.survey.triggers.clone();
        triggers.retain(|trigger| *trigger != Trigger::LostDisk || may_lose_disk);
        if triggers.is_empty() || self.happens(odds::TRANSFER_BY_ABSENCE) {
            return None;
        }
        Some(self.run.draw.any_of(&triggers))
    }

    /// Draws how much of a transfer passes before the move, from the first packet to a few long values.
    fn bytes_before_move(&mut self) -> u64 {
        let operations = &self.run.scenario.operations;
        let has_long_values = matches!(operations.workloads[..], [only] if only.row().has_long_values);
        let most = if has_long_values { 3 * operations.value_size } else { operations.value_size };
        if self.happens(odds::EARLY_IN_TRANSFER) {
            TRANSFER_MIN
        } else {
            TRANSFER_MIN + self.run.draw.between(0, most)
        }
    }

    fn restart(&mut self) {
        let ending = self.run.any_allowed(&ENDINGS).expect("the system has this situation");
        self.start_updates();
        let period = self.run.begin(ending, &[self.node]);
        if self.has_quorum_without_node && self.happens(odds::OUTLASTS_FAILOVER) {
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

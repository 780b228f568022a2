//! What happens to a cluster between the changes of its version: snapshots, large writes, and an operator's routine work.

use super::Rollout;
use crate::generators::language::draw::Odds::{self, OneIn};
use crate::generators::language::draw::Weighted;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

const TASKS: Weighted<Task> = &[
    (Task::Snapshot, 2),
    (Task::LargeWrite, 1),
    (Task::MembershipChange, 1),
    (Task::ReplacementOrChange, 1),
    (Task::Transfer, 1),
    (Task::Restart, 1),
    (Task::Replacement, 1),
    (Task::Nothing, 4),
];
const CARRY_OUT_RESTART: Odds = OneIn(2);

/// A large value has up to 2 to the power of this many bytes.
const LARGE_VALUE_LENGTH_BITS: u64 = 10;

#[derive(Clone, Copy)]
enum Task {
    Snapshot,
    LargeWrite,
    MembershipChange,
    /// A member is replaced after it has lost its disk. Where that is not possible, the membership changes instead.
    ReplacementOrChange,
    Transfer,
    Restart,
    Replacement,
    Nothing,
}

impl Rollout<'_, '_> {
    /// Lets the cluster work for some units of time, in each of which a task may happen.
    pub(super) fn work_for_units(&mut self, units: RangeInclusive<u64>) {
        for _ in 0..self.script.draw.in_range(units) {
            self.wait_tenths_of_unit(5..=8);
            self.any_task();
            self.wait_tenths_of_unit(2..=5);
        }
    }

    fn any_task(&mut self) {
        let node = Target::Node(self.script.any_node());
        let is_server = self.script.system.declaration.server.is_some();
        match self.script.draw.of(TASKS) {
            // A server has its own commands for such things.
            Task::Snapshot | Task::LargeWrite | Task::MembershipChange if is_server => {
                self.run_operator_command()
            }
            Task::Replacement | Task::ReplacementOrChange if self.can_replace_a_member() => {
                self.script.schedule.act(Action::Wipe(node))
            }
            Task::Snapshot => self.script.schedule.act(Action::TakeSnapshot(node)),
            Task::LargeWrite if self.quiet_since.is_none() => {
                let length = self.script.draw.any_magnitude(LARGE_VALUE_LENGTH_BITS);
                self.script.schedule.write_bytes(node, length);
            }
            Task::MembershipChange | Task::ReplacementOrChange
                if self.script.system.has(Feature::MembershipChanges) =>
            {
                self.script.keep_asking_to_change_a_vote()
            }
            Task::Transfer => self.script.schedule.act(Action::TransferLeadership(node)),
            Task::Restart if self.absent.is_none() && self.script.draw.happens(CARRY_OUT_RESTART) => {
                self.restart(node)
            }
            _ => {}
        }
    }

    /// No member is replaced while a founding member has yet to start, because that node must find the original members.
    fn can_replace_a_member(&self) -> bool {
        let system = &self.script.system.declaration;
        system.changes_members() && !system.survives_lost_disk() && self.script.scenario.late_nodes.is_empty()
    }

    /// Runs one of the system's operator commands, if it has any.
    pub(super) fn run_operator_command(&mut self) {
        let commands = self.script.system.declaration.operator_commands();
        if !commands.is_empty() {
            let command = commands[self.script.draw.below(commands.len() as u64) as usize].clone();
            let node = self.script.draw.any_of(&[Target::Any, Target::Leader]);
            self.script.schedule.act(Action::Operate { command, node });
        }
    }
}

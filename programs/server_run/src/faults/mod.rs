//! Applies a scenario's actions to servers. This module handles their effects on processes, sockets and files, and
//! leaves the rest to the engine's world.

mod hosts;
mod processes;
mod disks;
mod interrupted_starts;
pub(crate) mod interrupted_exchanges;
mod nodes_down;
mod shared_start;
mod repair;

use crate::ServerRun;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::world::StepResult;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::Action;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Applies one action, whose targets must already be node numbers.
    pub(crate) fn apply_resolved_action(&mut self, owner: Owner, action: &Action) -> StepResult {
        match action {
            Action::Restart(targets) => {
                let nodes = self.world.resolve_targets(owner, targets);
                self.add_names_before_starts(|_, id| nodes.contains(&id));
                self.world.apply_common_action(owner, action)?;
            }
            Action::Pause(target) => {
                for id in self.world.resolve_target(owner, *target) {
                    if self.world.is_up(id) && !self.world.hosts[position(id)].paused {
                        self.world.nodes.machines[position(id)].process.fault_times.on_pause(self.world.now);
                    }
                }
                self.world.apply_common_action(owner, action)?;
            }
            Action::Resume(target) => {
                self.world.resolve_target(owner, *target).into_iter().for_each(|id| self.resume(id))
            }
            Action::Heal {} => {
                let links = self.heal_clients(owner);
                self.world.heal_links(owner, links);
            }
            Action::Unclog {} => {
                self.world.apply_common_action(owner, action)?;
                self.release_clogged_packets();
            }
            Action::ChangeMembership { add, remove, .. } => {
                let [add, remove] = [add, remove].map(|targets| self.world.resolve_targets(owner, targets));
                self.change_members(&add, &remove)?;
            }
            Action::Upgrade(_) | Action::Downgrade(_) => {
                self.world.change_version(owner, action, |world, id, version| {
                    ServerRun { world }.stop_for_version(id, version)
                })?;
            }
            Action::Wipe(target)
            | Action::CorruptDisk(target)
            | Action::FillDisk(target)
            | Action::FreeDisk(target)
            | Action::SlowDisk { node: target, .. }
            | Action::FileFault { node: target, .. }
            | Action::TearWrite { node: target, .. }
            | Action::HangSync { node: target, .. } => {
                for id in self.world.resolve_target(owner, *target) {
                    self.apply_to_disk(id, action)?;
                }
            }
            Action::InterruptExchange { .. } => self.await_exchange(action),
            Action::Test { command, node } => self.request_test(command, *node),
            _ => match hosts::targets_of(action) {
                Some(targets) => self.apply_to_hosts(owner, action, targets)?,
                None => self.world.apply_common_action(owner, action)?,
            },
        }
        Ok(())
    }
}

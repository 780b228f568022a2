//! Volumes that several nodes mount. Each is stored once, and the other nodes get each change before their next step.

use super::calls::mistake;
use crate::ServerRun;
use crate::machine::files::{Losses, ServerFiles, SharedVolume};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_wire::host::machine::{MachineChange, VolumeStart};
use seaworthy_wire::host::shared_volumes::{VolumeUse, first_file_of, volume_of};
use seaworthy_wire::host::{Call, HostEvent, StoredFile};
use std::collections::BTreeMap;

impl<R: Replica> ServerRun<'_, '_, R> {
    fn volumes(&self) -> &[SharedVolume] {
        &self.world.nodes.volumes
    }

    /// The positions of the volumes that a node has mounted.
    fn volumes_of(&self, node: usize) -> Vec<usize> {
        (0..self.volumes().len()).filter(|volume| self.volumes()[*volume].nodes.contains(&node)).collect()
    }

    /// The position of the shared volume in which a node has this file.
    pub(crate) fn volume_with(&self, node: usize, file: u64) -> Option<usize> {
        volume_of(file)
            .filter(|volume| self.volumes().get(*volume).is_some_and(|it| it.nodes.contains(&node)))
    }

    /// The files of the shared volume that holds this file, or else those of the node's own disk. Their paths are as
    /// this node sees them.
    pub(crate) fn files_with(&mut self, node: usize, file: u64) -> &mut ServerFiles {
        let Some(volume) = self.volume_with(node, file) else { return self.files(node) };
        let mounted = self.files(node).mounted.clone();
        let files = &mut self.servers().volumes[volume].files;
        files.mounted = mounted;
        files
    }

    /// The other nodes that have mounted a volume, and can still run a program. A finished job can only do so for a test command.
    fn other_users(&self, volume: usize, node: usize) -> Vec<usize> {
        let has_tests = |id: NodeId| self.world.nodes.tests.are_at(id.into());
        let is_user = |other: &usize| {
            let host = &self.world.hosts[*other];
            let can_run_program = host.has_power && (!host.has_finished || has_tests(host.id));
            *other != node && can_run_program
        };
        self.volumes()[volume].nodes.iter().copied().filter(is_user).collect()
    }

    /// Mounts the shared volumes of a starting node, and returns what it finds in them. Call this after its disk is
    /// listed.
    pub(crate) fn mount_volumes(&mut self, id: NodeId, shares: bool) -> BTreeMap<String, VolumeStart> {
        let node = position(id);
        let mut starts = BTreeMap::new();
        let servers = &mut self.world.nodes;
        let disk = &mut servers.machines[node].files;
        for name in &self.world.declaration.roles.deployment_of(id).shared_volumes {
            let volumes = &mut servers.volumes;
            // The first node that mounts a volume creates it.
            let place = volumes.iter().position(|volume| volume.name == name).unwrap_or(volumes.len());
            if place == volumes.len() {
                let files = disk.blank_volume(first_file_of(volumes.len()));
                volumes.push(SharedVolume {
                    name,
                    files,
                    nodes: Vec::new(),
                    locks: Vec::new(),
                    is_watched: false,
                });
            }
            let SharedVolume { files, nodes, locks, is_watched, .. } = &mut volumes[place];
            if !nodes.contains(&node) {
                nodes.push(node);
            }
            let start = VolumeStart {
                files: files.list_volume(shares, disk),
                next_file: files.next_file(),
                origins: files.machine.origins.clone(),
                locks: locks.clone(),
                is_watched: *is_watched,
            };
            starts.insert(name.clone(), start);
        }
        // The next start may find other files, so a supervisor must not skip it.
        self.world.nodes.machines[node].process.has_had_effect |= !starts.is_empty();
        starts
    }

    /// Passes a call of a node on to the others, if its file is in a shared volume.
    pub(crate) fn share_call(&mut self, node: usize, file: u64, call: impl Fn() -> Call) {
        let Some(volume) = self.volume_with(node, file) else { return };
        for other in self.other_users(volume, node) {
            let event = HostEvent::Volume { node: self.world.hosts[node].id.get(), call: Box::new(call()) };
            self.tell(self.world.hosts[other].id.into(), event);
        }
    }

    /// Passes [`MachineChange::Ahead`] on to the nodes that have yet to get changes of this one.
    pub(crate) fn share_time(&mut self, node: usize, microseconds: u64) {
        let node = self.world.hosts[node].id.get();
        for inbox in self.world.nodes.machines.iter_mut().map(|machine| &mut machine.process.inbox) {
            let is_from_node =
                |event: &HostEvent| matches!(event, HostEvent::Volume { node: from, .. } if *from == node);
            if inbox.iter().rev().any(is_from_node) {
                let call = Box::new(Call::Machine { change: MachineChange::Ahead(microseconds) });
                inbox.push(HostEvent::Volume { node, call });
            }
        }
    }

    /// The changes of other nodes that a node has not got yet.
    pub(crate) fn take_changes_of_volumes(&mut self, node: usize) -> Vec<HostEvent> {
        self.world.nodes.machines[node]
            .process
            .inbox
            .extract_if(.., |event| matches!(event, HostEvent::Volume { .. }))
            .collect()
    }

    /// Notes that a node locks or watches a shared volume, or uses a socket or a pipe in it.
    pub(crate) fn on_use_of_volume(&mut self, node: usize, file: u64, news: VolumeUse) -> Result<(), Stop> {
        let id = self.world.hosts[node].id;
        let volume = self.volume_with(node, file);
        let volume =
            volume.ok_or_else(|| mistake(id.into(), format!("file {file} is in no shared volume")))?;
        let SharedVolume { locks, is_watched, .. } = &mut self.servers().volumes[volume];
        match news {
            VolumeUse::Locks(own) => {
                locks.retain(|lock| lock.node != id.get());
                locks.extend(own);
            }
            VolumeUse::Watch => *is_watched = true,
            VolumeUse::Notice(_) => {}
            VolumeUse::Endpoint => {
                self.world.nodes.machines[node].process.shared_endpoints.insert(file);
                let uses_it = |other: &usize| {
                    self.world.nodes.machines[*other].process.shared_endpoints.contains(&file)
                };
                if let Some(other) = self.other_users(volume, node).into_iter().find(uses_it) {
                    let path = self.files_with(node, file).path(file);
                    let other = self.world.hosts[other].id;
                    let name = self.volumes()[volume].name;
                    let other = self.world_view().name_of(other.into());
                    let what = format!(
                        "a Unix socket or a named pipe between two nodes: {other} also uses {path:?}, in the volume {name:?}. \
                         Let them talk over TCP, or run both programs on one node"
                    );
                    return Err(self.unsupported(id.into(), &what));
                }
            }
        }
        Ok(())
    }

    /// Releases the file locks of a node whose programs have ended.
    pub(crate) fn release_locks_of(&mut self, node: usize) {
        let id = self.world.hosts[node].id.get();
        for volume in self.volumes_of(node) {
            let locks = &mut self.servers().volumes[volume].locks;
            if locks.iter().any(|lock| lock.node == id) {
                locks.retain(|lock| lock.node != id);
                let file = first_file_of(volume);
                let change = MachineChange::Shared { file, news: VolumeUse::Locks(Vec::new()) };
                self.share_call(node, file, || Call::Machine { change: change.clone() });
            }
        }
    }

    /// Makes all shared volumes of a node durable.
    pub(crate) fn sync_volumes_of(&mut self, node: usize) {
        for volume in self.volumes_of(node) {
            self.servers().volumes[volume].files.sync_everything();
        }
    }

    /// Applies a node's power loss to its volumes. A volume keeps its cache while any of its nodes has power, because
    /// their programs have seen the cached data.
    pub(crate) fn cut_power_of_volumes(&mut self, node: usize, losses: &mut Losses) {
        let id = self.world.hosts[node].id;
        let now = self.world.now;
        if self.keeps_unsynced_writes(id) {
            self.sync_volumes_of(node);
        }
        for volume in self.volumes_of(node) {
            if !self.other_users(volume, node).is_empty() {
                continue;
            }
            // This gives the volume, and so its losses, the paths that this node sees.
            self.files_with(node, first_file_of(volume));
            let files = &mut self.world.nodes.volumes[volume].files;
            let lost = files.lose_power(now, &mut |bound| self.world.random.below(Stream::Disk(id), bound));
            losses.kinds.writes |= lost.kinds.writes;
            losses.kinds.torn |= lost.kinds.torn;
            losses.kinds.names |= lost.kinds.names;
            losses.changes.extend(lost.changes);
            losses.undone.extend(lost.undone);
        }
    }

    /// The name of a shared volume that takes more than `bytes` of memory.
    pub(crate) fn volume_larger_than(&self, bytes: u64) -> Option<&'static str> {
        self.volumes().iter().find(|volume| bytes < volume.files.held_bytes()).map(|volume| volume.name)
    }

    /// The files of a node's disk, with its shared volumes.
    pub(crate) fn all_files_of(&self, node: usize) -> Vec<StoredFile> {
        let volumes = self.volumes_of(node).into_iter().map(|volume| &self.volumes()[volume].files);
        self.world.nodes.machines[node].files.list_with_volumes(volumes)
    }
}

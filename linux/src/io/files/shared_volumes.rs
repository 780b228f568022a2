//! Tells the simulator what programs see of the volumes that other nodes mount too. It knows what those have changed.

use super::inode::Inode;
use crate::kernel::Kernel;
use seaworthy_protocol::commands::Commands;
use seaworthy_protocol::commands::containers::volume_directory;
use seaworthy_protocol::host::Call;
use seaworthy_protocol::host::machine::{Look, MachineChange};
use std::collections::BTreeSet;

#[derive(Default)]
pub(in crate::io) struct SharedVolumes {
    /// The ids of their top directories.
    tops: Vec<u64>,
    /// The looks of this step.
    pub(in crate::io) reported: BTreeSet<(u64, Look)>,
}

/// Comes after the volumes are mounted.
pub(in crate::io) fn find_shared_volumes(kernel: &mut Kernel, commands: &Commands) {
    let names =
        commands.role_of_host(kernel.machine.host).into_iter().flat_map(|role| commands.shared_volumes(role));
    let disk = kernel.io.fixed().data.directory().ok();
    let top = |name| Some(disk?.entries.borrow().get(volume_directory(name).as_bytes())?.id());
    kernel.io.shared_volumes.tops = names.filter_map(top).collect();
}

pub(in crate::io) fn note_look(kernel: &mut Kernel, inode: &Inode, look: impl FnOnce() -> Look) {
    let SharedVolumes { tops, reported } = &mut kernel.io.shared_volumes;
    let Some(file) = inode.stored.get().filter(|_| !tops.is_empty() && tops.contains(&inode.mount().0))
    else {
        return;
    };
    let look = look();
    if reported.insert((file, look.clone())) {
        inode.volume.report(kernel, Call::Machine { change: MachineChange::Looked { file, look } });
    }
}

//! File descriptors and everything behind them: files, pipes, sockets, timers and epoll.
//!
//! A *descriptor* is a number in a process's table. It refers to a *description*, which holds the flags and the offset,
//! and is shared by `dup` and `fork`. A description refers to an *inode*, and also to an *endpoint* unless it belongs
//! to a regular file or a directory.
//!
//! Nothing here touches a real socket or writes to a real file. The only real descriptors are memfds, and input files
//! that are open for reading.

mod errors;
mod buffers;
mod wait_queue;
mod pipe;
mod files;
mod description;
mod descriptors;
mod blocking;
mod withheld;
mod regular;
pub(crate) mod endpoints;
pub(crate) mod sockets;
pub(crate) mod calls;
mod pseudo_files;
mod container;
mod processes;
mod folder_listing;
pub(crate) mod leftovers;

pub(crate) use container::account_of;
pub(crate) use description::unlock_unmapped;
pub(crate) use descriptors::{exec, exit, fork};
pub(crate) use files::linker_names::LinkerPath;
pub(crate) use files::sdk_files::SDK_FOLDER;
pub(crate) use folder_listing::{EntryKind, list_folder};
pub(crate) use processes::{DriverPipe, Stdio, file_to_map, is_program, open_program, spawn};
pub(crate) use pseudo_files::STOP_FAULTS_PATH;
pub(crate) use sockets::driver_stream::DriverStream;

use crate::kernel::Kernel;
use crate::machine::OPERATOR;
use crate::outcome::{Result, Stop};
use crate::process::Pid;
use crate::process::scheduler::Channel;
use crate::simulator::output::Ending;
use crate::simulator::protocol::Start;
use descriptors::Table;
use files::disk;
use files::failed_reads::FailingRead;
use files::in_memory::FilesInMemory;
use files::inode::Inode;
use files::layers::Layers;
use files::linker_names::LinkerNames;
use files::locks::Locks;
use files::mappings::{Mappings, report_mapped_writes};
use files::real_files::RealFiles;
use files::real_tmp::Wanted;
use files::remote_changes;
use files::shared_volumes::{self, SharedVolumes};
use files::syncs::{self, Syncs};
use files::volume::Volume;
use files::watches::Watches;
use pseudo_files::{DATA, NAMELESS_DEVICE, SEGMENTS_DEVICE};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use seaworthy_wire::commands::Commands;
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::host::machine::MachineChange;
use seaworthy_wire::inputs::Lookup;
use sockets::socket::Network;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

#[derive(Default)]
pub(crate) struct Io {
    /// `None` until [`start`].
    fixed: Option<Fixed>,
    tables: BTreeMap<Pid, Table>,
    last_description: u64,
    /// The most bytes of data in the files of one volume.
    max_data: u64,
    /// The simulator's file that holds the disk's initial contents.
    extent_store: Option<Rc<std::os::fd::OwnedFd>>,
    real_files: RealFiles,
    layers: Layers,
    pub(crate) linker_names: LinkerNames,
    /// The top of each mount from the system file.
    mounts: Vec<Rc<Inode>>,
    /// Whether the current call has used a path that may lead to another file next time.
    pub(crate) has_used_changeable_path: bool,
    /// Whether the current call has used a path or a descriptor on the disk.
    pub(crate) has_used_disk: bool,
    pub(crate) shared_volumes: SharedVolumes,
    wanted_in_tmp: Wanted,
    mappings: Mappings,
    pub(crate) files_in_memory: FilesInMemory,
    syncs: Syncs,
    failing_read: Option<FailingRead>,
    /// The files of disks that programs have read, by the simulator's numbers.
    read_files: BTreeSet<u64>,
    locks: Locks,
    watches: Watches,
    network: Network,
    withheld: withheld::Withheld,
}

/// The state that stays the same while a host runs.
struct Fixed {
    root: Rc<Inode>,
    /// The top directory of the disk. It is `/data`, unless the root is writable.
    data: Rc<Inode>,
    /// The simulator's number for the first new file.
    first_file: u64,
    /// The volume of pipes, sockets and memfds.
    nameless: Rc<Volume>,
    /// A directory without a path, which contains a file for each System V segment.
    segments: Rc<Inode>,
    /// The channel that is woken whenever a file lock is released.
    unlocked: Channel,
}

impl Io {
    /// Frees all files, and returns the empty state for the next start. Description ids keep counting, because a
    /// snapshot's mappings still refer to old ones.
    pub(crate) fn end(self) -> Self {
        let fixed_tops = self.fixed.iter().flat_map(|fixed| [&fixed.root, &fixed.data, &fixed.segments]);
        for top in fixed_tops.chain(&self.mounts).chain(self.shared_volumes.tops()) {
            Rc::clone(top).dismantle();
        }
        Self { last_description: self.last_description, extent_store: self.extent_store, ..Self::default() }
    }

    fn fixed(&self) -> &Fixed {
        self.fixed.as_ref().expect("the host has started")
    }

    /// The disk of the node, and its shared volumes.
    fn disks(&self) -> impl Iterator<Item = &Rc<Volume>> {
        self.fixed.iter().map(|fixed| &fixed.data.volume).chain(self.shared_volumes.volumes())
    }

    fn root(&self) -> Rc<Inode> {
        Rc::clone(&self.fixed().root)
    }
}

/// Loads the disk, and builds the directory tree.
pub(crate) fn start(kernel: &mut Kernel, start: &Start, commands: &Commands) -> Result<()> {
    // Raise the real limit, because each file with data takes a real descriptor.
    let limit = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: limit, maximum: limit })?;
    kernel.io.max_data = start.host.max_data;
    kernel.io.failing_read =
        start.host.machine.as_ref().and_then(|machine| machine.failing_read).map(FailingRead::Nth);
    kernel.io.network = Network::new(&start.host, kernel.clock.now());
    let container = commands.container_of(&start.role);
    let has_writable_root = container.is_writable();
    if has_writable_root {
        container::find_layers(kernel, container, &start.host)?;
    }
    let is_node = kernel.machine.host < OPERATOR;
    let data =
        if is_node { disk::load(kernel, &start.host)? } else { Inode::top_of(&Volume::scratch(DATA.device)) };
    let role = commands.roles.iter().find(|role| role.name == start.role);
    let has_install = commands.install.is_some() || role.is_some_and(|role| role.install.is_some());
    // Hold back the changes that set up a writable root, because the disk must stay blank until the end of `install`.
    let holds_calls = has_writable_root && has_install && start.host.is_blank;
    data.volume.held_calls.replace(holds_calls.then(Vec::new));
    let top = if has_writable_root { container::root(kernel, &data)? } else { Rc::clone(&data) };
    kernel.io.fixed = Some(Fixed {
        root: pseudo_files::build(kernel, &top, kernel.boot.seed),
        data,
        first_file: start.host.next_file,
        nameless: kernel.io.files_in_memory.new_volume(NAMELESS_DEVICE),
        segments: Inode::top_of(&kernel.io.files_in_memory.new_volume(SEGMENTS_DEVICE)),
        unlocked: kernel.scheduler.new_channel(),
    });
    leftovers::load(kernel, &start.host)?;
    if has_writable_root {
        container::set_up(kernel, container, &start.host)?;
    }
    Ok(())
}

/// Handles a disk or network event from the simulator.
pub(crate) fn on_event(kernel: &mut Kernel, event: HostEvent) {
    match event {
        HostEvent::Synced { id, failed } => syncs::on_synced(kernel, id, failed),
        HostEvent::FailRead { nth } => kernel.io.failing_read = nth.map(FailingRead::Nth),
        HostEvent::Disk { is_full } => kernel.io.disks().for_each(|disk| disk.is_full.set(is_full)),
        HostEvent::Volume { node, call } => {
            let result = remote_changes::apply(kernel, node, *call);
            end_if_unsupported(kernel, result);
        }
        HostEvent::Withheld { streams } => withheld::on_withheld(kernel, streams),
        event => sockets::events::on_event(kernel, event),
    }
}

pub(crate) fn is_syncing(kernel: &Kernel) -> bool {
    kernel.io.syncs.are_under_way()
}

/// Whether a socket waits for clients, or is connected to another host.
pub(crate) fn is_reachable(kernel: &Kernel) -> bool {
    kernel.io.network.is_reachable()
}

/// Sends the pending reports at the end of a step. Everything written through mappings so far then survives a kill.
pub(crate) fn before_output(kernel: &mut Kernel) {
    report_lookups(kernel);
    let result = report_mapped_writes(kernel);
    shared_volumes::end_step(kernel);
    let mut has_lacked_space = false;
    for disk in kernel.io.disks() {
        has_lacked_space |= disk.has_lacked_space.take();
    }
    if has_lacked_space {
        kernel.report(MachineChange::MetFullDisk);
    }
    end_if_unsupported(kernel, result);
}

fn end_if_unsupported(kernel: &mut Kernel, result: Result<()>) {
    if let Err(Stop::Unsupported(text)) = result {
        kernel.output.end(Ending::Unsupported(text));
    }
}

/// Keeps the blank disk in memory until [`finish_install`]. Meanwhile a sync takes no time, and no fault reaches the files.
pub(crate) fn begin_install(kernel: &mut Kernel) {
    disk::begin_install(&kernel.io.fixed().data);
}

/// Makes all files of the disk durable at once.
pub(crate) fn finish_install(kernel: &mut Kernel) {
    let data = Rc::clone(&kernel.io.fixed().data);
    let first_file = kernel.io.fixed().first_file;
    let result = report_mapped_writes(kernel).and_then(|()| disk::finish_install(kernel, &data, first_file));
    end_if_unsupported(kernel, result);
}

/// Sets up access to the real files. It must be called before [`start`].
pub(crate) fn locate_inputs(kernel: &mut Kernel, commands: &Commands) -> Result<()> {
    kernel.io.real_files = RealFiles::new(commands)?;
    kernel.io.wanted_in_tmp = Wanted::of(commands);
    kernel.output.real_folder.clone_from(&commands.folder);
    Ok(())
}

/// Adds this step's lookups of real files to the output.
fn report_lookups(kernel: &mut Kernel) {
    for lookup in std::mem::take(&mut kernel.io.real_files.unreported) {
        if let Lookup::SystemFile(path) | Lookup::Listing(path) | Lookup::Content(path) = &lookup {
            kernel.output.record("inputs", &kernel.io.real_files.absolute(path.as_ref()));
        }
        kernel.output.push_uncounted("lookups", &lookup);
    }
}

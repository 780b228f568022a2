//! Builds the host's replacements for the real machine's `/proc`, `/sys`, `/dev`, `/tmp`, `/run` and parts of `/etc`.

mod tree;
pub(super) mod etc;
mod mounts;
mod stop_faults;
mod process_files;
mod proc;
mod sys;
mod cgroup;

use super::files::inode::{Body, Device, Directory, Inode};
use super::files::inputs::RealFolder;
use super::files::own_folder;
use super::files::real_tmp::RealTmp;
use super::files::sdk_files::{SDK_DEVICE, SDK_FOLDER};
use super::files::volume::{Volume, VolumeKind};
use crate::kernel::Kernel;
use mounts::{CGROUP, DEV, INPUTS, PROC, RUN, SHARED_MEMORY, SYS, TMP, VAR_TMP};
use std::path::Path;
use std::rc::Rc;
use tree::{add, add_link, directory_for};

pub(super) use mounts::{DATA, ETC_DEVICE, FIRST_TMPFS_DEVICE, IN_MEMORY, NAMELESS_DEVICE, SEGMENTS_DEVICE};
pub(crate) use stop_faults::STOP_FAULTS_PATH;

/// Builds the directory tree, and returns its root. `top` is the root itself if that is writable, and otherwise becomes
/// `/data`. `seed` differs for each boot.
pub(super) fn build(kernel: &mut Kernel, top: &Rc<Inode>, seed: u64) -> Rc<Inode> {
    let real_root = kernel.machine.root.clone();
    let inputs = Volume::new(VolumeKind::Inputs, INPUTS.device, 0);
    let is_writable = kernel.machine.has_writable_root;
    let root = if is_writable {
        Rc::clone(top)
    } else {
        let body = Body::directory_of(RealFolder::new(real_root.clone(), &inputs));
        let root = Rc::new(Inode::new(&inputs, 2, libc::S_IFDIR | 0o755, body));
        root.owner.set([0; 2]);
        root.attach(&DATA.path.as_bytes()[1..], top);
        etc::add_files(kernel, &root);
        root
    };
    let mount = |kernel: &mut Kernel, path: &str, volume: Rc<Volume>, mode: u32, body: Body| {
        let top = Rc::new(Inode::new(&volume, volume.take_number(), libc::S_IFDIR | mode, body));
        let (directory, name) = directory_for(kernel, &root, path.as_bytes());
        directory.attach(name, &top);
        if is_writable {
            top.owner.set([0; 2]);
        }
        top
    };
    let empty = || Body::Directory(Directory::default());
    let dev = mount(kernel, DEV.path, Volume::new(VolumeKind::Inputs, DEV.device, 0), 0o755, empty());
    add_devices(kernel, &dev);
    mount(kernel, SDK_FOLDER, Volume::scratch(SDK_DEVICE), 0o1777, empty());
    let shared_memory = kernel.io.files_in_memory.new_volume(SHARED_MEMORY.device);
    mount(kernel, SHARED_MEMORY.path, shared_memory, 0o1777, empty());
    if !is_writable || real_root == Path::new("/") {
        for place in [TMP, VAR_TMP] {
            let real = RealTmp::new(RealFolder::new(real_root.join(&place.path[1..]), &inputs));
            mount(kernel, place.path, Volume::scratch(place.device), 0o1777, Body::directory_of(real));
        }
        mount(kernel, RUN.path, Volume::scratch(RUN.device), 0o1777, empty());
        add_link(kernel, &root, "var/run", "/run");
        add_link(kernel, &root, "var/lock", "/run");
    }
    let processes = Body::directory_of(process_files::Processes);
    let proc = mount(kernel, PROC.path, Volume::new(VolumeKind::Proc, PROC.device, 0), 0o555, processes);
    proc::add_files(kernel, &proc, seed);
    let sys = mount(kernel, SYS.path, Volume::new(VolumeKind::Sys, SYS.device, 0), 0o555, empty());
    sys::add_files(kernel, &sys);
    if let Some(limit) = kernel.machine.memory_limit {
        let top =
            mount(kernel, CGROUP.path, Volume::new(VolumeKind::Cgroup, CGROUP.device, 0), 0o555, empty());
        cgroup::add_files(kernel, &top, &proc, limit);
    }
    own_folder::show(kernel, &root, &inputs);
    root
}

fn add_devices(kernel: &mut Kernel, dev: &Rc<Inode>) {
    let devices = [
        ("null", Body::Device(Device::Null)),
        ("zero", Body::Device(Device::Zero)),
        ("full", Body::Device(Device::Full)),
        ("random", Body::Device(Device::Random)),
        ("urandom", Body::Device(Device::Random)),
        // No process has a terminal.
        ("tty", Body::Other),
    ];
    for (name, body) in devices {
        add(kernel, dev, name, libc::S_IFCHR | 0o666, body);
    }
    for (name, target) in [("fd", ""), ("stdin", "/0"), ("stdout", "/1"), ("stderr", "/2")] {
        add_link(kernel, dev, name, &format!("/proc/self/fd{target}"));
    }
}

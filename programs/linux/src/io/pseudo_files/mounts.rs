//! Defines the mount points and device numbers of a host's volumes, and lists them for `/proc`.

use crate::io::files::volume::DISK_DEVICE;
use crate::kernel::Kernel;
use std::path::Path;

pub(in crate::io) struct Mount {
    pub(in crate::io) path: &'static str,
    pub(in crate::io) device: u64,
    source: &'static str,
    kind: &'static str,
}

pub(super) const INPUTS: Mount =
    Mount { path: "/", device: DISK_DEVICE + 16, source: "/dev/sdb", kind: "ext4" };
pub(in crate::io) const DATA: Mount =
    Mount { path: "/data", device: DISK_DEVICE, source: "/dev/sda", kind: "ext4" };
pub(super) const PROC: Mount = Mount { path: "/proc", device: 21, source: "proc", kind: "proc" };
pub(super) const SYS: Mount = Mount { path: "/sys", device: 22, source: "sysfs", kind: "sysfs" };
pub(super) const DEV: Mount = Mount { path: "/dev", device: 23, source: "udev", kind: "devtmpfs" };
pub(super) const SHARED_MEMORY: Mount = in_memory("/dev/shm", 24);
pub(super) const RUN: Mount = in_memory("/run", 25);
pub(super) const TMP: Mount = in_memory("/tmp", 26);
pub(super) const VAR_TMP: Mount = in_memory("/var/tmp", 27);

/// This mount exists only on a node with a memory limit.
pub(super) const CGROUP: Mount =
    Mount { path: "/sys/fs/cgroup", device: 29, source: "cgroup", kind: "cgroup2" };

/// The device number of pipes, sockets and memfds.
pub(in crate::io) const NAMELESS_DEVICE: u64 = 20;

/// The device number of System V segments.
pub(in crate::io) const SEGMENTS_DEVICE: u64 = 28;

/// The device number of the files that are mounted over `/etc` in a writable root.
pub(in crate::io) const ETC_DEVICE: u64 = 39;

/// The system file's mounts get the device numbers that follow this one.
pub(in crate::io) const FIRST_TMPFS_DEVICE: u64 = 40;

pub(in crate::io) const IN_MEMORY: [Mount; 4] = [SHARED_MEMORY, RUN, TMP, VAR_TMP];

const ALL: [Mount; 9] = [INPUTS, DATA, PROC, SYS, DEV, SHARED_MEMORY, RUN, TMP, VAR_TMP];

const fn in_memory(path: &'static str, device: u64) -> Mount {
    Mount { path, device, source: "tmpfs", kind: "tmpfs" }
}

/// One line of a list of mounts.
struct Row {
    mount: Mount,
    /// Where programs see it, which may differ from the mount's usual path.
    path: String,
    access: &'static str,
}

fn of_host(kernel: &Kernel) -> Vec<Row> {
    let row = |mount: Mount| {
        let path = mount.path;
        let access = if [INPUTS.path, CGROUP.path].contains(&path) { "ro" } else { "rw" };
        Row { mount, path: path.to_owned(), access }
    };
    let cgroup = kernel.machine.memory_limit.map(|_| CGROUP);
    if !kernel.machine.has_writable_root {
        return ALL.into_iter().chain(cgroup).map(row).collect();
    }
    let mut rows = vec![Row { mount: DATA, path: "/".to_owned(), access: "rw" }];
    rows.extend([PROC, SYS, DEV, SHARED_MEMORY].into_iter().chain(cgroup).map(row));
    if kernel.machine.root == Path::new("/") {
        rows.extend([RUN, TMP, VAR_TMP].map(row));
    }
    rows.extend(kernel.io.mounts.iter().map(|top| {
        let mount = if top.volume.device == DATA.device { DATA } else { in_memory("", top.volume.device) };
        let path = String::from_utf8_lossy(&top.path()).replace(' ', r"\040");
        Row { mount, path, access: if top.check_mount().is_ok() { "rw" } else { "ro" } }
    }));
    rows
}

/// The text of `/proc/self/mounts`.
pub(super) fn short_list(kernel: &Kernel) -> String {
    let line = |Row { mount: Mount { source, kind, .. }, path, access }| {
        format!("{source} {path} {kind} {access},noatime 0 0\n")
    };
    of_host(kernel).into_iter().map(line).collect()
}

/// The text of `/proc/self/mountinfo`.
pub(super) fn long_list(kernel: &Kernel) -> String {
    let line = |(id, Row { mount: Mount { device, source, kind, .. }, path, access })| {
        format!(
            "{id} 1 {}:{} / {path} {access},noatime - {kind} {source} {access}\n",
            device >> 8,
            device & 0xff
        )
    };
    (1_u32..).zip(of_host(kernel)).map(line).collect()
}

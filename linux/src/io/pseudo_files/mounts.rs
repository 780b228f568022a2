//! Where the volumes of a host are.

use crate::io::files::volume::DISK_DEVICE;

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

/// That of pipes, sockets and memfds.
pub(in crate::io) const NAMELESS_DEVICE: u64 = 20;

/// That of the segments of System V.
pub(in crate::io) const SEGMENTS_DEVICE: u64 = 28;

pub(in crate::io) const IN_MEMORY: [Mount; 4] = [SHARED_MEMORY, RUN, TMP, VAR_TMP];

const ALL: [Mount; 9] = [INPUTS, DATA, PROC, SYS, DEV, SHARED_MEMORY, RUN, TMP, VAR_TMP];

const fn in_memory(path: &'static str, device: u64) -> Mount {
    Mount { path, device, source: "tmpfs", kind: "tmpfs" }
}

impl Mount {
    fn access(&self) -> &'static str {
        if self.path == INPUTS.path { "ro" } else { "rw" }
    }
}

/// The file `mounts`.
pub(super) fn short_list() -> String {
    ALL.iter()
        .map(|it| format!("{} {} {} {},noatime 0 0\n", it.source, it.path, it.kind, it.access()))
        .collect()
}

/// The file `mountinfo`.
pub(super) fn long_list() -> String {
    let line = |(id, it): (u32, &Mount)| {
        let (Mount { path, device, source, kind }, access) = (it, it.access());
        format!(
            "{id} 1 {}:{} / {path} {access},noatime - {kind} {source} {access}\n",
            device >> 8,
            device & 0xff
        )
    };
    (1..).zip(&ALL).map(line).collect()
}

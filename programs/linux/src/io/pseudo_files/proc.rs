//! Generates the files in `/proc` that describe the whole machine.

use super::tree::{add_line, add_link, add_text};
use crate::io::calls::control::PIPE_SIZE_MAX;
use crate::io::files::inode::Inode;
use crate::io::sockets::bindings::EPHEMERAL_PORTS;
use crate::io::sockets::interfaces::interfaces;
use crate::io::sockets::listing;
use crate::kernel::Kernel;
use crate::machine::{MEMORY_SIZE, RELEASE};
use crate::time::clock::SECOND;
use std::rc::Rc;

/// The settings below `/proc/sys`, with the values that servers typically require.
const SETTINGS: [(&str, &str); 16] = [
    ("fs/file-max", "1048576"),
    ("fs/file-nr", "0\t0\t1048576"),
    ("fs/nr_open", "1048576"),
    ("kernel/cap_last_cap", "40"),
    ("kernel/core_pattern", "core"),
    ("kernel/ngroups_max", "65536"),
    ("kernel/osrelease", RELEASE),
    ("kernel/ostype", "Linux"),
    ("kernel/pid_max", "4194304"),
    ("kernel/threads-max", "65536"),
    ("net/core/somaxconn", "4096"),
    ("net/core/rmem_max", "212992"),
    ("net/core/wmem_max", "212992"),
    ("vm/max_map_count", "1048576"),
    ("vm/overcommit_memory", "1"),
    ("vm/swappiness", "1"),
];

pub(super) fn add_files(kernel: &mut Kernel, proc: &Rc<Inode>, seed: u64) {
    for (path, value) in SETTINGS {
        add_line(kernel, proc, &format!("sys/{path}"), value);
    }
    let ports = format!("{}\t{}", EPHEMERAL_PORTS.start(), EPHEMERAL_PORTS.end());
    add_line(kernel, proc, "sys/net/ipv4/ip_local_port_range", ports);
    add_line(kernel, proc, "sys/fs/pipe-max-size", PIPE_SIZE_MAX);
    add_line(kernel, proc, "sys/kernel/hostname", kernel.machine.name());
    let boot_id = uuid(xxhash_rust::xxh3::xxh3_128(&seed.to_le_bytes()));
    add_line(kernel, proc, "sys/kernel/random/boot_id", boot_id);
    add_text(kernel, proc, "sys/kernel/random/uuid", |kernel: &mut Kernel| {
        let mut bytes = [0; 16];
        kernel.random.fill(&mut bytes);
        uuid(u128::from_le_bytes(bytes)) + "\n"
    });
    add_line(kernel, proc, "version", format!("Linux version {RELEASE} #1 SMP"));
    add_line(kernel, proc, "cmdline", "");
    add_line(kernel, proc, "filesystems", "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\nnodev\tdevtmpfs\n\text4");
    add_line(kernel, proc, "swaps", "Filename\tType\tSize\tUsed\tPriority");
    add_line(kernel, proc, "diskstats", format!("   8       0 sda{}", " 0".repeat(17)));
    add_line(kernel, proc, "vmstat", "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0");
    add_link(kernel, proc, "mounts", "self/mounts");
    add_text(kernel, proc, "cpuinfo", |kernel: &mut Kernel| kernel.processor.model.description());
    add_text(kernel, proc, "meminfo", memory);
    add_text(kernel, proc, "stat", statistics);
    add_text(kernel, proc, "net/dev", traffic);
    for (path, table) in listing::TABLES {
        add_text(kernel, proc, path, table);
    }
    add_text(kernel, proc, "loadavg", |kernel: &mut Kernel| {
        format!("0.00 0.00 0.00 1/{} {}\n", kernel.threads.len(), kernel.last_pid)
    });
    add_text(kernel, proc, "uptime", |kernel: &mut Kernel| {
        let hundredths = kernel.clock.uptime() / (SECOND / 100);
        format!("{0}.{1:02} {0}.{1:02}\n", hundredths / 100, hundredths % 100)
    });
}

/// Formats random bits as a version 4 UUID.
fn uuid(bits: u128) -> String {
    let digits = format!("{bits:032x}");
    format!("{}-{}-4{}-8{}-{}", &digits[..8], &digits[8..12], &digits[13..16], &digits[17..20], &digits[20..])
}

fn memory(_: &mut Kernel) -> String {
    let total = MEMORY_SIZE >> 10;
    let free = total / 4 * 3;
    let amounts = [
        ("MemTotal", total),
        ("MemFree", free),
        ("MemAvailable", free),
        ("CommitLimit", total),
        ("Hugepagesize", 2048),
    ];
    let unused = [
        "Buffers",
        "Cached",
        "SwapCached",
        "Active",
        "Inactive",
        "SwapTotal",
        "SwapFree",
        "Dirty",
        "Shmem",
        "Slab",
        "Committed_AS",
    ];
    let all = amounts.into_iter().chain(unused.map(|name| (name, 0)));
    all.map(|(name, amount)| format!("{:<16}{amount:>8} kB\n", format!("{name}:"))).collect()
}

/// The text of `/proc/stat`, in which all processors appear to have been idle.
fn statistics(kernel: &mut Kernel) -> String {
    let count = u64::from(kernel.machine.processors);
    let ticks = kernel.clock.uptime() / (SECOND / 100);
    let each: String = (0..count).map(|number| format!("cpu{number} 0 0 0 {ticks} 0 0 0 0 0 0\n")).collect();
    let started = (kernel.clock.wall() - kernel.clock.uptime()) / SECOND;
    format!(
        "cpu  0 0 0 {} 0 0 0 0 0 0\n{each}intr 0\nctxt 0\nbtime {started}\nprocesses {}\nprocs_running 1\nprocs_blocked 0\n",
        ticks * count,
        kernel.last_pid
    )
}

fn traffic(kernel: &mut Kernel) -> String {
    let columns = "bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop fifo colls carrier compressed";
    let lines = interfaces(kernel).map(|interface| format!("{:>6}:{}\n", interface.name, " 0".repeat(16)));
    format!("Inter-|   Receive|  Transmit\n face |{columns}\n{}", lines.concat())
}

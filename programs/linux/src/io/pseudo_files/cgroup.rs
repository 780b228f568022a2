//! Generates the cgroup files of a node with a memory limit. Runtimes such as the JVM and Node.js read them to size
//! their heaps.

use super::tree::{add_line, add_text};
use crate::io::files::inode::Inode;
use crate::kernel::Kernel;
use std::rc::Rc;

const CONTROLLERS: [&str; 5] = ["cpuset", "cpu", "io", "memory", "pids"];

/// Adds the files below `top`, which is the cgroup volume's top directory, and `cgroups` below `proc`.
pub(super) fn add_files(kernel: &mut Kernel, top: &Rc<Inode>, proc: &Rc<Inode>, limit: u64) {
    add_line(kernel, top, "cgroup.controllers", CONTROLLERS.join(" "));
    add_line(kernel, top, "memory.max", limit);
    add_text(kernel, top, "memory.current", |kernel: &mut Kernel| format!("{}\n", kernel.used_memory()));
    for (name, value) in [
        ("memory.high", "max"),
        ("memory.low", "0"),
        ("memory.swap.max", "0"),
        ("memory.swap.current", "0"),
        ("cpu.max", "max 100000"),
        ("pids.max", "max"),
    ] {
        add_line(kernel, top, name, value);
    }
    // The JVM recognizes cgroup v2 by a hierarchy of 0. This file uses the controllers' older names.
    let rows =
        ["cpuset", "cpu", "cpuacct", "blkio", "memory", "pids"].map(|name| format!("\n{name}\t0\t1\t1"));
    let table = format!("#subsys_name\thierarchy\tnum_cgroups\tenabled{}", rows.concat());
    add_line(kernel, proc, "cgroups", table);
}

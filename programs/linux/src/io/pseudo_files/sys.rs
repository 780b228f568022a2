//! Generates the files in `/sys` that describe the processors, memory, disk and network interfaces.

use super::mounts::DATA;
use super::tree::{add_line, add_link};
use crate::io::files::content::BLOCK;
use crate::io::files::inode::Inode;
use crate::io::files::status::SECTOR;
use crate::io::sockets::interfaces::interfaces;
use crate::kernel::Kernel;
use std::rc::Rc;

pub(super) fn add_files(kernel: &mut Kernel, sys: &Rc<Inode>) {
    let processors = kernel.machine.processors;
    let all = if processors == 1 { "0".to_owned() } else { format!("0-{}", processors - 1) };
    let mut lines: Vec<(String, String)> = Vec::new();
    let mut add = |path: &str, line: &dyn ToString| lines.push((path.to_owned(), line.to_string()));
    for name in ["online", "possible", "present"] {
        add(&format!("devices/system/cpu/{name}"), &all);
    }
    for number in 0..processors {
        let topology = format!("devices/system/cpu/cpu{number}/topology");
        add(&format!("{topology}/physical_package_id"), &0);
        add(&format!("{topology}/core_id"), &number);
        add(&format!("{topology}/thread_siblings_list"), &number);
        add(&format!("{topology}/core_siblings_list"), &all);
    }
    add("kernel/mm/transparent_hugepage/enabled", &"always madvise [never]");
    add("kernel/mm/transparent_hugepage/defrag", &"always defer defer+madvise madvise [never]");
    add("devices/system/clocksource/clocksource0/current_clocksource", &"kvm-clock");
    add("block/sda/dev", &format!("{}:0", DATA.device >> 8));
    for (name, value) in [
        ("logical_block_size", SECTOR),
        ("physical_block_size", BLOCK),
        ("rotational", 0),
        ("read_ahead_kb", 128),
    ] {
        add(&format!("block/sda/queue/{name}"), &value);
    }
    for interface in interfaces(kernel) {
        let folder = format!("class/net/{}", interface.name);
        let address = interface.hardware_address.map(|byte| format!("{byte:02x}")).join(":");
        add(&format!("{folder}/address"), &address);
        add(&format!("{folder}/flags"), &format!("{:#x}", interface.flags));
        add(&format!("{folder}/ifindex"), &interface.index);
        add(&format!("{folder}/mtu"), &interface.mtu);
        add(&format!("{folder}/type"), &interface.hardware_kind);
        add(&format!("{folder}/operstate"), &"up");
    }
    for (path, line) in lines {
        add_line(kernel, sys, &path, line);
    }
    add_link(kernel, sys, &format!("dev/block/{}:0", DATA.device >> 8), "../../block/sda");
}

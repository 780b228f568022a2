//! Generates the files in `/etc` that describe the machine: its name, the other hosts, its user and its time zone.

use super::tree::{add, add_link};
use crate::io::files::inode::{Body, Inode};
use crate::kernel::Kernel;
use crate::machine::USER;
use std::rc::Rc;

pub(in crate::io) fn add_files(kernel: &mut Kernel, root: &Rc<Inode>) {
    let machine = &kernel.machine;
    let dns = if machine.names.needs_name_server() { " dns" } else { "" };
    let name_services = format!(
        "passwd: files\ngroup: files\nshadow: files\nhosts: files{dns}\nnetworks: files\nprotocols: files\nservices: files\n"
    );
    let users = format!(
        "root:x:0:0:root:/root:/bin/sh\nuser:x:{USER}:{USER}::/data:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n"
    );
    let files = [
        ("hosts", machine.names.hosts_file(machine.host)),
        ("hostname", format!("{}\n", machine.name())),
        ("machine-id", format!("{:032x}\n", machine.host)),
        ("passwd", users),
        ("group", format!("root:x:0:\nuser:x:{USER}:\nnogroup:x:65534:\n")),
        ("nsswitch.conf", name_services),
        ("resolv.conf", machine.names.name_server.map(|ip| format!("nameserver {ip}\n")).unwrap_or_default()),
        ("host.conf", "multi on\n".to_owned()),
        ("timezone", "Etc/UTC\n".to_owned()),
    ];
    for (name, text) in files {
        let body = Body::empty_file(&root.volume);
        if let Body::File(content) = &body {
            content
                .borrow_mut()
                .write(0, text.as_bytes())
                .expect("the real machine has memory for a few lines");
        }
        add(kernel, root, &format!("etc/{name}"), libc::S_IFREG | 0o644, body);
    }
    add_link(kernel, root, "etc/localtime", "/usr/share/zoneinfo/Etc/UTC");
    add_link(kernel, root, "etc/mtab", "/proc/self/mounts");
}

//! Generates the `/proc` directory of each process and thread. Nothing is cached, so every lookup creates a new inode.

use super::mounts;
use crate::io::files::inode::{Body, Device, Inode, Name, Source, Text};
use crate::kernel::Kernel;
use crate::process::{INIT, Pid, Process};
use crate::time::clock::SECOND;
use crate::users::Ids;
use std::rc::Rc;

const PAGE: u64 = 4096;

/// The resident size that every process reports, because the real one differs between runs.
const RESIDENT_SIZE: u64 = 64 << 20;

/// The unit of the times in `stat`, in nanoseconds.
const TICK: u64 = SECOND / 100;

const DIRECTORY: u32 = libc::S_IFDIR | 0o555;
const LINK: u32 = libc::S_IFLNK | 0o777;

/// A function that generates a file's text from a thread's id and its process.
type Describe = fn(&Kernel, Pid, &Process) -> Vec<u8>;

const FILES: [(&str, Describe); 11] = [
    ("cgroup", |_, _, _| b"0::/\n".to_vec()),
    ("cmdline", |_, _, process| zero_terminated(&process.arguments)),
    ("environ", |_, _, process| zero_terminated(&process.environment)),
    ("io", |_, _, _| {
        b"rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n"
            .to_vec()
    }),
    ("limits", limits),
    ("maps", |kernel, id, _| kernel.maps_text(pid_of(kernel, id)).into_bytes()),
    ("mountinfo", |kernel, _, _| mounts::long_list(kernel).into_bytes()),
    ("mounts", |kernel, _, _| mounts::short_list(kernel).into_bytes()),
    ("stat", statistics),
    ("statm", |kernel, id, _| {
        format!("{} {} 0 0 0 0 0\n", mapped_size(kernel, id) / PAGE, RESIDENT_SIZE / PAGE).into_bytes()
    }),
    ("status", status),
];

/// The names that are not in [`FILES`].
const OTHER_NAMES: [&str; 8] = ["comm", "cwd", "exe", "fd", "net", "oom_score_adj", "root", "task"];

/// A new inode for `name` in `directory`, with the directory's owner.
fn entry(directory: &Rc<Inode>, name: &[u8], mode: u32, body: Body) -> Rc<Inode> {
    Rc::new(Inode {
        owner: directory.owner.clone(),
        ..Inode::below(directory, &directory.volume, name, mode, body)
    })
}

/// Parses a name that is a number, without a plus sign or leading zeros.
fn as_number(name: &[u8]) -> Option<i32> {
    let text = str::from_utf8(name).ok()?;
    text.parse().ok().filter(|number: &i32| number.to_string() == text)
}

fn as_names(numbers: impl IntoIterator<Item = i32>) -> Vec<Name> {
    numbers.into_iter().map(|number| number.to_string().into_bytes()).collect()
}

fn process_of(kernel: &Kernel, id: Pid) -> Option<&Process> {
    kernel.processes.get(&pid_of(kernel, id))
}

/// The process id for `id`, which belongs to a thread or to a process.
fn pid_of(kernel: &Kernel, id: Pid) -> Pid {
    kernel.threads.get(&id).map_or(id, |thread| thread.pid)
}

fn mapped_size(kernel: &Kernel, id: Pid) -> u64 {
    kernel.mapped_size(pid_of(kernel, id))
}

/// The entries of `/proc` itself.
pub(super) struct Processes;

impl Source for Processes {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        let caller = kernel.threads.get(&kernel.tid()).map(|thread| thread.pid);
        let (mode, body) = match name {
            b"self" => (LINK, Body::Link(caller?.to_string().into_bytes())),
            // This file isn't listed, so it can't affect a program that doesn't know about it.
            b"seaworthy" => (libc::S_IFCHR | 0o666, Body::Device(Device::Statements)),
            // Link to the server's first process, because programs in containers write to the streams of process 1.
            b"1" if kernel.machine.has_writable_root && kernel.server_job != INIT => {
                (LINK, Body::Link(kernel.server_job.to_string().into_bytes()))
            }
            b"seaworthy-stop-faults" => {
                (libc::S_IFREG | 0o555, super::stop_faults::program(&directory.volume)?)
            }
            b"thread-self" => (LINK, Body::Link(format!("{}/task/{}", caller?, kernel.tid()).into_bytes())),
            _ => {
                let id = as_number(name).filter(|id| process_of(kernel, *id).is_some())?;
                (DIRECTORY, Body::directory_of(Task(id)))
            }
        };
        let inode = entry(directory, name, mode, body);
        inode.owner.set(kernel.credentials_of(pid_of(kernel, as_number(name).unwrap_or(0))).owner());
        Some(inode)
    }

    fn names(&self, kernel: &mut Kernel) -> Vec<Name> {
        [as_names(kernel.processes.keys().copied()), vec![b"self".to_vec(), b"thread-self".to_vec()]].concat()
    }
}

/// The directory of a process or a thread.
struct Task(Pid);

impl Source for Task {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        let id = self.0;
        let pid = pid_of(kernel, id);
        let process = process_of(kernel, id)?;
        let (mode, body) = match name {
            b"comm" => (libc::S_IFREG | 0o644, Body::Text(Box::new(ThreadName(id)))),
            b"oom_score_adj" => {
                (libc::S_IFREG | 0o644, Body::Text(Box::new(|_: &mut Kernel| "0\n".to_owned())))
            }
            b"cwd" => (LINK, Body::Shortcut(Rc::clone(&kernel.io.tables.get(&pid)?.directory))),
            b"exe" => (LINK, Body::Link(process.program.clone())),
            b"root" => (LINK, Body::Link(b"/".to_vec())),
            b"net" => (LINK, Body::Link(b"/proc/net".to_vec())),
            b"fd" => (DIRECTORY, Body::directory_of(Descriptors(pid))),
            b"task" => (DIRECTORY, Body::directory_of(Threads(pid))),
            _ => {
                let (name, describe) = FILES.iter().find(|(known, _)| known.as_bytes() == name)?;
                (libc::S_IFREG | 0o444, Body::Text(Box::new(TaskFile { id, describe: *describe, name })))
            }
        };
        Some(entry(directory, name, mode, body))
    }

    fn names(&self, _: &mut Kernel) -> Vec<Name> {
        FILES.iter().map(|(name, _)| name).chain(&OTHER_NAMES).map(|name| name.as_bytes().to_vec()).collect()
    }
}

/// A process's `task` directory.
struct Threads(Pid);

impl Source for Threads {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        let tid = as_number(name)?;
        if kernel.threads.get(&tid)?.pid != self.0 {
            return None;
        }
        Some(entry(directory, name, DIRECTORY, Body::directory_of(Task(tid))))
    }

    fn names(&self, kernel: &mut Kernel) -> Vec<Name> {
        as_names(
            kernel.processes.get(&self.0).into_iter().flat_map(|process| process.threads.iter().copied()),
        )
    }
}

/// A process's `fd` directory.
struct Descriptors(Pid);

impl Source for Descriptors {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        let descriptor = kernel.io.tables.get(&self.0)?.get(as_number(name)?)?;
        Some(entry(directory, name, LINK, Body::Shortcut(Rc::clone(&descriptor.description.inode))))
    }

    fn names(&self, kernel: &mut Kernel) -> Vec<Name> {
        as_names(kernel.io.tables.get(&self.0).into_iter().flat_map(|table| table.numbers()))
    }
}

/// One of the [`FILES`] of a process or thread.
struct TaskFile {
    id: Pid,
    describe: Describe,
    name: &'static str,
}

impl Text for TaskFile {
    fn read(&self, kernel: &mut Kernel) -> Vec<u8> {
        if ["stat", "statm", "status"].contains(&self.name) {
            kernel.does_without("its true resident size");
        }
        process_of(kernel, self.id).map_or_else(Vec::new, |process| (self.describe)(kernel, self.id, process))
    }
}

struct ThreadName(Pid);

impl Text for ThreadName {
    fn read(&self, kernel: &mut Kernel) -> Vec<u8> {
        format!("{}\n", thread_name(kernel, self.0)).into_bytes()
    }

    fn write(&self, kernel: &mut Kernel, name: &[u8]) {
        if let Some(thread) = kernel.threads.get_mut(&self.0) {
            let length = name.len().min(thread.name.len() - 1);
            thread.name.fill(0);
            thread.name[..length].copy_from_slice(&name[..length]);
        }
    }
}

fn thread_name(kernel: &Kernel, id: Pid) -> String {
    let bytes =
        kernel.threads.get(&id).into_iter().flat_map(|thread| thread.name).take_while(|byte| *byte != 0);
    String::from_utf8_lossy(&Vec::from_iter(bytes)).into_owned()
}

fn zero_terminated(texts: &[Vec<u8>]) -> Vec<u8> {
    texts.iter().flat_map(|text| text.iter().copied().chain([0])).collect()
}

fn state(kernel: &Kernel, id: Pid, process: &Process) -> &'static str {
    match process.exit {
        Some(_) => "Z (zombie)",
        None if id == kernel.tid() => "R (running)",
        None => "S (sleeping)",
    }
}

fn statistics(kernel: &Kernel, id: Pid, process: &Process) -> Vec<u8> {
    const REMAINING_FIELDS: usize = 27;
    let Process { parent, group, session, .. } = process;
    let name = thread_name(kernel, id);
    let state = &state(kernel, id, process)[..1];
    let ticks = kernel.cpu_time(process) / TICK;
    let threads = process.threads.len();
    let started = process.started / TICK;
    let size = mapped_size(kernel, id);
    let resident = RESIDENT_SIZE / PAGE;
    let unlimited = u64::MAX;
    let rest = " 0".repeat(REMAINING_FIELDS);
    format!("{id} ({name}) {state} {parent} {group} {session} 0 -1 0 0 0 0 0 {ticks} 0 0 0 20 0 {threads} 0 {started} {size} {resident} {unlimited}{rest}\n")
        .into_bytes()
}

fn status(kernel: &Kernel, id: Pid, process: &Process) -> Vec<u8> {
    let pid = pid_of(kernel, id);
    let credentials = kernel.threads.get(&id).map_or(&process.credentials, |thread| &thread.credentials);
    let ids =
        |Ids { real, effective, saved, filesystem }| format!("{real}\t{effective}\t{saved}\t{filesystem}");
    let amount = |bytes: u64| format!("{:>8} kB", bytes >> 10);
    let fields = [
        ("Name", thread_name(kernel, id)),
        ("Umask", format!("{:04o}", kernel.io.tables.get(&pid).map_or(0, |table| table.umask))),
        ("State", state(kernel, id, process).to_owned()),
        ("Tgid", pid.to_string()),
        ("Pid", id.to_string()),
        ("PPid", process.parent.to_string()),
        ("TracerPid", "0".to_owned()),
        ("Uid", ids(credentials.user)),
        ("Gid", ids(credentials.group)),
        ("Groups", credentials.groups.iter().map(|group| format!("{group} ")).collect()),
        ("VmPeak", amount(mapped_size(kernel, id))),
        ("VmSize", amount(mapped_size(kernel, id))),
        ("VmHWM", amount(RESIDENT_SIZE)),
        ("VmRSS", amount(RESIDENT_SIZE)),
        ("VmSwap", amount(0)),
        ("Threads", process.threads.len().to_string()),
    ];
    let signals = kernel.signal_sets(id, &process.signals).map(|(name, set)| (name, format!("{set:016x}")));
    let rest = [
        ("CapInh", format!("{:016x}", credentials.inheritable)),
        ("CapPrm", format!("{:016x}", credentials.permitted)),
        ("CapEff", format!("{:016x}", credentials.effective)),
        ("CapBnd", format!("{:016x}", credentials.bounding)),
        ("CapAmb", format!("{:016x}", credentials.ambient)),
        ("Cpus_allowed_list", allowed_processors(kernel, id)),
        ("Mems_allowed_list", "0".to_owned()),
        ("voluntary_ctxt_switches", "0".to_owned()),
        ("nonvoluntary_ctxt_switches", "0".to_owned()),
    ];
    fields
        .iter()
        .chain(&signals)
        .chain(&rest)
        .flat_map(|(name, value)| format!("{name}:\t{value}\n").into_bytes())
        .collect()
}

/// A thread's allowed processors as a list of ranges, such as `0-2,5`.
fn allowed_processors(kernel: &Kernel, id: Pid) -> String {
    let affinity = kernel.threads.get(&id).map_or(u64::MAX, |thread| thread.scheduling.affinity);
    let allowed = Vec::from_iter((0..kernel.machine.processors).filter(|number| affinity >> number & 1 == 1));
    let ranges = allowed.chunk_by(|one, next| one + 1 == *next).map(|range| match range {
        [first, .., last] => format!("{first}-{last}"),
        _ => range[0].to_string(),
    });
    Vec::from_iter(ranges).join(",")
}

fn limits(_: &Kernel, _: Pid, process: &Process) -> Vec<u8> {
    const NAMES: [(&str, &str); 16] = [
        ("cpu time", "seconds"),
        ("file size", "bytes"),
        ("data size", "bytes"),
        ("stack size", "bytes"),
        ("core file size", "bytes"),
        ("resident set", "bytes"),
        ("processes", "processes"),
        ("open files", "files"),
        ("locked memory", "bytes"),
        ("address space", "bytes"),
        ("file locks", "locks"),
        ("pending signals", "signals"),
        ("msgqueue size", "bytes"),
        ("nice priority", ""),
        ("realtime priority", ""),
        ("realtime timeout", "us"),
    ];
    let show =
        |limit: u64| if limit == libc::RLIM_INFINITY { "unlimited".to_owned() } else { limit.to_string() };
    let line = |name: &str, soft: &str, hard: &str, unit: &str| {
        format!("{name:<26}{soft:<21}{hard:<21}{unit:<10}\n")
    };
    let lines = NAMES.iter().zip(&process.limits).map(|((name, unit), limit)| {
        line(&format!("Max {name}"), &show(limit.soft), &show(limit.hard), unit)
    });
    (line("Limit", "Soft Limit", "Hard Limit", "Units") + &String::from_iter(lines)).into_bytes()
}

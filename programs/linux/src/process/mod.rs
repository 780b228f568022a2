//! Defines the kernel's processes and threads. The submodules create, load, schedule and end them.

pub(crate) mod creation;
pub(crate) mod execution;
mod loader;
pub(crate) mod linked;
pub(crate) mod ending;
pub(crate) mod failures;
pub(crate) mod deadlock;
pub(crate) mod attributes;
pub(crate) mod scheduling;
mod table;
pub(crate) mod scheduler;
pub(crate) mod futex;

pub(crate) use creation::Command;
pub(crate) use table::Table;

use crate::io;
use crate::kernel::Kernel;
use crate::memory::{Address, SpaceId};
use crate::outcome::{Errno, PendingCall, Result};
use crate::real::cpu::Context;
use crate::signals::{self, ProcessSignals, ThreadSignals};
use crate::stalls::{Followed, Stall};
use crate::time::timers::Timer;
use crate::users::Credentials;
use attributes::{Limit, Settings};
use failures::LastWrites;
use loader::Program;
use scheduling::Scheduling;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

/// The id of a process or thread. A process has the same id as its first thread, and no id is used twice.
pub(crate) type Pid = i32;

/// The id of a container's first process. On other hosts no such process exists, but it still appears as the parent of
/// the driver's processes and of orphans.
pub(crate) const INIT: Pid = 1;

#[derive(Debug)]
pub(crate) struct Process {
    /// The uptime at which it was created.
    pub(crate) started: u64,
    pub(crate) parent: Pid,
    /// The id of the ancestor that the driver started, which identifies the job.
    pub(crate) job: Pid,
    pub(crate) group: Pid,
    pub(crate) session: Pid,
    /// The credentials of the process's first thread.
    pub(crate) credentials: Rc<Credentials>,
    pub(crate) threads: BTreeSet<Pid>,
    pub(crate) space: SpaceId,
    /// The path of its executable, without symbolic links.
    pub(crate) program: Vec<u8>,
    pub(crate) arguments: Vec<Vec<u8>>,
    pub(crate) environment: Vec<Vec<u8>>,
    /// The entries of its auxiliary vector that do not point into the stack.
    pub(crate) auxiliary: Vec<[u64; 2]>,
    pub(crate) limits: [Limit; 16],
    pub(crate) signals: ProcessSignals,
    pub(crate) timers: BTreeMap<i32, Timer>,
    /// If set, the process exits this way as soon as one of its threads is scheduled.
    pub(crate) killed: Option<Exit>,
    /// How the process ended, or `None` while it is running.
    pub(crate) exit: Option<Exit>,
    pub(crate) last_writes: LastWrites,
    /// The signal that its parent gets when it ends, or 0.
    exit_signal: i32,
    /// The signal that it gets when its parent ends, or 0.
    orphan_signal: i32,
    /// Whether the process's parent is blocked in `vfork`.
    holds_parent: bool,
    niceness: i32,
    settings: Settings,
    /// Whether the process adopts its orphaned descendants.
    is_subreaper: bool,
    /// The CPU time of the threads that have exited.
    cpu_time: u64,
}

pub(crate) struct Thread {
    pub(crate) pid: Pid,
    pub(crate) context: Context,
    pub(crate) credentials: Rc<Credentials>,
    /// Work that must be done in the thread's own address space before it runs.
    pub(crate) preparation: Option<Preparation>,
    linking: Option<Box<linked::Linking>>,
    pub(crate) call: Option<PendingCall>,
    pub(crate) signals: ThreadSignals,
    /// The thread's name, terminated by a zero byte.
    pub(crate) name: [u8; 16],
    /// The word that becomes 0 when the thread ends.
    pub(crate) clear_tid: Address,
    pub(crate) robust_list: Address,
    /// The virtual nanoseconds that the thread's traps, clock reads and spin loops have taken.
    pub(crate) cpu_time: u64,
    /// How often the thread was found in a spin loop since its last system call.
    pub(crate) spins: u32,
    pub(crate) stall: Option<Stall>,
    pub(crate) followed: Option<Box<Followed>>,
    pub(crate) scheduling: Scheduling,
}

pub(crate) enum Preparation {
    Load(Box<Program>),
    /// Stores the thread's id at this address.
    StoreTid(Address),
    /// Records where the thread is waiting, for a deadlock report.
    NoteStack,
}

/// How a process has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    Code(u8),
    Signal(i32),
}

impl Exit {
    /// The code that a shell reports.
    pub(crate) fn shell_code(self) -> i32 {
        match self {
            Self::Code(code) => code.into(),
            Self::Signal(signal) => 128 + signal,
        }
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Code(code) => write!(f, "exit code {code}"),
            Self::Signal(signal) => write!(f, "signal {}", signals::name(*signal)),
        }
    }
}

impl Thread {
    fn new(pid: Pid, context: Context, credentials: Rc<Credentials>) -> Box<Self> {
        Box::new(Self {
            pid,
            context,
            credentials,
            preparation: None,
            linking: None,
            call: None,
            signals: ThreadSignals::default(),
            name: [0; 16],
            clear_tid: 0,
            robust_list: 0,
            cpu_time: 0,
            spins: 0,
            stall: None,
            followed: None,
            scheduling: Scheduling::DEFAULT,
        })
    }
}

impl Kernel {
    /// The id under which programs see the driver, as a parent or as the sender of a signal. In a container, that is 0.
    pub(crate) fn driver_pid(&self) -> Pid {
        if self.processes.contains_key(&INIT) { 0 } else { INIT }
    }

    /// The process that a thread or process id belongs to. The id 0 means the current process.
    pub(crate) fn find_pid(&self, id: Pid) -> Result<Pid> {
        let pid = if id == 0 { self.pid() } else { self.threads.get(&id).map_or(id, |thread| thread.pid) };
        if self.processes.contains_key(&pid) { Ok(pid) } else { Err(Errno::SRCH.into()) }
    }

    pub(crate) fn find_process(&self, id: Pid) -> Result<&Process> {
        Ok(&self.processes[&self.find_pid(id)?])
    }

    pub(crate) fn find_process_mut(&mut self, id: Pid) -> Result<&mut Process> {
        let pid = self.find_pid(id)?;
        Ok(self.processes.get_mut(&pid).ok_or(Errno::SRCH)?)
    }

    /// The processes that `is_chosen` accepts.
    pub(crate) fn pids(&self, is_chosen: impl Fn(&Process) -> bool) -> Vec<Pid> {
        self.processes.iter().filter(|(_, process)| is_chosen(process)).map(|(pid, _)| *pid).collect()
    }

    /// Whether a process of this job is running.
    pub(crate) fn has_job(&self, job: Pid) -> bool {
        self.processes.values().any(|process| process.job == job && process.exit.is_none())
    }

    pub(crate) fn cpu_time(&self, process: &Process) -> u64 {
        process.cpu_time + process.threads.iter().map(|tid| self.threads[tid].cpu_time).sum::<u64>()
    }

    /// The current process's limit on descriptor numbers.
    pub(crate) fn descriptor_limit(&self) -> u64 {
        self.process().limits[libc::RLIMIT_NOFILE as usize].soft
    }

    /// The text of `/proc/PID/maps`.
    pub(crate) fn maps_text(&self, pid: Pid) -> String {
        self.live_space(pid).map(|space| self.memory.maps_text(space)).unwrap_or_default()
    }

    /// The bytes that a process has mapped.
    pub(crate) fn mapped_size(&self, pid: Pid) -> u64 {
        self.live_space(pid).map_or(0, |space| self.memory.mapped_size(space))
    }

    fn live_space(&self, pid: Pid) -> Option<SpaceId> {
        self.processes.get(&pid).filter(|process| process.exit.is_none()).map(|process| process.space)
    }

    pub(crate) fn prepare_thread(&mut self, preparation: Preparation) {
        match preparation {
            Preparation::Load(program) => {
                self.load(&program);
                io::unlock_unmapped(self);
            }
            // Like Linux, it ignores a bad pointer.
            Preparation::StoreTid(address) => drop(self.memory.write(address, &self.scheduler.current)),
            Preparation::NoteStack => self.note_stack(),
        }
    }
}

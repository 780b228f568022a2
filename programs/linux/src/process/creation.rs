//! Creates processes and threads, for the driver's commands and for `fork`, `vfork` and `clone`.

use super::failures::LastWrites;
use super::{INIT, Pid, Preparation, Process, Thread, attributes, execution};
use crate::io::{self, Stdio};
use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::memory::{Address, SpaceId};
use crate::outcome::{Errno, Outcome, Result, Wait, unsupported};
use crate::process::scheduler::Channel;
use crate::real::cpu::Context;
use crate::signals::ProcessSignals;
use crate::users::Credentials;
use libc::{CLONE_FILES, CLONE_FS, CLONE_SIGHAND, CLONE_THREAD, CLONE_VFORK, CLONE_VM};
use seaworthy_wire::host::machine::MachineChange;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

// A runaway program ends the run at these limits, before it harms the real machine.
const PROCESSES_MAX: usize = 1_000;
const THREADS_MAX: usize = 30_000;

/// A program that the driver starts.
pub(crate) struct Command {
    pub(crate) path: Vec<u8>,
    pub(crate) arguments: Vec<Vec<u8>>,
    /// The environment variables, each as `NAME=VALUE`.
    pub(crate) environment: Vec<Vec<u8>>,
    pub(crate) directory: Vec<u8>,
    pub(crate) stdio: [Stdio; 3],
    /// Whether the command gets the process id [`INIT`]. At most one command does for each start of the host.
    pub(crate) is_init: bool,
}

impl Process {
    fn new(pid: Pid, space: SpaceId, started: u64, credentials: Rc<Credentials>) -> Self {
        Self {
            started,
            parent: INIT,
            job: pid,
            group: pid,
            session: pid,
            credentials,
            threads: BTreeSet::new(),
            space,
            program: Vec::new(),
            arguments: Vec::new(),
            environment: Vec::new(),
            auxiliary: Vec::new(),
            limits: attributes::initial_limits(),
            signals: ProcessSignals::default(),
            timers: BTreeMap::new(),
            killed: None,
            exit: None,
            last_writes: LastWrites::default(),
            exit_signal: 0,
            orphan_signal: 0,
            holds_parent: false,
            niceness: 0,
            settings: attributes::Settings::DEFAULT,
            is_subreaper: false,
            cpu_time: 0,
        }
    }
}

impl Kernel {
    /// Starts a job: a process with a session of its own. `job_exits` shows when that process has ended.
    pub(crate) fn spawn(&mut self, command: Command) -> Result<Pid> {
        self.processor.trap_cpuid();
        let (pid, parent) = if command.is_init { (INIT, 0) } else { (self.new_id(), self.driver_pid()) };
        io::spawn(self, pid, &command.directory, command.stdio)?;
        let mut program =
            execution::open(self, pid, libc::AT_FDCWD, command.path, command.arguments, command.environment)
                .inspect_err(|_| io::exit(self, pid))?;
        let mut limits = attributes::initial_limits();
        limits[libc::RLIMIT_NOFILE as usize] = self.machine.descriptor_limit;
        let credentials = Rc::new(program.credentials.clone());
        let space = self.space_for(&mut program, &limits);
        let process = Process {
            parent,
            limits,
            ..Process::new(pid, space, self.clock.uptime(), Rc::clone(&credentials))
        };
        self.processes.insert(pid, Box::new(process));
        let mut thread = Thread::new(pid, Context::new(0, 0), credentials);
        thread.preparation = Some(Preparation::Load(program));
        self.add_thread(pid, thread);
        Ok(pid)
    }

    fn new_id(&mut self) -> Pid {
        self.last_pid += 1;
        if self.boot.keeps(HostFault::RealMachine) {
            self.report(MachineChange::ProcessId(self.last_pid));
        }
        self.last_pid
    }

    pub(super) fn add_thread(&mut self, tid: Pid, thread: Box<Thread>) {
        self.processes.get_mut(&thread.pid).expect("a thread has a process").threads.insert(tid);
        self.threads.insert(tid, thread);
        self.scheduler.add(tid);
    }

    fn fork_process(&mut self, pid: Pid, flags: i32) {
        let space = if flags & CLONE_VM == 0 { self.memory.copy_space() } else { self.memory.share_space() };
        let parent_pid = self.pid();
        let parent = self.process();
        let child = Process {
            parent: if flags & libc::CLONE_PARENT == 0 { parent_pid } else { parent.parent },
            job: parent.job,
            group: parent.group,
            session: parent.session,
            program: parent.program.clone(),
            arguments: parent.arguments.clone(),
            environment: parent.environment.clone(),
            auxiliary: parent.auxiliary.clone(),
            limits: parent.limits,
            signals: parent.signals.of_child(),
            exit_signal: flags & libc::CSIGNAL,
            holds_parent: flags & CLONE_VFORK != 0,
            niceness: parent.niceness,
            settings: parent.settings,
            ..Process::new(pid, space, self.clock.uptime(), Rc::clone(&self.thread().credentials))
        };
        self.processes.insert(pid, Box::new(child));
        io::fork(self, parent_pid, pid);
    }
}

pub(crate) fn fork(kernel: &mut Kernel) -> Outcome {
    clone_without_addresses(kernel, libc::SIGCHLD)
}

pub(crate) fn vfork(kernel: &mut Kernel) -> Outcome {
    clone_without_addresses(kernel, CLONE_VM | CLONE_VFORK | libc::SIGCHLD)
}

fn clone_without_addresses(kernel: &mut Kernel, flags: i32) -> Outcome {
    const NULL: Address = 0;
    clone(kernel, flags, NULL, NULL, NULL, NULL)
}

pub(crate) fn clone(
    kernel: &mut Kernel,
    flags: i32,
    stack: Address,
    parent_tid: Address,
    child_tid: Address,
    tls: Address,
) -> Outcome {
    if kernel.attempt().is_first {
        check_flags(kernel, flags)?;
        let tid = kernel.new_id();
        let has = |flag| flags & flag != 0;
        let parent = kernel.thread();
        let mut child = Thread::new(
            if has(CLONE_THREAD) { parent.pid } else { tid },
            parent.context.clone(),
            Rc::clone(&parent.credentials),
        );
        child.name = parent.name;
        child.scheduling = parent.scheduling;
        child.signals = parent.signals.of_child(has(CLONE_VM) && !has(CLONE_VFORK));
        // In the child, the call returns 0.
        child.context.registers.rax = 0;
        if stack != 0 {
            child.context.registers.rsp = stack;
        }
        if has(libc::CLONE_SETTLS) {
            child.context.fs = tls;
        }
        child.clear_tid = if has(libc::CLONE_CHILD_CLEARTID) { child_tid } else { 0 };
        child.preparation = has(libc::CLONE_CHILD_SETTID).then_some(Preparation::StoreTid(child_tid));
        if has(libc::CLONE_PARENT_SETTID) {
            // Like Linux, it ignores a bad pointer.
            let _ = kernel.memory.write(parent_tid, &tid);
        }
        if !has(CLONE_THREAD) {
            kernel.fork_process(tid, flags);
        }
        kernel.add_thread(tid, child);
        // Remember the child for later attempts, which follow if the parent has to wait.
        kernel.attempt_mut().progress = tid as u64;
    }
    let child = kernel.attempt().progress;
    // After `vfork`, the parent waits until the child executes a program or exits.
    if kernel.processes.get(&(child as Pid)).is_some_and(|child| child.holds_parent) {
        return Err(Wait::on(Channel::CHILDREN).uninterruptible().into());
    }
    Ok(child)
}

fn check_flags(kernel: &mut Kernel, flags: i32) -> Result<()> {
    const NAMESPACES: i32 = 0x7e02_0000;
    const SHARED_BY_THREADS: i32 = CLONE_FILES | CLONE_FS | CLONE_SIGHAND;
    let has = |flag| flags & flag != 0;
    let lacks_required_flag =
        (has(CLONE_THREAD) && !has(CLONE_SIGHAND)) || (has(CLONE_SIGHAND) && !has(CLONE_VM));
    let supported_sharing = if has(CLONE_THREAD) { SHARED_BY_THREADS } else { 0 };
    if lacks_required_flag {
        Err(Errno::INVAL.into())
    } else if has(NAMESPACES) {
        Err(Errno::PERM.into())
    } else if has(libc::CLONE_PIDFD) {
        Err(kernel.lacks("`CLONE_PIDFD`", Errno::INVAL))
    } else if has(libc::CLONE_UNTRACED) && has(CLONE_FILES) && !has(CLONE_THREAD) {
        Err(unsupported(
            "a task that traces its own program, as LeakSanitizer does unless LSAN_OPTIONS has detect_leaks=0",
        ))
    } else if flags & SHARED_BY_THREADS != supported_sharing {
        Err(unsupported(format!("a task that shares only a part of what threads share (flags {flags:#x})")))
    } else if kernel.process().limits[libc::RLIMIT_NPROC as usize].soft <= kernel.threads.len() as u64 {
        Err(Errno::AGAIN.into())
    } else if PROCESSES_MAX <= kernel.processes.len() || THREADS_MAX <= kernel.threads.len() {
        Err(unsupported(format!("more than {PROCESSES_MAX} processes or {THREADS_MAX} threads")))
    } else {
        Ok(())
    }
}

//! Implements the system calls that get and set the ids, resource limits and settings of processes and threads.

use super::Pid;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome};
use crate::real::cpu::Context;
use crate::users::capability_calls;
use bytemuck::{Pod, Zeroable};

/// Linux's `rlimit`. Only the limits on descriptors, processes, address space, file size and stack size are enforced.
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
#[repr(C)]
pub(crate) struct Limit {
    pub(crate) soft: u64,
    pub(crate) hard: u64,
}

/// In a system call, this id stands for the calling process.
const CALLER: Pid = 0;
const NULL: Address = 0;
const NICENESS_MAX: i32 = 19;
const SIGNAL_MAX: u64 = 64;
/// The size of a thread's name, including its null byte.
const NAME_SIZE: usize = 16;

/// The unenforced limits for which a program may expect a signal or an error.
const IGNORED_LIMITS: [(usize, &str); 4] = [
    (libc::RLIMIT_CPU as usize, "`RLIMIT_CPU`"),
    (libc::RLIMIT_DATA as usize, "`RLIMIT_DATA`"),
    (libc::RLIMIT_MEMLOCK as usize, "`RLIMIT_MEMLOCK`"),
    (libc::RLIMIT_SIGPENDING as usize, "`RLIMIT_SIGPENDING`"),
];

/// The `prctl` and `personality` settings that are stored and read back, but have no effect.
#[derive(Clone, Copy, Debug)]
pub(super) struct Settings {
    is_dumpable: bool,
    has_no_huge_pages: bool,
    timer_slack: u64,
    persona: u32,
}

impl Settings {
    pub(super) const DEFAULT: Self =
        Self { is_dumpable: true, has_no_huge_pages: false, timer_slack: 50_000, persona: 0 };

    pub(super) fn reset_for_new_program(&mut self) {
        self.is_dumpable = true;
    }

    fn control(&mut self, operation: i32, value: u64) -> Outcome {
        match (operation, value) {
            (libc::PR_SET_DUMPABLE, 0 | 1) => self.is_dumpable = value == 1,
            (libc::PR_GET_DUMPABLE, _) => return Ok(self.is_dumpable.into()),
            (libc::PR_SET_THP_DISABLE, _) => self.has_no_huge_pages = value != 0,
            (libc::PR_GET_THP_DISABLE, _) => return Ok(self.has_no_huge_pages.into()),
            (libc::PR_SET_TIMERSLACK, 0) => self.timer_slack = Self::DEFAULT.timer_slack,
            (libc::PR_SET_TIMERSLACK, _) => self.timer_slack = value,
            (libc::PR_GET_TIMERSLACK, _) => return Ok(self.timer_slack),
            // A Linux that was built without the feature fails in the same way.
            _ => return Err(Errno::INVAL.into()),
        }
        Ok(0)
    }
}

pub(super) fn initial_limits() -> [Limit; 16] {
    let mut limits = [Limit { soft: u64::MAX, hard: u64::MAX }; 16];
    limits[libc::RLIMIT_STACK as usize].soft = 8 << 20;
    limits[libc::RLIMIT_CORE as usize].soft = 0;
    limits
}

pub(crate) fn getrlimit(kernel: &mut Kernel, resource: u32, old: Address) -> Outcome {
    if old == NULL { Err(Errno::FAULT.into()) } else { prlimit(kernel, CALLER, resource, NULL, old) }
}

pub(crate) fn setrlimit(kernel: &mut Kernel, resource: u32, new: Address) -> Outcome {
    if new == NULL { Err(Errno::FAULT.into()) } else { prlimit(kernel, CALLER, resource, new, NULL) }
}

pub(crate) fn prlimit(kernel: &mut Kernel, pid: Pid, resource: u32, new: Address, old: Address) -> Outcome {
    let new = kernel.memory.read_optional::<Limit>(new)?;
    let limit = kernel.find_process_mut(pid)?.limits.get_mut(resource as usize).ok_or(Errno::INVAL)?;
    let previous = *limit;
    match new {
        Some(new) if new.hard < new.soft => return Err(Errno::INVAL.into()),
        Some(new) if limit.hard < new.hard && resource == libc::RLIMIT_NOFILE => {
            return Err(
                kernel.lacks("a higher limit on descriptors, which `max_descriptors` sets", Errno::PERM)
            );
        }
        Some(new) if limit.hard < new.hard => return Err(Errno::PERM.into()),
        Some(new) => *limit = new,
        None => {}
    }
    if limit.soft < previous.soft
        && let Some((_, name)) = IGNORED_LIMITS.iter().find(|(ignored, _)| *ignored == resource as usize)
    {
        kernel.does_without(name);
    }
    kernel.memory.write_optional(old, &previous)?;
    Ok(0)
}

pub(crate) fn getpid(kernel: &mut Kernel) -> Outcome {
    Ok(kernel.pid() as u64)
}

pub(crate) fn gettid(kernel: &mut Kernel) -> Outcome {
    Ok(kernel.tid() as u64)
}

pub(crate) fn getppid(kernel: &mut Kernel) -> Outcome {
    Ok(kernel.process().parent as u64)
}

pub(crate) fn getpgrp(kernel: &mut Kernel) -> Outcome {
    getpgid(kernel, CALLER)
}

pub(crate) fn getpgid(kernel: &mut Kernel, pid: Pid) -> Outcome {
    Ok(kernel.find_process(pid)?.group as u64)
}

pub(crate) fn setpgid(kernel: &mut Kernel, pid: Pid, group: Pid) -> Outcome {
    if group < 0 {
        return Err(Errno::INVAL.into());
    }
    let pid = kernel.find_pid(pid)?;
    let session = kernel.process().session;
    let process = kernel.find_process(pid)?;
    let group = if group == 0 { pid } else { group };
    if pid != kernel.pid() && process.parent != kernel.pid() {
        return Err(Errno::SRCH.into());
    }
    let group_exists =
        kernel.processes.values().any(|other| other.group == group && other.session == session);
    let joins_missing_group = group != pid && !group_exists;
    let leads_session = pid == session;
    if process.session != session || leads_session || joins_missing_group {
        return Err(Errno::PERM.into());
    }
    kernel.find_process_mut(pid)?.group = group;
    Ok(0)
}

pub(crate) fn getsid(kernel: &mut Kernel, pid: Pid) -> Outcome {
    Ok(kernel.find_process(pid)?.session as u64)
}

pub(crate) fn setsid(kernel: &mut Kernel) -> Outcome {
    let pid = kernel.pid();
    if kernel.processes.values().any(|process| process.group == pid) {
        return Err(Errno::PERM.into());
    }
    let process = kernel.process_mut();
    process.group = pid;
    process.session = pid;
    Ok(pid as u64)
}

/// The raw call returns 20 minus the niceness.
pub(crate) fn getpriority(kernel: &mut Kernel, kind: u32, id: Pid) -> Outcome {
    Ok((20 - kernel.find_process(process_of_priority(kind, id)?)?.niceness) as u64)
}

/// The niceness is stored, but doesn't affect scheduling.
pub(crate) fn setpriority(kernel: &mut Kernel, kind: u32, id: Pid, niceness: i32) -> Outcome {
    let process = kernel.find_process_mut(process_of_priority(kind, id)?)?;
    if niceness < 0 {
        return Err(Errno::ACCESS.into());
    }
    process.niceness = niceness.min(NICENESS_MAX);
    Ok(0)
}

/// The process that a priority call refers to. The calling process stands in for a group or a user.
fn process_of_priority(kind: u32, id: Pid) -> Result<Pid, Errno> {
    const PRIO_PROCESS: u32 = 0;
    const PRIO_PGRP: u32 = 1;
    const PRIO_USER: u32 = 2;
    match kind {
        PRIO_PROCESS => Ok(id),
        PRIO_PGRP | PRIO_USER => Ok(CALLER),
        _ => Err(Errno::INVAL),
    }
}

pub(crate) fn set_tid_address(kernel: &mut Kernel, address: Address) -> Outcome {
    kernel.thread_mut().clear_tid = address;
    gettid(kernel)
}

pub(crate) fn arch_prctl(kernel: &mut Kernel, operation: i32, address: Address) -> Outcome {
    const SET_GS: i32 = 0x1001;
    const SET_FS: i32 = 0x1002;
    const GET_FS: i32 = 0x1003;
    const GET_GS: i32 = 0x1004;
    const USER_ADDRESS_BITS: u32 = 47;
    let Context { fs, gs, .. } = kernel.thread().context;
    match operation {
        SET_FS | SET_GS if address >> USER_ADDRESS_BITS != 0 => return Err(Errno::PERM.into()),
        SET_FS => kernel.thread_mut().context.fs = address,
        GET_FS => kernel.memory.write(address, &fs)?,
        GET_GS => kernel.memory.write(address, &gs)?,
        SET_GS => kernel.thread_mut().context.gs = address,
        _ => return Err(Errno::INVAL.into()),
    }
    Ok(0)
}

pub(super) fn thread_name(text: &[u8]) -> [u8; NAME_SIZE] {
    let mut name = [0; NAME_SIZE];
    let length = text.len().min(NAME_SIZE - 1);
    name[..length].copy_from_slice(&text[..length]);
    name
}

/// The persona must be stored, because a program that turns off address randomization keeps re-executing itself until
/// it reads the flag back.
pub(crate) fn personality(kernel: &mut Kernel, persona: u32) -> Outcome {
    const ONLY_READ: u32 = u32::MAX;
    let settings = &mut kernel.process_mut().settings;
    let previous = settings.persona;
    if persona != ONLY_READ {
        settings.persona = persona;
    }
    Ok(previous.into())
}

pub(crate) fn prctl(kernel: &mut Kernel, operation: i32, value: u64) -> Outcome {
    let name = kernel.thread().name;
    let orphan_signal = kernel.process().orphan_signal;
    match operation {
        libc::PR_SET_NAME => {
            // A name that is too long is cut.
            let text = kernel
                .memory
                .read_string(value, NAME_SIZE)
                .or_else(|_| kernel.memory.read_bytes(value, NAME_SIZE - 1))?;
            kernel.thread_mut().name = thread_name(&text);
        }
        libc::PR_GET_NAME => kernel.memory.write(value, &name)?,
        libc::PR_SET_PDEATHSIG if value <= SIGNAL_MAX => kernel.process_mut().orphan_signal = value as i32,
        libc::PR_GET_PDEATHSIG => kernel.memory.write(value, &orphan_signal)?,
        libc::PR_SET_CHILD_SUBREAPER => kernel.process_mut().is_subreaper = value != 0,
        libc::PR_GET_CHILD_SUBREAPER => {
            kernel.memory.write(value, &i32::from(kernel.process().is_subreaper))?
        }
        libc::PR_GET_SECCOMP => {}
        _ if capability_calls::OPERATIONS.contains(&operation) => {
            return capability_calls::control(kernel, operation, value);
        }
        _ => return kernel.process_mut().settings.control(operation, value),
    }
    Ok(0)
}

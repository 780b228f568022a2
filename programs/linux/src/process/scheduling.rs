//! Implements the system calls for a thread's CPU affinity and scheduling policy. Programs can read these settings
//! back, but they don't affect which thread runs.

use super::Pid;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome};
use crate::time::clock::Timespec;

/// The size of a set of processors, in bytes.
const MASK_SIZE: u32 = 8;
const REAL_TIME_PRIORITY_MAX: i32 = 99;

/// A thread's scheduling settings, which new threads inherit.
#[derive(Clone, Copy)]
pub(crate) struct Scheduling {
    /// One bit for each allowed processor, including processors that the machine doesn't have.
    pub(crate) affinity: u64,
    policy: i32,
}

impl Scheduling {
    pub(crate) const DEFAULT: Self = Self { affinity: u64::MAX, policy: libc::SCHED_OTHER };

    /// The processor on which the thread appears to run.
    pub(crate) fn processor(self) -> u32 {
        self.affinity.trailing_zeros()
    }
}

/// The settings of the thread `id`, where 0 means the current thread.
fn scheduling_of(kernel: &mut Kernel, id: Pid) -> Result<&mut Scheduling, Errno> {
    let tid = match id {
        ..0 => return Err(Errno::INVAL),
        0 => kernel.tid(),
        _ => id,
    };
    Ok(&mut kernel.threads.get_mut(&tid).ok_or(Errno::SRCH)?.scheduling)
}

pub(crate) fn sched_yield(kernel: &mut Kernel) -> Outcome {
    let duration = kernel.scheduler.yield_current();
    kernel.clock.spend(duration);
    Ok(0)
}

pub(crate) fn sched_getaffinity(kernel: &mut Kernel, pid: Pid, size: u32, mask: Address) -> Outcome {
    if size == 0 || !size.is_multiple_of(MASK_SIZE) {
        return Err(Errno::INVAL.into());
    }
    let affinity = scheduling_of(kernel, pid).or(Err(Errno::SRCH))?.affinity;
    kernel.memory.write(mask, &(affinity & kernel.machine.processor_mask()))?;
    Ok(MASK_SIZE.into())
}

pub(crate) fn sched_setaffinity(kernel: &mut Kernel, pid: Pid, size: u32, mask: Address) -> Outcome {
    let mut bytes = [0; MASK_SIZE as usize];
    kernel.memory.read_into(mask, &mut bytes[..size.min(MASK_SIZE) as usize])?;
    let affinity = u64::from_le_bytes(bytes) & kernel.machine.processor_mask();
    let scheduling = scheduling_of(kernel, pid).or(Err(Errno::SRCH))?;
    if affinity == 0 {
        return Err(Errno::INVAL.into());
    }
    scheduling.affinity = affinity;
    Ok(0)
}

pub(crate) fn sched_getscheduler(kernel: &mut Kernel, pid: Pid) -> Outcome {
    Ok(scheduling_of(kernel, pid)?.policy as u64)
}

pub(crate) fn sched_setscheduler(kernel: &mut Kernel, pid: Pid, policy: i32, parameters: Address) -> Outcome {
    let priority = kernel.memory.read_optional::<i32>(parameters)?.ok_or(Errno::INVAL)?;
    let scheduling = scheduling_of(kernel, pid)?;
    match (is_real_time(policy & !libc::SCHED_RESET_ON_FORK)?, priority) {
        (false, 0) => scheduling.policy = policy,
        (true, 1..=REAL_TIME_PRIORITY_MAX) => return Err(Errno::PERM.into()),
        _ => return Err(Errno::INVAL.into()),
    }
    Ok(0)
}

pub(crate) fn sched_setparam(kernel: &mut Kernel, pid: Pid, parameters: Address) -> Outcome {
    let policy = scheduling_of(kernel, pid)?.policy;
    sched_setscheduler(kernel, pid, policy, parameters)
}

/// Reports zero, because no thread has a fixed time slice.
pub(crate) fn sched_rr_get_interval(kernel: &mut Kernel, pid: Pid, interval: Address) -> Outcome {
    scheduling_of(kernel, pid)?;
    kernel.memory.write(interval, &Timespec::default())?;
    Ok(0)
}

pub(crate) fn sched_getparam(kernel: &mut Kernel, pid: Pid, parameters: Address) -> Outcome {
    scheduling_of(kernel, pid)?;
    kernel.memory.write(parameters, &0_i32)?;
    Ok(0)
}

pub(crate) fn sched_get_priority_min(_: &mut Kernel, policy: i32) -> Outcome {
    Ok(is_real_time(policy)?.into())
}

pub(crate) fn sched_get_priority_max(_: &mut Kernel, policy: i32) -> Outcome {
    Ok(if is_real_time(policy)? { REAL_TIME_PRIORITY_MAX as u64 } else { 0 })
}

fn is_real_time(policy: i32) -> Result<bool, Errno> {
    match policy {
        libc::SCHED_FIFO | libc::SCHED_RR => Ok(true),
        libc::SCHED_OTHER | libc::SCHED_BATCH | libc::SCHED_IDLE => Ok(false),
        _ => Err(Errno::INVAL),
    }
}

pub(crate) fn getcpu(kernel: &mut Kernel, processor: Address, node: Address) -> Outcome {
    kernel.memory.write_optional(processor, &kernel.thread().scheduling.processor())?;
    kernel.memory.write_optional(node, &0_u32)?;
    Ok(0)
}

//! The processors and the policy of a thread. A program reads them back, but they do not change which thread runs.

use super::Pid;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome};

pub(crate) fn sched_yield(kernel: &mut Kernel) -> Outcome {
    let duration = kernel.scheduler.yield_current();
    kernel.clock.spend(duration);
    Ok(0)
}

pub(crate) fn sched_getaffinity(kernel: &mut Kernel, pid: Pid, size: u32, mask: Address) -> Outcome {
    if size == 0 || !size.is_multiple_of(8) {
        return Err(Errno::INVAL.into());
    }
    kernel.find_process(pid)?;
    kernel.memory.write(mask, &kernel.machine.processor_mask())?;
    Ok(8)
}

/// A valid mask has no effect.
pub(crate) fn sched_setaffinity(kernel: &mut Kernel, pid: Pid, size: u32, mask: Address) -> Outcome {
    let mut bytes = [0; 8];
    kernel.memory.read_into(mask, &mut bytes[..size.min(8) as usize])?;
    kernel.find_process(pid)?;
    if u64::from_le_bytes(bytes) & kernel.machine.processor_mask() == 0 {
        Err(Errno::INVAL.into())
    } else {
        Ok(0)
    }
}

pub(crate) fn sched_setscheduler(_: &mut Kernel, _: Pid, policy: i32) -> Outcome {
    if is_real_time(policy & !libc::SCHED_RESET_ON_FORK)? { Err(Errno::PERM.into()) } else { Ok(0) }
}

pub(crate) fn sched_getparam(kernel: &mut Kernel, pid: Pid, parameters: Address) -> Outcome {
    kernel.find_process(pid)?;
    kernel.memory.write(parameters, &0_i32)?;
    Ok(0)
}

pub(crate) fn sched_get_priority_min(_: &mut Kernel, policy: i32) -> Outcome {
    Ok(is_real_time(policy)?.into())
}

pub(crate) fn sched_get_priority_max(_: &mut Kernel, policy: i32) -> Outcome {
    Ok(if is_real_time(policy)? { 99 } else { 0 })
}

fn is_real_time(policy: i32) -> Result<bool, Errno> {
    match policy {
        libc::SCHED_FIFO | libc::SCHED_RR => Ok(true),
        libc::SCHED_OTHER | libc::SCHED_BATCH | libc::SCHED_IDLE => Ok(false),
        _ => Err(Errno::INVAL),
    }
}

pub(crate) fn getcpu(kernel: &mut Kernel, processor: Address, node: Address) -> Outcome {
    kernel.memory.write_optional(processor, &0_u32)?;
    kernel.memory.write_optional(node, &0_u32)?;
    Ok(0)
}

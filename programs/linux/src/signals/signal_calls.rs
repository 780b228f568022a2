//! Implements the system calls that send, block and wait for signals, and that install their handlers.

use super::{Action, SET_SIZE, SIGNALS, SignalInfo, UNBLOCKABLE, bit};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Wait};
use crate::process::scheduler::Channel;
use crate::process::{INIT, Pid};
use crate::time::clock::Timespec;

pub(crate) fn sigaction(kernel: &mut Kernel, signal: i32, new: Address, old: Address, size: u64) -> Outcome {
    let new = kernel.memory.read_optional::<Action>(new)?;
    if size != SET_SIZE || !SIGNALS.contains(&signal) || (new.is_some() && bit(signal) & UNBLOCKABLE != 0) {
        return Err(Errno::INVAL.into());
    }
    let pid = kernel.pid();
    let signals = &mut kernel.process_mut().signals;
    let previous = signals.action(signal);
    if let Some(new) = new {
        signals.actions[signal as usize - 1] = Action { mask: new.mask & !UNBLOCKABLE, ..new };
        if signals.ignores(signal) {
            signals.pending.discard(signal);
            for tid in &kernel.processes[&pid].threads {
                let thread = kernel.threads.get_mut(tid).expect("the process has this thread");
                thread.signals.pending.discard(signal);
            }
        }
    }
    kernel.memory.write_optional(old, &previous)?;
    Ok(0)
}

pub(crate) fn sigprocmask(kernel: &mut Kernel, how: i32, new: Address, old: Address, size: u64) -> Outcome {
    if size != SET_SIZE {
        return Err(Errno::INVAL.into());
    }
    let previous = kernel.thread().signals.mask;
    if let Some(set) = kernel.memory.read_optional::<u64>(new)? {
        kernel.set_signal_mask(match how {
            libc::SIG_BLOCK => previous | set,
            libc::SIG_UNBLOCK => previous & !set,
            libc::SIG_SETMASK => set,
            _ => return Err(Errno::INVAL.into()),
        });
    }
    kernel.memory.write_optional(old, &previous)?;
    Ok(0)
}

pub(crate) fn sigpending(kernel: &mut Kernel, set: Address, size: usize) -> Outcome {
    let pending = (kernel.pending_signals() & kernel.thread().signals.mask).to_le_bytes();
    kernel.memory.write_bytes(set, pending.get(..size).ok_or(Errno::INVAL)?)?;
    Ok(0)
}

pub(crate) fn pause(_: &mut Kernel) -> Outcome {
    Err(Wait::forever().never_restarted().into())
}

pub(crate) fn sigsuspend(kernel: &mut Kernel, mask: Address, size: u64) -> Outcome {
    // Check the pointer here, because `use_signal_mask` accepts null.
    kernel.read_signal_set(mask, size)?;
    kernel.use_signal_mask(mask, size)?;
    pause(kernel)
}

pub(crate) fn sigtimedwait(
    kernel: &mut Kernel,
    set: Address,
    information: Address,
    timeout: Address,
    size: u64,
) -> Outcome {
    kernel.check_pause()?;
    let set = kernel.read_signal_set(set, size)? & !UNBLOCKABLE;
    let timeout = kernel.memory.read_optional(timeout)?.map(Timespec::nanoseconds).transpose()?;
    if let Some(taken) = kernel.take_signal(set) {
        kernel.memory.write_optional(information, &taken)?;
        return Ok(taken.signal as u64);
    }
    match timeout.map(|timeout| kernel.attempt().began + timeout) {
        Some(deadline) if deadline <= kernel.clock.now() => Err(Errno::AGAIN.into()),
        deadline => Err(Wait::on(Channel::SIGNALS).until(deadline).failing_after_pause().into()),
    }
}

pub(crate) fn kill(kernel: &mut Kernel, target: Pid, signal: i32) -> Outcome {
    let own = kernel.pid();
    let group = kernel.process().group;
    let pids = match target {
        1.. => vec![kernel.find_pid(target)?],
        0 => kernel.pids(|process| process.group == group),
        -1 => kernel.processes.keys().copied().filter(|pid| ![own, INIT].contains(pid)).collect(),
        _ => kernel.pids(|process| process.group == target.wrapping_neg()),
    };
    let information = from_caller(kernel, signal, libc::SI_USER);
    // The call succeeds if at least one process receives the signal.
    let outcomes = pids.into_iter().map(|pid| send(kernel, pid, None, information));
    outcomes.reduce(Outcome::or).unwrap_or(Err(Errno::SRCH.into()))
}

fn from_caller(kernel: &Kernel, signal: i32, code: i32) -> SignalInfo {
    SignalInfo {
        user: kernel.credentials().user.real,
        ..SignalInfo::from_process(signal, code, kernel.pid())
    }
}

pub(crate) fn tkill(kernel: &mut Kernel, tid: Pid, signal: i32) -> Outcome {
    let pid = kernel.threads.get(&tid).map_or(tid, |thread| thread.pid);
    tgkill(kernel, pid, tid, signal)
}

pub(crate) fn tgkill(kernel: &mut Kernel, pid: Pid, tid: Pid, signal: i32) -> Outcome {
    send(kernel, pid, Some(tid), from_caller(kernel, signal, libc::SI_TKILL))
}

pub(crate) fn sigqueueinfo(kernel: &mut Kernel, pid: Pid, signal: i32, information: Address) -> Outcome {
    let information = SignalInfo { signal, ..kernel.memory.read(information)? };
    send(kernel, kernel.find_pid(pid)?, None, information)
}

pub(crate) fn tgsigqueueinfo(
    kernel: &mut Kernel,
    pid: Pid,
    tid: Pid,
    signal: i32,
    information: Address,
) -> Outcome {
    let information = SignalInfo { signal, ..kernel.memory.read(information)? };
    send(kernel, pid, Some(tid), information)
}

/// Checks permissions and sends a signal. Signal 0 only checks that the receiver exists.
fn send(kernel: &mut Kernel, pid: Pid, tid: Option<Pid>, information: SignalInfo) -> Outcome {
    if pid <= 0 || tid.is_some_and(|tid| tid <= 0) {
        return Err(Errno::INVAL.into());
    } else if tid.is_some_and(|tid| kernel.threads.get(&tid).is_none_or(|thread| thread.pid != pid)) {
        return Err(Errno::SRCH.into());
    } else if information.signal != 0 && !SIGNALS.contains(&information.signal) {
        return Err(Errno::INVAL.into());
    } else if pid != kernel.pid() && !kernel.credentials().may_signal(kernel.credentials_of(pid)) {
        return Err(Errno::PERM.into());
    }
    kernel.send_signal(pid, tid, information);
    Ok(0)
}

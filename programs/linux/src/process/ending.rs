//! Ends threads and processes, and implements the `wait` calls through which parents collect their children.

use super::{Exit, INIT, Pid, Process, Thread};
use crate::io;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Wait};
use crate::process::scheduler::Channel;
use crate::signals::SignalInfo;
use crate::time::clock::Usage;
use bytemuck::Zeroable;
use libc::{WCONTINUED, WEXITED, WNOHANG, WNOWAIT, WSTOPPED};

/// The options that select children by the thread that created them or by their exit signal. They make no difference
/// here.
const THREAD_OPTIONS: i32 = libc::__WALL | libc::__WCLONE | libc::__WNOTHREAD;

// The values of `wait4`'s first argument that aren't ids. Any other negative value selects a group.
const ANY_CHILD: Pid = -1;
const OWN_GROUP: Pid = 0;

impl Kernel {
    /// Removes a thread from the current process.
    pub(super) fn remove_thread(&mut self, tid: Pid) -> Box<Thread> {
        self.release_futexes(tid);
        self.scheduler.remove(tid);
        let thread = self.threads.remove(&tid).expect("the process has this thread");
        let process = self.processes.get_mut(&thread.pid).expect("a thread has a process");
        process.threads.remove(&tid);
        process.cpu_time += thread.cpu_time;
        thread
    }

    /// Ends the current process. Afterwards no thread is current.
    pub(crate) fn end_process(&mut self, exit: Exit) {
        self.inspect_end(exit);
        let pid = self.pid();
        self.trace_line(pid, || format!("ends with {exit}"));
        let process = self.process_mut();
        process.exit = Some(exit);
        process.holds_parent = false;
        process.timers.clear();
        let job = process.job;
        for tid in process.threads.clone() {
            self.remove_thread(tid);
        }
        self.memory.leave_space();
        io::exit(self, pid);
        io::unlock_unmapped(self);
        self.orphan_children(pid);
        self.scheduler.wake(Channel::CHILDREN);
        self.tell_parent(pid, exit);
        if pid == job {
            self.job_exits.insert(pid, exit);
        }
    }

    /// Signals the parent. The ended process stays as a zombie only if its parent may wait for it.
    fn tell_parent(&mut self, pid: Pid, exit: Exit) {
        let Process { parent, exit_signal, .. } = self.processes[&pid];
        if self.processes.get(&parent).is_none_or(|parent| parent.signals.ignores_children()) {
            self.processes.remove(&pid);
        }
        self.send_signal(parent, None, SignalInfo::from_child(exit_signal, pid, exit));
    }

    /// Gives the children of an ended process a new parent: the nearest subreaper, or else process 1 or the driver.
    fn orphan_children(&mut self, parent: Pid) {
        let ancestors = std::iter::successors(Some(parent), |pid| Some(self.processes.get(pid)?.parent));
        let reaper =
            ancestors.skip(1).find(|pid| self.processes.get(pid).is_some_and(|process| process.is_subreaper));
        // Only orphans of the server's own job go to its process 1. The driver kills its other commands at moments when
        // Docker wouldn't, and a server could mistake such a child for one of its own.
        let goes_to_init = parent != INIT && self.processes[&parent].job == INIT;
        let reaper = reaper.unwrap_or(if goes_to_init { INIT } else { self.driver_pid() });
        for pid in self.pids(|process| process.parent == parent) {
            let child = self.processes.get_mut(&pid).expect("it was just listed");
            child.parent = reaper;
            child.exit_signal = libc::SIGCHLD;
            match (child.exit, child.orphan_signal) {
                (Some(exit), _) => self.tell_parent(pid, exit),
                (None, signal) => {
                    self.send_signal(pid, None, SignalInfo::from_process(signal, libc::SI_USER, parent))
                }
            }
        }
    }

    /// Waits for a child to end. `chosen` selects children as in `wait4`. Returns `None` only with `WNOHANG`.
    fn wait_for_child(&mut self, chosen: Pid, options: i32, usage: Address) -> Result<Option<(Pid, Exit)>> {
        let parent = self.pid();
        let group = self.process().group;
        let is_chosen = |pid: Pid, child: &Process| match chosen {
            ANY_CHILD => true,
            OWN_GROUP => child.group == group,
            ..0 => child.group == chosen.wrapping_neg(),
            _ => pid == chosen,
        };
        let children =
            || self.processes.iter().filter(|(pid, child)| child.parent == parent && is_chosen(**pid, child));
        if children().next().is_none() {
            return Err(Errno::CHILD.into());
        }
        let ended = children().find_map(|(pid, child)| Some((*pid, child.exit?, child.cpu_time)));
        let reportable = if options & WEXITED != 0 { ended } else { None };
        let Some((pid, exit, cpu_time)) = reportable else {
            return if options & WNOHANG == 0 { Err(Wait::on(Channel::CHILDREN).into()) } else { Ok(None) };
        };
        if options & WNOWAIT == 0 {
            self.processes.remove(&pid);
        }
        self.memory.write_optional(usage, &Usage::of(cpu_time))?;
        Ok(Some((pid, exit)))
    }
}

pub(crate) fn exit(kernel: &mut Kernel, code: u8) -> Outcome {
    if kernel.process().threads.len() == 1 {
        return exit_group(kernel, code);
    }
    let thread = kernel.remove_thread(kernel.tid());
    kernel.offer_pending_signals(thread.pid);
    Ok(0)
}

pub(crate) fn exit_group(kernel: &mut Kernel, code: u8) -> Outcome {
    kernel.note_exit(code);
    kernel.end_process(Exit::Code(code));
    Ok(0)
}

pub(crate) fn wait4(
    kernel: &mut Kernel,
    chosen: Pid,
    status: Address,
    options: i32,
    usage: Address,
) -> Outcome {
    if options & !(WNOHANG | WSTOPPED | WCONTINUED | THREAD_OPTIONS) != 0 {
        return Err(Errno::INVAL.into());
    }
    let Some((pid, exit)) = kernel.wait_for_child(chosen, options | WEXITED, usage)? else { return Ok(0) };
    let word = match exit {
        Exit::Code(code) => i32::from(code) << 8,
        Exit::Signal(signal) => signal,
    };
    kernel.memory.write_optional(status, &word)?;
    Ok(pid as u64)
}

pub(crate) fn waitid(
    kernel: &mut Kernel,
    kind: u32,
    id: Pid,
    information: Address,
    options: i32,
    usage: Address,
) -> Outcome {
    const STATES: i32 = WEXITED | WSTOPPED | WCONTINUED;
    let has_unknown_options = options & !(STATES | WNOHANG | WNOWAIT | THREAD_OPTIONS) != 0;
    if options & STATES == 0 || has_unknown_options {
        return Err(Errno::INVAL.into());
    }
    let chosen = match (kind, id) {
        (libc::P_ALL, _) => ANY_CHILD,
        (libc::P_PID, 1..) => id,
        (libc::P_PGID, 0..) => -id,
        _ => return Err(Errno::INVAL.into()),
    };
    let ended = kernel.wait_for_child(chosen, options, usage)?;
    let ended =
        ended.map_or(SignalInfo::zeroed(), |(pid, exit)| SignalInfo::from_child(libc::SIGCHLD, pid, exit));
    kernel.memory.write_optional(information, &ended)?;
    Ok(0)
}

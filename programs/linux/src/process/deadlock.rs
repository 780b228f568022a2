//! Detects that no thread of a host can ever run again, and collects the stacks that show where each one waits.

use super::{Pid, Preparation, Process};
use crate::kernel::Kernel;
use crate::process::scheduler::Channel;
use crate::{calls, io};

impl Kernel {
    /// Whether threads are waiting, and nothing can wake them: no timer, disk or network event. Processes that wait for
    /// clients or for SIGTERM are idle rather than deadlocked.
    pub(crate) fn is_deadlocked(&self) -> bool {
        let scheduler = &self.scheduler;
        if !scheduler.is_idle() || scheduler.next_alarm().is_some() || io::is_syncing(self) {
            return false;
        }
        let mut channels = self.threads.keys().flat_map(|tid| scheduler.channels_of(*tid));
        let awaits_client = io::is_reachable(self) && channels.any(|channel| *channel != Channel::CHILDREN);
        let running = || self.processes.iter().filter(|(_, process)| process.exit.is_none());
        let has_child = |pid: Pid| running().any(|(_, child)| child.parent == pid);
        running().next().is_some()
            && !awaits_client
            && !running().any(|(pid, process)| self.awaits_signal(process) && !has_child(*pid))
    }

    fn awaits_signal(&self, process: &Process) -> bool {
        let pauses = |tid: &Pid| self.scheduler.channels_of(*tid).is_empty() && !self.futexes.has(*tid);
        self.expects_signal(process, libc::SIGTERM) || process.threads.iter().any(pauses)
    }

    /// Wakes each thread to add its stack to `stacks`, which requires its own address space. The thread then waits
    /// again.
    pub(crate) fn ask_for_stacks(&mut self) {
        for tid in Vec::from_iter(self.threads.keys().copied()) {
            self.threads.get_mut(&tid).expect("it was just listed").preparation =
                Some(Preparation::NoteStack);
        }
        self.scheduler.wake_all();
    }

    pub(super) fn note_stack(&mut self) {
        let tid = self.tid();
        let call = calls::SystemCall::of(&self.thread().context.registers).name();
        let program = String::from_utf8_lossy(&self.process().program);
        let text =
            format!("thread {tid} of {program} waits in `{call}`: {}\n{}", self.source_place(), self.stack());
        self.stacks.insert(tid, text);
    }
}

//! Manages a gdb session with one process: how the session begins and ends, and when the process stops.
//!
//! Only the seed decides which thread runs. A thread that gdb wants to hold back therefore still runs, but never stops.

use super::loaded_files::real_path;
use super::packets::Packets;
use super::traps::Traps;
use crate::kernel::Kernel;
use crate::memory::{Address, MappedFile, PAGE};
use crate::process::{Exit, Pid};
use seaworthy_wire::inspection::{GDB_SOCKET, READY_SOCKET, SYSROOT};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

pub(super) struct Debugger {
    pub(super) packets: Packets,
    pub(super) folder: PathBuf,
    pub(super) pid: Pid,
    /// The thread that stopped most recently.
    pub(super) stopped_thread: Pid,
    pub(super) stop_cause: Cause,
    /// The thread whose registers gdb reads.
    pub(super) selected: Pid,
    pub(super) breakpoints: BTreeSet<Address>,
    /// The last seen contents of each watchpoint, by address and length.
    pub(super) watchpoints: BTreeMap<(Address, u64), Vec<u8>>,
    /// The threads that may stop; `None` for all.
    pub(super) resumed: Option<BTreeSet<Pid>>,
    /// The threads that stop after one instruction, each with that instruction's address until it has run.
    pub(super) stepping: BTreeMap<Pid, Option<Address>>,
}

/// Why a process has stopped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    BetweenSteps,
    /// The process is ending, possibly because of a crash signal.
    End(Option<i32>),
    // For the remaining causes, the current thread is about to run an instruction.
    Step,
    Breakpoint,
    Watchpoint(Address),
    Interrupt,
}

impl Cause {
    pub(super) fn signal(self) -> i32 {
        match self {
            Self::End(Some(signal)) => signal,
            Self::Interrupt => libc::SIGINT,
            _ => libc::SIGTRAP,
        }
    }
}

impl Debugger {
    pub(super) fn stop_packet(&self) -> String {
        let tid = self.stopped_thread;
        let cause = self.stop_cause;
        let detail = match cause {
            Cause::Breakpoint => "swbreak:;".to_owned(),
            Cause::Watchpoint(address) => format!("watch:{address:x};"),
            _ => String::new(),
        };
        format!("T{:02x}thread:{tid:x};{detail}", signal_of_gdb(cause.signal()))
    }

    fn may_stop(&self, pid: Pid, tid: Pid) -> bool {
        self.pid == pid && self.resumed.as_ref().is_none_or(|resumed| resumed.contains(&tid))
    }
}

impl Kernel {
    /// Waits for gdb to connect, and returns when gdb resumes the process.
    pub(super) fn begin_debugging(&mut self, folder: PathBuf, tid: Pid, cause: Cause) -> io::Result<()> {
        let pid = self.threads[&tid].pid;
        // Only the link in the sysroot is needed here, not the path.
        self.path_for_gdb(&*self.executable_of(pid)?, &folder)?;
        if let Some((name, file)) = self.linker_of(pid) {
            self.add_to_sysroot(&folder, name.as_ref(), &real_path(&file, &folder)?)?;
        }
        let listener = UnixListener::bind(folder.join(GDB_SOCKET))?;
        UnixStream::connect(folder.join(READY_SOCKET))?;
        self.serve(Box::new(Debugger {
            packets: Packets::new(listener.accept()?.0),
            folder,
            pid,
            stopped_thread: tid,
            stop_cause: cause,
            selected: tid,
            breakpoints: BTreeSet::new(),
            watchpoints: BTreeMap::new(),
            resumed: None,
            stepping: BTreeMap::new(),
        }));
        Ok(())
    }

    /// The real path of a file, which is also linked into gdb's sysroot.
    pub(super) fn path_for_gdb(&self, file: &MappedFile, folder: &Path) -> io::Result<PathBuf> {
        let real = real_path(file, folder)?;
        self.add_to_sysroot(folder, &real, &real)?;
        Ok(real)
    }

    /// Links `name` in gdb's sysroot to the `real` file. gdb opens the dynamic linker by the path in the program, and
    /// would set breakpoints in the wrong places if it found the real machine's linker there.
    fn add_to_sysroot(&self, folder: &Path, name: &Path, real: &Path) -> io::Result<()> {
        let mut link = folder.join(SYSROOT);
        link.extend(name.components().filter(|part| matches!(part, Component::Normal(_))));
        if self.machine.root == Path::new("/") || link.exists() {
            return Ok(());
        }
        fs::create_dir_all(link.parent().expect("it is in the folder"))?;
        std::os::unix::fs::symlink(real, link)
    }

    /// Whether gdb is attached to the current process.
    pub(super) fn is_debugged(&self) -> bool {
        self.inspection.debugger.as_ref().is_some_and(|debugger| debugger.pid == self.pid())
    }

    /// Stops and serves gdb, if gdb wants the current thread to stop before its next instruction.
    pub(super) fn stop_for_debugger(&mut self) {
        let pid = self.pid();
        let tid = self.tid();
        let rip = self.thread().context.registers.rip;
        let Some(debugger) = &mut self.inspection.debugger else { return };
        if !debugger.may_stop(pid, tid) {
            return;
        }
        let mut changed = None;
        for ((address, _), known) in &mut debugger.watchpoints {
            let mut bytes = known.clone();
            if self.memory.peek_into(*address, &mut bytes).is_ok() && bytes != *known {
                changed = Some(*address);
                *known = bytes;
            }
        }
        let cause = match (changed, debugger.stepping.get(&tid)) {
            (Some(address), _) => Cause::Watchpoint(address),
            // A step is also over if the thread has moved on, because the kernel may have carried out the instruction.
            (_, Some(from)) if *from != Some(rip) => Cause::Step,
            _ if debugger.breakpoints.contains(&rip) => Cause::Breakpoint,
            _ if debugger.packets.is_interrupted() => Cause::Interrupt,
            _ => return,
        };
        self.report_stop(cause);
    }

    pub(super) fn report_stop(&mut self, cause: Cause) {
        let Some(mut debugger) = self.inspection.debugger.take() else { return };
        debugger.stopped_thread = self.tid();
        debugger.stop_cause = cause;
        debugger.selected = self.tid();
        debugger.packets.send(debugger.stop_packet());
        self.serve(debugger);
    }

    pub(super) fn traps_of_debugger(&self) -> Traps {
        let debugger =
            self.inspection.debugger.as_ref().filter(|debugger| debugger.may_stop(self.pid(), self.tid()));
        let pages =
            |&(start, length): &(Address, u64)| (start - start % PAGE..start + length).step_by(PAGE as usize);
        debugger.map_or_else(Traps::default, |debugger| Traps {
            breakpoints: debugger.breakpoints.clone(),
            watched_pages: debugger.watchpoints.keys().flat_map(pages).collect(),
            is_stepping: debugger.stepping.contains_key(&self.tid()),
        })
    }

    pub(super) fn finish_step_of_debugger(&mut self) {
        if let Some(debugger) = &mut self.inspection.debugger {
            debugger.stepping.insert(self.scheduler.current, None);
        }
    }

    pub(super) fn end_debugging(&mut self, text: &str, exit: Exit) {
        let Some(mut debugger) = self.inspection.debugger.take() else { return };
        debugger.packets.send(format!("O{}", const_hex::encode(format!("{text}\n"))));
        debugger.packets.send(match exit {
            Exit::Code(code) => format!("W{code:02x}"),
            Exit::Signal(signal) => format!("X{:02x}", signal_of_gdb(signal)),
        });
    }
}

/// Converts a signal to gdb's numbering, which follows BSD.
fn signal_of_gdb(signal: i32) -> i32 {
    const UNKNOWN: i32 = 143;
    match signal {
        libc::SIGBUS => 10,
        libc::SIGSYS => 12,
        libc::SIGUSR1 => 30,
        libc::SIGUSR2 => 31,
        ..=libc::SIGTERM | libc::SIGXCPU..=libc::SIGPROF => signal,
        _ => UNKNOWN,
    }
}

//! Skips dynamic linking when a program starts again, by resuming from a snapshot that was taken just after relocation.
//!
//! At that moment, no constructor has run yet. The memory depends only on the files that the linker read, its
//! environment variables, the positions of the tables on the stack, and the thread's id. The snapshot is kept only if
//! none of those files can change. Each start gets its own arguments, variables and random bytes, and only the stack
//! canary and pointer guard repeat.
//!
//! Snapshots outlast a restart of the node if the simulator keeps the host's process, which it does under `host_shortcuts`.

use super::loader::{AuxiliaryEntries, Program};
use super::{Pid, attributes::Limit};
use crate::io::LinkerPath;
use crate::kernel::Kernel;
use crate::machine::OPERATOR;
use crate::memory::{Address, Family, Snapshot, SpaceId};
use crate::outcome::Result;
use crate::real::cpu::Context;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use syscalls::Sysno;

/// The most snapshots that a host keeps. Any further programs are linked at every start.
const SNAPSHOTS_MAX: usize = 24;

/// The linker is made to return to this address. Nothing can be mapped there, so the return traps.
const RETURN_TRAP: Address = 0x10;

/// The entry of glibc's linker: `mov rdi, rsp` and `call _dl_start`. The constructors run after that call.
const GLIBC_ENTRY: [u8; 4] = [0x48, 0x89, 0xe7, 0xe8];

// The bounds of the stack space that a snapshot reserves for the text of arguments and variables.
const ROOM_MIN: usize = 4 << 10;
const ROOM_MAX: usize = 256 << 10;

/// The prefixes of the environment variables that affect the linker.
const LINKER_VARIABLES: [&[u8]; 3] = [b"LD_", b"MALLOC_", b"GLIBC_TUNABLES="];
/// The `LD_` variables that are safe for a snapshot. With any other, the linker runs user code or keeps a pointer to
/// its text.
const SAFE_VARIABLES: [&[u8]; 3] = [b"LD_LIBRARY_PATH=", b"LD_PRELOAD=", b"LD_BIND_NOW="];

/// The system calls that the linker may make, because a [`Linked`] captures all their effects.
const REPRODUCIBLE_CALLS: &[Sysno] = {
    use Sysno::*;
    &[
        open,
        openat,
        close,
        read,
        pread64,
        lseek,
        access,
        stat,
        fstat,
        newfstatat,
        readlink,
        readlinkat,
        brk,
        mmap,
        mprotect,
        munmap,
        arch_prctl,
        set_tid_address,
        set_robust_list,
        rseq,
        prlimit64,
        uname,
        getrandom,
    ]
};

#[derive(Default)]
pub(crate) struct LinkedPrograms {
    /// The inodes of the executables that have started. Except on a client, most start only once and need no snapshot.
    started: BTreeSet<u64>,
    snapshots: BTreeMap<Key, Rc<Linked>>,
    /// The snapshots from before the node restarted that no program has used since. Their keys have `changes` set to 0.
    earlier: BTreeMap<Key, Rc<Linked>>,
}

impl LinkedPrograms {
    /// Moves the snapshots to `earlier`, because the node is about to restart.
    pub(crate) fn set_aside(&mut self) {
        if SNAPSHOTS_MAX < self.earlier.len() + self.snapshots.len() {
            self.earlier.clear();
        }
        let snapshots = std::mem::take(&mut self.snapshots).into_iter();
        self.earlier.extend(snapshots.map(|(key, linked)| (key.without_changes(), linked)));
    }

    /// Records a start of an executable, and returns whether it has started before.
    fn note_start(&mut self, inode: u64) -> bool {
        !self.started.insert(inode)
    }

    /// The families of the snapshots that were set aside.
    pub(crate) fn families(&self) -> Vec<Family> {
        self.earlier.values().filter_map(|linked| linked.memory.family()).collect()
    }
}

/// Starts with equal keys can share a snapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    inodes: Vec<u64>,
    /// The numbers of arguments and of variables.
    counts: [usize; 2],
    /// The stack space reserved for their text, in bytes.
    pub(super) room: usize,
    linker_variables: Vec<Vec<u8>>,
    limits: [u64; 16],
    /// The user and the groups, which decide what the linker can read.
    ids: ([u32; 4], Vec<u32>),
    /// How often a name that the linker used in a writable root has changed.
    changes: u64,
}

/// A snapshot of a linked program, with the thread state that is needed to resume it.
struct Linked {
    memory: Snapshot,
    context: Context,
    auxiliary: AuxiliaryEntries,
    clear_tid: Address,
    robust_list: Address,
    /// The virtual nanoseconds that linking has taken.
    time: u64,
    paths: Vec<LinkerPath>,
}

/// The state of a thread that is being linked for a snapshot.
pub(crate) struct Linking {
    /// The snapshot's key. It becomes `None` once the linker does something that a snapshot can't reproduce.
    key: Option<Key>,
    auxiliary: AuxiliaryEntries,
    resumes_at: Address,
    paths: Vec<LinkerPath>,
}

impl Key {
    fn without_changes(&self) -> Self {
        Self { changes: 0, ..self.clone() }
    }

    /// The key of a start, or `None` if a snapshot isn't safe for it.
    fn of(program: &Program, limits: &[Limit; 16], changes: u64) -> Option<Self> {
        let has_start = |text: &[u8], starts: &[&[u8]]| starts.iter().any(|start| text.starts_with(start));
        let variables = program.environment.iter().filter(|text| has_start(text, &LINKER_VARIABLES));
        let are_variables_safe =
            variables.clone().all(|text| !text.starts_with(b"LD_") || has_start(text, &SAFE_VARIABLES));
        let files =
            program.interpreter.iter().chain([&program.executable]).map(|executable| &executable.file);
        let room = program.text_length().next_power_of_two().max(ROOM_MIN);
        let can_files_change = files.clone().any(|file| !file.is_input);
        if !are_variables_safe || ROOM_MAX < room || can_files_change {
            return None;
        }
        Some(Self {
            inodes: files.map(|file| file.inode).collect(),
            counts: [program.arguments.len(), program.environment.len()],
            room,
            linker_variables: variables.cloned().collect(),
            limits: limits.map(|limit| limit.soft),
            ids: (program.credentials.shown_ids(), program.credentials.groups.clone()),
            changes,
        })
    }
}

impl Kernel {
    /// Gives a program its key, and chooses the space in which it will be loaded.
    pub(super) fn space_for(&mut self, program: &mut Program, limits: &[Limit; 16]) -> SpaceId {
        // A client repeats all its commands. On other hosts, a program gets a snapshot only from its second start on.
        let is_client = OPERATOR < self.machine.host;
        let will_repeat = is_client || self.linked.note_start(program.executable.file.inode);
        program.key = if will_repeat && !program.credentials.is_set_id() {
            Key::of(program, limits, self.io.linker_names.changes)
        } else {
            None
        };
        let LinkedPrograms { snapshots, earlier, .. } = &self.linked;
        let linked = program
            .key
            .as_ref()
            .and_then(|key| snapshots.get(key).or_else(|| earlier.get(&key.without_changes())));
        self.memory.new_space(linked.and_then(|linked| linked.memory.family()))
    }

    fn snapshot_of(&mut self, program: &Program) -> Option<Rc<Linked>> {
        let key = program.key.as_ref()?;
        if let Some(earlier) = self.linked.earlier.remove(&key.without_changes())
            && earlier.paths.iter().all(|path| path.is_unchanged(self))
        {
            self.linked.snapshots.insert(key.clone(), earlier);
        }
        self.linked.snapshots.get(key).cloned()
    }

    /// Resumes the current thread from the program's snapshot. Returns false if there is none.
    pub(super) fn resume_linked(&mut self, program: &Program) -> Result<bool> {
        let Some(linked) = self.snapshot_of(program) else { return Ok(false) };
        self.trace_line(self.tid(), || "goes on after the dynamic linker of an earlier start".into());
        self.memory.restore(&linked.memory);
        self.fill_stack(program, &linked.auxiliary)?;
        self.memory.write_optional(linked.clear_tid, &self.tid())?;
        self.clock.spend(linked.time);
        let thread = self.thread_mut();
        thread.clear_tid = linked.clear_tid;
        thread.robust_list = linked.robust_list;
        thread.context = linked.context.clone();
        thread.cpu_time = linked.time;
        Ok(true)
    }

    /// Arranges a snapshot of a program that has just been mapped. Without glibc's linker, the snapshot is taken at
    /// once.
    pub(super) fn begin_linking(&mut self, program: &Program, auxiliary: AuxiliaryEntries) -> Result<()> {
        let Some(key) = program.key.clone() else { return Ok(()) };
        let mut registers = self.thread().context.registers;
        match self.memory.peek::<[[u8; 4]; 2]>(registers.rip) {
            Ok([GLIBC_ENTRY, distance]) if program.interpreter.is_some() => {
                // Emulate the two instructions, but make the call return to `RETURN_TRAP`.
                let resumes_at = registers.rip + (GLIBC_ENTRY.len() + distance.len()) as u64;
                registers.rip = resumes_at.wrapping_add_signed(i32::from_le_bytes(distance).into());
                registers.rdi = registers.rsp;
                registers.rsp -= size_of::<Address>() as u64;
                self.memory.write(registers.rsp, &RETURN_TRAP)?;
                self.thread_mut().context.registers = registers;
                self.thread_mut().linking =
                    Some(Box::new(Linking { key: Some(key), auxiliary, resumes_at, paths: Vec::new() }));
            }
            _ => self.keep_linked(key, auxiliary, Vec::new()),
        }
        Ok(())
    }

    /// Whether the current thread is being linked for a snapshot.
    pub(crate) fn is_linking(&self) -> bool {
        self.threads.get(&self.tid()).is_some_and(|thread| thread.linking.is_some())
    }

    pub(crate) fn note_linker_paths(&mut self, paths: impl IntoIterator<Item = LinkerPath>) {
        if let Some(linking) = &mut self.thread_mut().linking {
            linking.paths.extend(paths);
        }
    }

    /// Cancels the pending snapshot if the current thread's last call can't be reproduced. It must follow every call.
    pub(crate) fn check_linker_call(&mut self, number: u64) {
        let is_changeable = self.io.has_used_changeable_path;
        if let Some(linking) = &mut self.thread_mut().linking
            && (is_changeable || !REPRODUCIBLE_CALLS.iter().any(|call| call.id() as u64 == number))
        {
            linking.key = None;
        }
    }

    /// Takes the snapshot if the current thread's fault is the linker's return, and returns whether it was.
    pub(crate) fn end_linking(&mut self) -> bool {
        let thread = self.thread_mut();
        if thread.context.registers.rip != RETURN_TRAP {
            return false;
        }
        let Some(linking) = thread.linking.take() else { return false };
        thread.context.registers.rip = linking.resumes_at;
        if let Some(key) = linking.key {
            self.keep_linked(key, linking.auxiliary, linking.paths);
        }
        true
    }

    fn keep_linked(&mut self, key: Key, auxiliary: AuxiliaryEntries, paths: Vec<LinkerPath>) {
        let thread = self.thread();
        let clear_tid = thread.clear_tid;
        let robust_list = thread.robust_list;
        let time = thread.cpu_time;
        // The thread's id must be at `clear_tid`, where a resumed start can replace it. Otherwise the C library keeps
        // it in a place that the host doesn't know.
        let can_replace_id =
            clear_tid == 0 || self.memory.peek::<Pid>(clear_tid).is_ok_and(|id| id == self.tid());
        let snapshots = &self.linked.snapshots;
        if can_replace_id
            && snapshots.len() < SNAPSHOTS_MAX
            && !snapshots.contains_key(&key)
            && let Some(memory) = self.memory.take_snapshot()
        {
            let context = self.thread().context.clone();
            let linked = Linked { memory, context, auxiliary, clear_tid, robust_list, time, paths };
            self.linked.snapshots.insert(key, Rc::new(linked));
        }
    }
}

//! Manages each process's table of descriptors, along with its working directory and umask.

use super::description::{Description, unlock};
use super::errors::require;
use super::files::inode::Inode;
use super::files::locks::{Holder, Owner, WHOLE_FILE};
use crate::kernel::Kernel;
use crate::outcome::{Errno, OnSignal, Outcome, Result, Stop};
use crate::process::Pid;
use seaworthy_shared_types::OUT_OF_DESCRIPTORS;
use std::collections::BTreeMap;
use std::rc::Rc;

pub(super) struct Table {
    pub(super) slots: Vec<Option<Descriptor>>,
    pub(super) directory: Rc<Inode>,
    pub(super) umask: u32,
    /// The description that each blocked thread is waiting on. As on Linux, it stays open if another thread closes the
    /// descriptor.
    awaited: BTreeMap<Pid, Rc<Description>>,
}

#[derive(Clone)]
pub(super) struct Descriptor {
    pub(super) description: Rc<Description>,
    pub(super) closes_on_exec: bool,
}

impl Table {
    pub(super) fn new(directory: Rc<Inode>, standard: Vec<Rc<Description>>) -> Self {
        let slots =
            standard.into_iter().map(|description| Some(Descriptor { description, closes_on_exec: false }));
        Self { slots: slots.collect(), directory, umask: 0o022, awaited: BTreeMap::new() }
    }

    pub(super) fn get(&self, fd: i32) -> Option<&Descriptor> {
        self.slots.get(usize::try_from(fd).ok()?)?.as_ref()
    }

    pub(super) fn get_mut(&mut self, fd: i32) -> Option<&mut Descriptor> {
        self.slots.get_mut(usize::try_from(fd).ok()?)?.as_mut()
    }

    pub(super) fn numbers(&self) -> Vec<i32> {
        (0..).zip(&self.slots).filter(|(_, slot)| slot.is_some()).map(|(fd, _)| fd).collect()
    }
}

/// The calling process's table.
pub(super) fn table(kernel: &mut Kernel) -> &mut Table {
    table_of(kernel, kernel.pid())
}

pub(super) fn table_of(kernel: &mut Kernel, pid: Pid) -> &mut Table {
    kernel.io.tables.get_mut(&pid).expect("a process has descriptors until it ends")
}

/// Looks up a descriptor, including one opened with `O_PATH`, which only identifies a file.
pub(super) fn any_description(kernel: &mut Kernel, fd: i32) -> Result<Rc<Description>> {
    let description = Rc::clone(&table(kernel).get(fd).ok_or(Errno::BADF)?.description);
    kernel.io.has_used_disk |= description.inode.on_disk().is_some();
    kernel.io.shared_volumes.is_used_by_call |= description.inode.volume.is_shared.get();
    Ok(description)
}

/// Looks up a descriptor that can be used for I/O.
pub(super) fn description(kernel: &mut Kernel, fd: i32) -> Result<Rc<Description>> {
    let description = any_description(kernel, fd)?;
    require(!description.has_flag(libc::O_PATH), Errno::BADF)?;
    Ok(description)
}

/// Performs an attempt of a call that may wait. All its attempts get the same description.
pub(super) fn with_description(
    kernel: &mut Kernel,
    fd: i32,
    attempt: impl FnOnce(&mut Kernel, &Rc<Description>) -> Outcome,
) -> Outcome {
    with_kept_description(kernel, |kernel| description(kernel, fd), attempt)
}

/// Like [`with_description`], but the first attempt obtains the description by calling `obtain`.
pub(super) fn with_kept_description(
    kernel: &mut Kernel,
    obtain: impl FnOnce(&mut Kernel) -> Result<Rc<Description>>,
    attempt: impl FnOnce(&mut Kernel, &Rc<Description>) -> Outcome,
) -> Outcome {
    let tid = kernel.tid();
    let description = match table(kernel).awaited.remove(&tid) {
        Some(description) => description,
        None => obtain(kernel)?,
    };
    let outcome = kernel.check_pause().and_then(|()| attempt(kernel, &description));
    match &outcome {
        // The call will be attempted again, so keep the description for that attempt.
        Err(Stop::Wait(wait)) if wait.on_signal == OnSignal::Finish || !kernel.is_interrupted() => {
            table(kernel).awaited.insert(tid, description);
        }
        _ => description.release(kernel),
    }
    outcome
}

/// The lowest free descriptor number that is at least `lowest`.
pub(super) fn free_number(kernel: &mut Kernel, lowest: i32) -> Result<i32> {
    let limit = kernel.descriptor_limit();
    let table = table(kernel);
    let free = (lowest..).find(|fd| table.get(*fd).is_none()).filter(|fd| (*fd as u64) < limit);
    // Skip the mark if the program lowered its own limit, because the mark advises raising the one in the system file.
    let has_lowered_limit = limit < kernel.machine.descriptor_limit.soft;
    if free.is_none() && !has_lowered_limit {
        kernel.output.push("marks", &OUT_OF_DESCRIPTORS);
    }
    Ok(free.ok_or(Errno::MFILE)?)
}

/// Installs a description at the lowest free number. Among `flags`, only `O_CLOEXEC` is used.
pub(super) fn install(kernel: &mut Kernel, description: Rc<Description>, flags: i32) -> Outcome {
    match free_number(kernel, 0) {
        Ok(fd) => Ok(install_at(kernel, fd, description, flags)),
        Err(stop) => {
            description.release(kernel);
            Err(stop)
        }
    }
}

/// Installs two descriptions and stores their numbers at the address `numbers`, or releases both.
pub(super) fn install_pair(
    kernel: &mut Kernel,
    pair: [Rc<Description>; 2],
    flags: i32,
    numbers: u64,
) -> Outcome {
    let chosen = free_number(kernel, 0).and_then(|first| {
        let both = [first, free_number(kernel, first + 1)?];
        kernel.memory.write(numbers, &both)?;
        Ok(both)
    });
    for (index, description) in pair.into_iter().enumerate() {
        match &chosen {
            Ok(both) => drop(install_at(kernel, both[index], description, flags)),
            Err(_) => description.release(kernel),
        }
    }
    chosen.map(|_| 0)
}

/// Installs a description as `fd`, after closing any previous one. Returns `fd`.
pub(super) fn install_at(kernel: &mut Kernel, fd: i32, description: Rc<Description>, flags: i32) -> u64 {
    close_in(kernel, kernel.pid(), fd);
    let slots = &mut table(kernel).slots;
    let index = fd as usize;
    if slots.len() <= index {
        slots.resize(index + 1, None);
    }
    slots[index] = Some(Descriptor { description, closes_on_exec: flags & libc::O_CLOEXEC != 0 });
    fd as u64
}

/// Closes a descriptor of a process, and returns whether it was open.
pub(super) fn close_in(kernel: &mut Kernel, pid: Pid, fd: i32) -> bool {
    let slot = usize::try_from(fd).ok().and_then(|index| table_of(kernel, pid).slots.get_mut(index));
    let Some(Descriptor { description, .. }) = slot.and_then(Option::take) else { return false };
    // A process loses its locks on a file when it closes any descriptor of that file.
    if !description.has_flag(libc::O_PATH) {
        unlock(kernel, &description.inode, Owner::Process(pid), WHOLE_FILE);
    }
    description.release(kernel);
    true
}

pub(crate) fn fork(kernel: &mut Kernel, parent: Pid, child: Pid) {
    let Table { slots, directory, umask, .. } = table_of(kernel, parent);
    let copy = Table {
        slots: slots.clone(),
        directory: Rc::clone(directory),
        umask: *umask,
        awaited: BTreeMap::new(),
    };
    kernel.io.tables.insert(child, copy);
}

pub(crate) fn exec(kernel: &mut Kernel, pid: Pid) {
    close_all(kernel, pid, |descriptor| descriptor.closes_on_exec);
}

pub(crate) fn exit(kernel: &mut Kernel, pid: Pid) {
    if kernel.io.tables.contains_key(&pid) {
        close_all(kernel, pid, |_| true);
        kernel.io.tables.remove(&pid);
    }
}

/// Closes the descriptors that `closes` selects, and releases everything that the process's threads were waiting on.
fn close_all(kernel: &mut Kernel, pid: Pid, closes: fn(&Descriptor) -> bool) {
    kernel.io.locks.awaited.remove(&Holder::local(Owner::Process(pid)));
    for description in std::mem::take(&mut table_of(kernel, pid).awaited).into_values() {
        description.release(kernel);
    }
    for fd in table_of(kernel, pid).numbers() {
        if table_of(kernel, pid).get(fd).is_some_and(closes) {
            close_in(kernel, pid, fd);
        }
    }
}

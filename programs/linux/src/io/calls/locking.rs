//! Implements the system calls for advisory file locks: `flock`, and the byte-range locks of `fcntl`.

use crate::io::description::{Description, unlock};
use crate::io::descriptors::with_description;
use crate::io::errors::require;
use crate::io::files::locks::{Holder, Lock, LockKind, Owner, WHOLE_FILE};
use crate::io::files::shared_volumes::prepare_lock;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Wait};
use bytemuck::{Pod, Zeroable};
use std::ops::Range;

/// A `struct flock`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct Request {
    kind: i16,
    whence: i16,
    padding: i32,
    start: i64,
    length: i64,
    pid: i32,
    end_padding: i32,
}

pub(crate) fn flock(kernel: &mut Kernel, fd: i32, operation: i32) -> Outcome {
    let kind = match operation & !libc::LOCK_NB {
        libc::LOCK_SH => Some(LockKind::Shared),
        libc::LOCK_EX => Some(LockKind::Exclusive),
        libc::LOCK_UN => None,
        _ => return Err(Errno::INVAL.into()),
    };
    with_description(kernel, fd, |kernel, description| {
        // As on Linux, a conversion first gives the old lock up.
        let owner = Owner::Flock(description.id);
        unlock(kernel, &description.inode, owner, WHOLE_FILE);
        let Some(kind) = kind else { return Ok(0) };
        let lock = Lock { holder: Holder::local(owner), kind, bytes: WHOLE_FILE };
        let may_wait = operation & libc::LOCK_NB == 0;
        acquire(kernel, description, lock, may_wait)
    })
}

fn acquire(kernel: &mut Kernel, description: &Description, lock: Lock, may_wait: bool) -> Outcome {
    prepare_lock(kernel, &description.inode)?;
    let file = description.inode.lock_key();
    let unlocked = kernel.io.fixed().unlocked;
    let Some(conflict) = kernel.io.locks.conflict(file, &lock) else {
        // Wake the waiters, because this lock may replace an exclusive one.
        if lock.kind == LockKind::Shared {
            kernel.scheduler.wake(unlocked);
            kernel.io.shared_volumes.note_unlock(file);
        }
        kernel.io.locks.set(file, lock);
        return Ok(0);
    };
    require(may_wait, Errno::AGAIN)?;
    // Deadlocks are detected only for the locks that belong to a process.
    if let Owner::Process(pid) = lock.holder.owner {
        require(!kernel.io.locks.waits_for(conflict.holder, pid), Errno::DEADLK)?;
        if !kernel.is_interrupted() {
            kernel.io.locks.awaited.insert(lock.holder, (file, lock));
        }
    }
    Err(Wait::on(unlocked).into())
}

impl Request {
    fn bytes(&self, description: &Description) -> Result<Range<u64>> {
        let base = match self.whence.into() {
            libc::SEEK_SET => 0,
            libc::SEEK_CUR => description.offset.get(),
            libc::SEEK_END => description.inode.size(),
            _ => return Err(Errno::INVAL.into()),
        };
        let start = (base as i64).checked_add(self.start).ok_or(Errno::OVERFLOW)?;
        let start = u64::try_from(start).map_err(|_| Errno::INVAL)?;
        let bytes = match self.length {
            0 => start..WHOLE_FILE.end,
            1.. => start..start + self.length as u64,
            _ => start.checked_add_signed(self.length).ok_or(Errno::INVAL)?..start,
        };
        require(bytes.end <= WHOLE_FILE.end, Errno::OVERFLOW)?;
        Ok(bytes)
    }

    fn describing(lock: &Lock) -> Self {
        let kind = if lock.kind == LockKind::Shared { libc::F_RDLCK } else { libc::F_WRLCK };
        let length = if lock.bytes.end == WHOLE_FILE.end { 0 } else { lock.bytes.end - lock.bytes.start };
        let pid = match lock.holder {
            Holder { other_host: None, owner: Owner::Process(pid) } => pid,
            // Linux shows this for a process of another container.
            Holder { other_host: Some(_), owner: Owner::Process(_) } => 0,
            _ => -1,
        };
        Self {
            kind: kind as i16,
            start: lock.bytes.start as i64,
            length: length as i64,
            pid,
            ..Self::zeroed()
        }
    }
}

/// Performs one of the six `fcntl` commands for byte-range locks.
pub(super) fn lock_bytes(kernel: &mut Kernel, fd: i32, command: i32, address: Address) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        let pid = kernel.pid();
        kernel.io.locks.awaited.remove(&Holder::local(Owner::Process(pid)));
        let request: Request = kernel.memory.read(address)?;
        let bytes = request.bytes(description)?;
        let is_process_lock = matches!(command, libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW);
        require(is_process_lock || request.pid == 0, Errno::INVAL)?;
        let owner = if is_process_lock { Owner::Process(pid) } else { Owner::Description(description.id) };
        let only_asks = matches!(command, libc::F_GETLK | libc::F_OFD_GETLK);
        let (kind, is_allowed) = match request.kind.into() {
            libc::F_RDLCK => (LockKind::Shared, description.is_readable()),
            libc::F_WRLCK => (LockKind::Exclusive, description.is_writable()),
            libc::F_UNLCK if !only_asks => {
                unlock(kernel, &description.inode, owner, bytes);
                return Ok(0);
            }
            _ => return Err(Errno::INVAL.into()),
        };
        let lock = Lock { holder: Holder::local(owner), kind, bytes };
        if only_asks {
            let answer = match kernel.io.locks.conflict(description.inode.lock_key(), &lock) {
                Some(conflict) => Request::describing(&conflict),
                None => Request { kind: libc::F_UNLCK as i16, ..request },
            };
            return kernel.memory.write(address, &answer).map(|()| 0);
        }
        require(is_allowed, Errno::BADF)?;
        let may_wait = matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW);
        acquire(kernel, description, lock, may_wait)
    })
}

//! Advisory locks of files.

use super::inode::Inode;
use crate::process::Pid;
use rangemap::RangeMap;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

/// Locks of `flock` do not conflict with the other two kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::io) enum Owner {
    /// `F_SETLK`.
    Process(Pid),
    /// `F_OFD_SETLK`, with the id of a description.
    Description(u64),
    /// `flock`, with the id of a description.
    Flock(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::io) enum LockKind {
    Shared,
    Exclusive,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::io) struct Lock {
    pub(in crate::io) owner: Owner,
    pub(in crate::io) kind: LockKind,
    pub(in crate::io) bytes: Range<u64>,
}

/// All bytes that a file can ever have.
pub(in crate::io) const WHOLE_FILE: Range<u64> = 0..1 << 63;

#[derive(Default)]
pub(in crate::io) struct Locks {
    /// By the id of the inode.
    held: BTreeMap<u64, BTreeMap<Owner, RangeMap<u64, LockKind>>>,
    /// The file and the lock for which a process waits.
    pub(in crate::io) awaited: BTreeMap<Pid, (u64, Lock)>,
    /// The closed descriptions whose locks last as long as their mappings, each with its file.
    pub(in crate::io) closed: Vec<(u64, Rc<Inode>)>,
}

impl Locks {
    pub(in crate::io) fn has_owner(&self, file: u64, owner: Owner) -> bool {
        self.held.get(&file).is_some_and(|owners| owners.contains_key(&owner))
    }

    /// A lock of another owner that is in the way.
    pub(in crate::io) fn conflict(&self, file: u64, wanted: &Lock) -> Option<Lock> {
        let is_flock = |owner: &Owner| matches!(owner, Owner::Flock(_));
        let owners = self.held.get(&file)?.iter();
        let mut rivals =
            owners.filter(|(owner, _)| **owner != wanted.owner && is_flock(owner) == is_flock(&wanted.owner));
        rivals.find_map(|(owner, locks)| {
            let mut overlapping = locks.overlapping(&wanted.bytes);
            let (bytes, kind) =
                overlapping.find(|(_, kind)| [**kind, wanted.kind].contains(&LockKind::Exclusive))?;
            Some(Lock { owner: *owner, kind: *kind, bytes: bytes.clone() })
        })
    }

    /// Whether the holder of a lock waits, perhaps through others, for this process.
    pub(in crate::io) fn waits_for(&self, mut holder: Owner, pid: Pid) -> bool {
        for _ in 0..self.awaited.len() {
            let Owner::Process(waiter) = holder else { break };
            let Some(next) = self.awaited.get(&waiter).and_then(|(file, lock)| self.conflict(*file, lock))
            else {
                break;
            };
            holder = next.owner;
            if holder == Owner::Process(pid) {
                return true;
            }
        }
        false
    }

    /// It replaces the owner's locks on these bytes.
    pub(in crate::io) fn set(&mut self, file: u64, lock: Lock) {
        self.held.entry(file).or_default().entry(lock.owner).or_default().insert(lock.bytes, lock.kind);
    }

    /// Returns whether the owner had any lock on the file.
    pub(in crate::io) fn release(&mut self, file: u64, owner: Owner, bytes: Range<u64>) -> bool {
        let Some(owners) = self.held.get_mut(&file) else { return false };
        let Some(locks) = owners.get_mut(&owner) else { return false };
        locks.remove(bytes);
        owners.retain(|_, locks| !locks.is_empty());
        if owners.is_empty() {
            self.held.remove(&file);
        }
        true
    }
}

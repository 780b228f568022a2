//! Keeps the table of advisory file locks. For a shared volume, it also contains the locks of the other nodes.

use super::inode::Inode;
use crate::process::Pid;
use rangemap::RangeMap;
use seaworthy_wire::host::shared_volumes::FileLock;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

pub(in crate::io) use seaworthy_wire::host::shared_volumes::LockOwner as Owner;

/// A lock's owner, preceded by the number of its host if that isn't this host.
pub(in crate::io) type Holder = (Option<u64>, Owner);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::io) enum LockKind {
    Shared,
    Exclusive,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::io) struct Lock {
    pub(in crate::io) holder: Holder,
    pub(in crate::io) kind: LockKind,
    pub(in crate::io) bytes: Range<u64>,
}

/// All bytes that a file can ever have.
pub(in crate::io) const WHOLE_FILE: Range<u64> = 0..1 << 63;

#[derive(Default)]
pub(in crate::io) struct Locks {
    /// The granted locks, by the file's [key](Inode::lock_key).
    held: BTreeMap<u64, BTreeMap<Holder, RangeMap<u64, LockKind>>>,
    /// The file and the lock that each blocked holder is waiting for.
    pub(in crate::io) awaited: BTreeMap<Holder, (u64, Lock)>,
    /// The closed descriptions whose locks last as long as their mappings, each with its file.
    pub(in crate::io) closed: Vec<(u64, Rc<Inode>)>,
}

impl Locks {
    pub(in crate::io) fn has_owner(&self, file: u64, owner: Owner) -> bool {
        self.held.get(&file).is_some_and(|owners| owners.contains_key(&(None, owner)))
    }

    /// Finds another holder's lock that conflicts with `wanted`.
    pub(in crate::io) fn conflict(&self, file: u64, wanted: &Lock) -> Option<Lock> {
        let is_flock = |(_, owner): &Holder| matches!(owner, Owner::Flock(_));
        let holders = self.held.get(&file)?.iter();
        let mut rivals = holders
            .filter(|(holder, _)| **holder != wanted.holder && is_flock(holder) == is_flock(&wanted.holder));
        rivals.find_map(|(holder, locks)| {
            let mut overlapping = locks.overlapping(&wanted.bytes);
            let (bytes, kind) =
                overlapping.find(|(_, kind)| [**kind, wanted.kind].contains(&LockKind::Exclusive))?;
            Some(Lock { holder: *holder, kind: *kind, bytes: bytes.clone() })
        })
    }

    /// Whether `holder` is waiting for process `pid`, directly or through other holders.
    pub(in crate::io) fn waits_for(&self, mut holder: Holder, pid: Pid) -> bool {
        for _ in 0..self.awaited.len() {
            let Some(next) = self.awaited.get(&holder).and_then(|(file, lock)| self.conflict(*file, lock))
            else {
                break;
            };
            holder = next.holder;
            if holder == (None, Owner::Process(pid)) {
                return true;
            }
        }
        false
    }

    /// Sets a lock, replacing any that its owner holds on the same bytes.
    pub(in crate::io) fn set(&mut self, file: u64, lock: Lock) {
        self.held.entry(file).or_default().entry(lock.holder).or_default().insert(lock.bytes, lock.kind);
    }

    /// Unlocks `bytes`, and returns whether the owner had any lock on the file.
    pub(in crate::io) fn release(&mut self, file: u64, owner: Owner, bytes: Range<u64>) -> bool {
        let Some(owners) = self.held.get_mut(&file) else { return false };
        let Some(locks) = owners.get_mut(&(None, owner)) else { return false };
        locks.remove(bytes);
        owners.retain(|_, locks| !locks.is_empty());
        if owners.is_empty() {
            self.held.remove(&file);
        }
        true
    }

    /// The locks in `files` that this host's programs hold or wait for. `node` is this host's number.
    pub(super) fn own_in(&self, files: Range<u64>, node: u64) -> Vec<FileLock> {
        let describe = |file, owner, bytes: &Range<u64>, kind, is_awaited| FileLock {
            node,
            owner,
            file,
            bytes: bytes.clone(),
            is_exclusive: kind == LockKind::Exclusive,
            is_awaited,
        };
        let mut own = Vec::new();
        for (file, holders) in self.held.range(files.clone()) {
            for ((_, owner), locks) in holders.iter().filter(|((host, _), _)| host.is_none()) {
                own.extend(locks.iter().map(|(bytes, kind)| describe(*file, *owner, bytes, *kind, false)));
            }
        }
        for ((host, owner), (file, lock)) in &self.awaited {
            if host.is_none() && files.contains(file) {
                own.push(describe(*file, *owner, &lock.bytes, lock.kind, true));
            }
        }
        own
    }

    pub(super) fn add_of_other_node(&mut self, other: &FileLock) {
        let kind = if other.is_exclusive { LockKind::Exclusive } else { LockKind::Shared };
        let lock = Lock { holder: (Some(other.node), other.owner), kind, bytes: other.bytes.clone() };
        if other.is_awaited {
            self.awaited.insert(lock.holder, (other.file, lock));
        } else {
            self.set(other.file, lock);
        }
    }

    pub(super) fn remove_of_other_node(&mut self, files: Range<u64>, node: u64) {
        self.awaited.retain(|(host, _), (file, _)| *host != Some(node) || !files.contains(file));
        self.held.retain(|file, holders| {
            holders.retain(|(host, _), _| *host != Some(node) || !files.contains(file));
            !holders.is_empty()
        });
    }
}

//! Keeps the table of advisory file locks. For a shared volume, it also contains the locks of the other nodes.

use super::inode::Inode;
use crate::process::Pid;
use rangemap::RangeMap;
use seaworthy_wire::host::shared_volumes::FileLock;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

pub(in crate::io) use seaworthy_wire::host::shared_volumes::LockOwner as Owner;

/// A lock's owner, and the host on which it runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::io) struct Holder {
    /// The number of the host, or `None` for this one.
    pub(in crate::io) other_host: Option<u64>,
    pub(in crate::io) owner: Owner,
}

impl Holder {
    /// An owner on this host.
    pub(in crate::io) fn local(owner: Owner) -> Self {
        Self { other_host: None, owner }
    }

    fn uses_flock(self) -> bool {
        matches!(self.owner, Owner::Flock(_))
    }
}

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
        self.held.get(&file).is_some_and(|owners| owners.contains_key(&Holder::local(owner)))
    }

    /// Finds another holder's lock that conflicts with `wanted`.
    pub(in crate::io) fn conflict(&self, file: u64, wanted: &Lock) -> Option<Lock> {
        for (&holder, locks) in self.held.get(&file)? {
            // The locks of `flock` and those of `fcntl` don't affect each other.
            if holder == wanted.holder || holder.uses_flock() != wanted.holder.uses_flock() {
                continue;
            }
            for (bytes, &kind) in locks.overlapping(&wanted.bytes) {
                if kind == LockKind::Exclusive || wanted.kind == LockKind::Exclusive {
                    return Some(Lock { holder, kind, bytes: bytes.clone() });
                }
            }
        }
        None
    }

    /// Whether `holder` is waiting for process `pid`, directly or through other holders.
    pub(in crate::io) fn waits_for(&self, mut holder: Holder, pid: Pid) -> bool {
        for _ in 0..self.awaited.len() {
            let Some(next) = self.awaited.get(&holder).and_then(|(file, lock)| self.conflict(*file, lock))
            else {
                break;
            };
            holder = next.holder;
            if holder == Holder::local(Owner::Process(pid)) {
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
        let Some(locks) = owners.get_mut(&Holder::local(owner)) else { return false };
        locks.remove(bytes);
        owners.retain(|_, locks| !locks.is_empty());
        if owners.is_empty() {
            self.held.remove(&file);
        }
        true
    }

    /// The locks in `files` that this host's programs hold or wait for. `node` is this host's number.
    pub(super) fn own_in(&self, files: Range<u64>, node: u64) -> Vec<FileLock> {
        let describe = |file, owner, bytes: &Range<u64>, kind| FileLock {
            node,
            owner,
            file,
            bytes: bytes.clone(),
            is_exclusive: kind == LockKind::Exclusive,
            is_awaited: false,
        };
        let mut own = Vec::new();
        for (file, holders) in self.held.range(files.clone()) {
            for (holder, locks) in holders.iter().filter(|(holder, _)| holder.other_host.is_none()) {
                own.extend(locks.iter().map(|(bytes, kind)| describe(*file, holder.owner, bytes, *kind)));
            }
        }
        for (holder, (file, lock)) in &self.awaited {
            if holder.other_host.is_none() && files.contains(file) {
                own.push(FileLock {
                    is_awaited: true,
                    ..describe(*file, holder.owner, &lock.bytes, lock.kind)
                });
            }
        }
        own
    }

    pub(super) fn add_of_other_node(&mut self, other: &FileLock) {
        let kind = if other.is_exclusive { LockKind::Exclusive } else { LockKind::Shared };
        let holder = Holder { other_host: Some(other.node), owner: other.owner };
        let lock = Lock { holder, kind, bytes: other.bytes.clone() };
        if other.is_awaited {
            self.awaited.insert(lock.holder, (other.file, lock));
        } else {
            self.set(other.file, lock);
        }
    }

    pub(super) fn remove_of_other_node(&mut self, files: Range<u64>, node: u64) {
        let is_removed =
            |holder: &Holder, file: &u64| holder.other_host == Some(node) && files.contains(file);
        self.awaited.retain(|holder, (file, _)| !is_removed(holder, file));
        self.held.retain(|file, holders| {
            holders.retain(|holder, _| !is_removed(holder, file));
            !holders.is_empty()
        });
    }
}

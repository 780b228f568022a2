//! The extent store is one sparse file in memory, from which the hosts of all runs read the bytes of their disks.
//!
//! An extent's slot is derived from the hash of its bytes. So equal disks give equal inputs in every run, and take
//! memory only once.

use seaworthy_wire::host::HostStart;
use seaworthy_wire::host::shared_extents::SLOT_SIZE;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Seek, SeekFrom, Write};
use std::sync::{LazyLock, Mutex, MutexGuard};

/// The name under which `/proc` shows the file.
#[cfg(unix)]
pub const NAME: &str = "seaworthy-extents";

/// The width of a slot's number. With more bits, the last slot would lie beyond the largest offset that a file can
/// have.
const SLOT_BITS: u32 = 44;

const KEPT_BYTES_MAX: u64 = 256 << 20;

/// The store, or `None` on a machine that has no in-memory files.
static STORE: LazyLock<Option<Mutex<Store>>> = LazyLock::new(|| {
    system::create().map(|(file, path)| Mutex::new(Store { file, path, slots: BTreeMap::new() }))
});

struct Store {
    file: File,
    path: String,
    slots: BTreeMap<u64, UsedSlot>,
}

struct UsedSlot {
    /// The hash of its bytes.
    hash: u128,
    users: usize,
}

/// A reference to a slot. Its bytes stay in the store while this exists.
#[derive(Debug)]
pub(super) struct Slot(u64);

/// Keeps the extents of a run's earlier starts alive. A host process that outlives restarts reads them again when it
/// catches up on cached steps. Beyond `KEPT_BYTES_MAX` that may fail, and the run is then repeated without the cache.
#[derive(Default)]
pub(crate) struct KeptExtents {
    slots: BTreeMap<u64, Slot>,
    bytes: u64,
}

impl KeptExtents {
    pub(crate) fn add(&mut self, start: &HostStart) {
        let volumes = start.machine.iter().flat_map(|machine| machine.volumes.values());
        let files = start.files.iter().chain(volumes.flat_map(|volume| &volume.files));
        for extent in files.flat_map(|file| &file.shared_extents) {
            if self.bytes < KEPT_BYTES_MAX && !self.slots.contains_key(&extent.slot) {
                self.slots.insert(extent.slot, Slot::with_further_user(extent.slot));
                self.bytes += extent.length;
            }
        }
    }
}

fn store() -> Option<MutexGuard<'static, Store>> {
    Some(STORE.as_ref()?.lock().expect("nothing panics while it holds the lock"))
}

/// The path by which another process opens the store.
pub fn path() -> Option<String> {
    Some(store()?.path.clone())
}

impl Slot {
    /// Stores the bytes, or returns `None` if the store cannot take them.
    pub(super) fn with(bytes: &[u8]) -> Option<Self> {
        let hash = xxhash_rust::xxh3::xxh3_128(bytes);
        let Store { file, slots, .. } = &mut *store()?;
        let first = hash as u64 % (1 << SLOT_BITS);
        let number = (first..).find(|number| slots.get(number).is_none_or(|used| used.hash == hash))?;
        if !slots.contains_key(&number) {
            file.seek(SeekFrom::Start(number * SLOT_SIZE)).and_then(|_| file.write_all(bytes)).ok()?;
        }
        slots.entry(number).or_insert(UsedSlot { hash, users: 0 }).users += 1;
        Some(Self(number))
    }

    fn with_further_user(number: u64) -> Self {
        let mut store = store().expect("it has made the slot");
        store.slots.get_mut(&number).expect("a slot stays while it has users").users += 1;
        Self(number)
    }

    pub(super) fn number(&self) -> u64 {
        self.0
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let Store { file, slots, .. } = &mut *store().expect("it has made the slot");
        let UsedSlot { users, .. } = slots.get_mut(&self.0).expect("a slot stays while it has users");
        *users -= 1;
        if *users == 0 {
            slots.remove(&self.0);
            system::free(file, self.0);
        }
    }
}

#[cfg(target_os = "linux")]
mod system {
    use super::{File, NAME, SLOT_SIZE};
    use rustix::fs::{FallocateFlags, MemfdFlags};
    use rustix::process::{Resource, getrlimit};
    use std::os::fd::AsRawFd;

    pub(super) fn create() -> Option<(File, String)> {
        // A write beyond this limit would kill the simulator.
        if getrlimit(Resource::Fsize).current.is_some() {
            return None;
        }
        let file = rustix::fs::memfd_create(NAME, MemfdFlags::CLOEXEC).ok()?;
        let path = format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd());
        Some((file.into(), path))
    }

    pub(super) fn free(file: &File, slot: u64) {
        // If this fails, the bytes merely keep taking memory.
        let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
        let _ = rustix::fs::fallocate(file, flags, slot * SLOT_SIZE, SLOT_SIZE);
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    use super::File;

    pub(super) fn create() -> Option<(File, String)> {
        None
    }

    pub(super) fn free(_: &File, _: u64) {}
}

//! Caches the outputs and checkpoints of one program, for all runs to share. Entries that recent runs have not used are
//! dropped.

use crate::child::Child;
use std::collections::{BTreeMap, btree_map};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::time::Duration;
use xxhash_rust::xxh3::xxh3_128;

/// An entry is dropped once this many runs have ended since its last use.
const RUNS_UNUSED_MAX: u64 = 16;

const OUTPUT_BYTES_MAX: usize = 256 << 20;

/// Beyond this size, only the steps of shared starts are added, because their checkpoints would be useless without
/// them.
const UNSHARED_OUTPUT_BYTES_MAX: usize = 128 << 20;

/// The memory overhead of a step, in addition to its output.
const STEP_BYTES: usize = 128;

const CHECKPOINT_BYTES_MAX: u64 = 2 << 30;

/// Beyond this size, only the checkpoints that the last finished run or a later one has used are kept.
const IDLE_CHECKPOINT_BYTES_MAX: u64 = 640 << 20;

/// Each checkpoint takes four file descriptors, and a process often has only 1,024.
const CHECKPOINTS_MAX: usize = 64;

const NEVER_POISONED: &str = "nothing panics while it holds the lock";

/// Identifies the state of a process by the hash of all inputs that it has received.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position(u128);

/// The cached result of one input.
pub(crate) struct Step {
    pub(crate) output: String,
    /// The real time that it took.
    pub(super) time: Duration,
}

#[derive(Default)]
pub(crate) struct Cache {
    entries: Mutex<Entries>,
    start_released: Condvar,
}

#[derive(Default)]
struct Entries {
    is_off: bool,
    ended_runs: u64,
    /// The steps, keyed by the position that each leads to.
    steps: BTreeMap<Position, Entry<Arc<Step>>>,
    output_bytes: usize,
    checkpoints: BTreeMap<Position, Entry<Checkpoint>>,
    /// The shared starts, by seed.
    starts: BTreeMap<u64, Entry<SharedStart>>,
}

#[derive(PartialEq)]
enum SharedStart {
    /// Its first run is still within this start, and the other runs wait.
    Claimed,
    Released,
}

struct Entry<T> {
    value: T,
    /// The number of runs that had ended at its last use.
    used: u64,
}

/// A parked process, which receives no input except requests to copy itself.
struct Checkpoint {
    child: Arc<Mutex<Child>>,
    bytes: u64,
}

impl Position {
    pub(super) const START: Self = Self(0);

    pub(super) fn after(self, input: &str) -> Self {
        Self(xxh3_128([self.0, xxh3_128(input.as_bytes())].map(u128::to_le_bytes).as_flattened()))
    }
}

impl Cache {
    fn entries(&self) -> MutexGuard<'_, Entries> {
        self.entries.lock().expect(NEVER_POISONED)
    }

    pub(super) fn is_in_use(&self) -> bool {
        !self.entries().is_off
    }

    /// Turns the cache off, for a program whose outputs do not depend on its inputs alone.
    pub(super) fn stop_using(&self) {
        self.entries().is_off = true;
    }

    pub(super) fn step_to(&self, position: Position) -> Option<Arc<Step>> {
        let Entries { steps, ended_runs, .. } = &mut *self.entries();
        let entry = steps.get_mut(&position)?;
        entry.used = *ended_runs;
        Some(Arc::clone(&entry.value))
    }

    pub(super) fn add_step(&self, position: Position, step: Step, is_shared: bool) {
        let Entries { steps, output_bytes, ended_runs, .. } = &mut *self.entries();
        let bytes = *output_bytes + STEP_BYTES + step.output.len();
        let bytes_max = if is_shared { OUTPUT_BYTES_MAX } else { UNSHARED_OUTPUT_BYTES_MAX };
        if bytes <= bytes_max
            && let btree_map::Entry::Vacant(place) = steps.entry(position)
        {
            place.insert(Entry { value: Arc::new(step), used: *ended_runs });
            *output_bytes = bytes;
        }
    }

    /// Makes a new process from the one that is parked at `position`, if there is one.
    pub(super) fn copy_at(&self, position: Position) -> Option<Child> {
        let parked = {
            let Entries { checkpoints, ended_runs, .. } = &mut *self.entries();
            let entry = checkpoints.get_mut(&position)?;
            entry.used = *ended_runs;
            Arc::clone(&entry.value.child)
        };
        let copy = parked.lock().expect(NEVER_POISONED).copy();
        if copy.is_none() {
            self.entries().checkpoints.remove(&position);
        }
        copy.map(|(child, _)| child)
    }

    /// Parks a copy of a process, unless it refuses to be copied. The least recently used checkpoints are evicted to
    /// make room.
    pub(super) fn park(&self, position: Position, original: &mut Child) {
        if self.entries().checkpoints.contains_key(&position) {
            return;
        }
        let Some((child, bytes)) = original.copy() else { return };
        let Entries { checkpoints, ended_runs, .. } = &mut *self.entries();
        let value = Checkpoint { child: Arc::new(Mutex::new(child)), bytes };
        checkpoints.insert(position, Entry { value, used: *ended_runs });
        while let Some((oldest, entry)) = checkpoints.iter().min_by_key(|(_, entry)| entry.used) {
            let bytes = checkpoints.values().fold(0, |sum, entry| entry.value.bytes.saturating_add(sum));
            let is_idle = 1 < *ended_runs - entry.used;
            let bytes_max = if is_idle { IDLE_CHECKPOINT_BYTES_MAX } else { CHECKPOINT_BYTES_MAX };
            if checkpoints.len() <= CHECKPOINTS_MAX && bytes <= bytes_max {
                break;
            }
            let oldest = *oldest;
            checkpoints.remove(&oldest);
        }
    }

    /// Returns whether this run is the first with this shared start. If so, the others wait here until it calls
    /// [`release_start`](Self::release_start).
    pub(super) fn claim_start(&self, seed: u64) -> bool {
        let is_claimed = |entries: &mut Entries| {
            entries.starts.get(&seed).is_some_and(|entry| entry.value == SharedStart::Claimed)
        };
        let mut entries = self.start_released.wait_while(self.entries(), is_claimed).expect(NEVER_POISONED);
        let is_first = !entries.starts.contains_key(&seed);
        let used = entries.ended_runs;
        let value = if is_first { SharedStart::Claimed } else { SharedStart::Released };
        entries.starts.insert(seed, Entry { value, used });
        is_first
    }

    pub(super) fn release_start(&self, seed: u64) {
        let Entries { starts, ended_runs, .. } = &mut *self.entries();
        starts.insert(seed, Entry { value: SharedStart::Released, used: *ended_runs });
        self.start_released.notify_all();
    }

    pub(super) fn end_run(&self) {
        let Entries { steps, output_bytes, checkpoints, starts, ended_runs, .. } = &mut *self.entries();
        *ended_runs += 1;
        let is_recent = |used: u64| *ended_runs - used <= RUNS_UNUSED_MAX;
        checkpoints.retain(|_, entry| is_recent(entry.used));
        starts.retain(|_, entry| entry.value == SharedStart::Claimed || is_recent(entry.used));
        let dropped = steps.extract_if(.., |_, entry| !is_recent(entry.used));
        *output_bytes -= dropped.map(|(_, entry)| STEP_BYTES + entry.value.output.len()).sum::<usize>();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_stays_only_while_runs_use_it() {
        let cache = Cache::default();
        let [used, unused] = ["a", "b"].map(|input| Position::START.after(input));
        for position in [used, unused] {
            cache.add_step(position, Step { output: "{}".into(), time: Duration::ZERO }, false);
        }
        for _ in 0..=RUNS_UNUSED_MAX {
            assert!(cache.step_to(used).is_some());
            cache.end_run();
        }
        assert!(cache.step_to(used).is_some() && cache.step_to(unused).is_none());
        assert_eq!(cache.entries().output_bytes, STEP_BYTES + 2);
    }

    #[test]
    fn a_position_depends_on_all_inputs_and_their_order() {
        let after = |inputs: [&str; 2]| inputs.into_iter().fold(Position::START, Position::after);
        assert_eq!(after(["a", "b"]), after(["a", "b"]));
        assert!(
            [["b", "a"], ["c", "b"], ["ab", ""]].into_iter().all(|other| after(other) != after(["a", "b"]))
        );
    }
}

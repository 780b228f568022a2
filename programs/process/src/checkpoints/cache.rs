//! The outputs and the checkpoints of one program, which all runs share. It forgets what the last runs have not used.

use crate::child::Child;
use std::collections::{BTreeMap, btree_map};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::time::Duration;
use xxhash_rust::xxh3::xxh3_128;

/// An entry is dropped when so many runs have ended since its last use.
const RUNS_UNUSED_MAX: u64 = 16;

const OUTPUT_BYTES_MAX: usize = 256 << 20;

/// Beyond this, only the steps of shared starts are added. Without these, their checkpoints would be useless.
const UNSHARED_OUTPUT_BYTES_MAX: usize = 128 << 20;

/// What a step takes besides its output.
const STEP_BYTES: usize = 128;

const CHECKPOINT_BYTES_MAX: u64 = 2 << 30;

/// Beyond this, only the checkpoints stay that were used since the last run has ended, or by that run.
const IDLE_CHECKPOINT_BYTES_MAX: u64 = 640 << 20;

/// Each takes four descriptors, of which a process often has only 1,024.
const CHECKPOINTS_MAX: usize = 64;

const NEVER_POISONED: &str = "nothing panics while it holds the lock";

/// The hash of all inputs that a process has had.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position(u128);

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
    /// By the position after each.
    steps: BTreeMap<Position, Entry<Arc<Step>>>,
    output_bytes: usize,
    checkpoints: BTreeMap<Position, Entry<Checkpoint>>,
    /// By the seed of a shared start: whether its first run is still in it.
    starts: BTreeMap<u64, Entry<bool>>,
}

struct Entry<T> {
    value: T,
    /// The number of runs that had ended at its last use.
    used: u64,
}

/// A process that gets no input but `copy`.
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

    /// For a program whose outputs do not depend on its inputs alone.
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
        let most = if is_shared { OUTPUT_BYTES_MAX } else { UNSHARED_OUTPUT_BYTES_MAX };
        if bytes <= most
            && let btree_map::Entry::Vacant(place) = steps.entry(position)
        {
            place.insert(Entry { value: Arc::new(step), used: *ended_runs });
            *output_bytes = bytes;
        }
    }

    /// A new process in the state of the one that is parked there, if any.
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

    /// Keeps a copy of a process, unless that refuses. The checkpoints that were used least recently make room.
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
            let most =
                if *ended_runs - entry.used <= 1 { CHECKPOINT_BYTES_MAX } else { IDLE_CHECKPOINT_BYTES_MAX };
            if checkpoints.len() <= CHECKPOINTS_MAX && bytes <= most {
                break;
            }
            let oldest = *oldest;
            checkpoints.remove(&oldest);
        }
    }

    /// Whether this run is the first with a shared start. It must then [release](Self::release_start) the others, which wait here.
    pub(super) fn claim_start(&self, seed: u64) -> bool {
        let is_claimed = |entries: &mut Entries| entries.starts.get(&seed).is_some_and(|entry| entry.value);
        let mut entries = self.start_released.wait_while(self.entries(), is_claimed).expect(NEVER_POISONED);
        let (value, used) = (!entries.starts.contains_key(&seed), entries.ended_runs);
        entries.starts.insert(seed, Entry { value, used });
        value
    }

    pub(super) fn release_start(&self, seed: u64) {
        let Entries { starts, ended_runs, .. } = &mut *self.entries();
        starts.insert(seed, Entry { value: false, used: *ended_runs });
        self.start_released.notify_all();
    }

    pub(super) fn end_run(&self) {
        let Entries { steps, output_bytes, checkpoints, starts, ended_runs, .. } = &mut *self.entries();
        *ended_runs += 1;
        let is_recent = |used: u64| *ended_runs - used <= RUNS_UNUSED_MAX;
        checkpoints.retain(|_, entry| is_recent(entry.used));
        starts.retain(|_, entry| entry.value || is_recent(entry.used));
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

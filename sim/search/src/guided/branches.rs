//! The branches of the system's code that a run takes.
//!
//! `cargo fuzz` counts the branches of every crate, and most of them are the simulator's. So a run that takes unknown branches is
//! repeated under a [`Watch`]. A branch is the system's if it is only taken while a node starts or takes a step.

use super::continuation::any_command;
use crate::generators::language::draw::Draw;
use seaworthy_core::application::Application;
use seaworthy_core::kv::{Command, Store};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::call_watcher::CallWatcher;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

const BITS_PER_BRANCH: usize = 8;
const BRANCHES_PER_WORD: usize = 8;
const WORDS_PER_BLOCK: usize = 8;

/// The counters of a function are adjacent, so a new branch of the system is mostly within this many words of a known one.
const NEAR_WORDS: usize = 8;

/// A run that takes this many unknown branches is worth watching, even if none is near a known one.
const MANY_UNKNOWN: usize = 64;

/// The most steps that a watch notes for a branch.
const STEPS_MAX: usize = 16;

/// The fuzzer's counters, with one byte for each branch. A branch is identified by the position of its byte.
pub(super) struct Branches {
    counters: &'static [AtomicU64],
    /// A mask for `counters`, in which the byte of each of the system's branches has all bits set.
    own: Vec<u64>,
    /// A mask for the branches that are known not to be the system's.
    foreign: Vec<u64>,
    /// Whether the branches of our key-value store have been marked as foreign.
    knows_store: bool,
}

/// Finds the steps in which the system takes some branches.
pub(super) struct Watch {
    counters: &'static [AtomicU64],
    /// The watched branches that only the system's code has taken so far.
    branches: Mutex<Vec<(usize, Steps)>>,
}

/// The time and the node of each step that took a branch.
type Steps = Vec<(Time, NodeId)>;

/// The position of the word that holds a branch's counter.
fn word_of(branch: usize) -> usize {
    branch / BRANCHES_PER_WORD
}

/// The position of the lowest bit of a branch's counter within its word.
fn shift_of(branch: usize) -> usize {
    branch % BRANCHES_PER_WORD * BITS_PER_BRANCH
}

/// Selects a branch's byte within its word.
fn mask(branch: usize) -> u64 {
    0xff << shift_of(branch)
}

impl Branches {
    pub(super) fn new(counters: &'static [AtomicU64]) -> Self {
        Self { counters, own: vec![0; counters.len()], foreign: vec![0; counters.len()], knows_store: false }
    }

    pub(super) fn count(&self) -> usize {
        BRANCHES_PER_WORD * self.counters.len()
    }

    pub(super) fn is_own(&self, branch: usize) -> bool {
        self.own[word_of(branch)] & mask(branch) != 0
    }

    /// Sets all counters to zero. Returns the branches that were taken, except those that are known to be foreign.
    pub(super) fn take(&self) -> Vec<usize> {
        let mut taken = Vec::new();
        self.drain(|word, counts| {
            let mut counts = counts & !self.foreign[word];
            while counts != 0 {
                let branch = BRANCHES_PER_WORD * word + counts.trailing_zeros() as usize / BITS_PER_BRANCH;
                counts &= !mask(branch);
                taken.push(branch);
            }
        });
        taken
    }

    fn clear(&self) {
        self.drain(|_, _| {});
    }

    /// Sets all counters to zero. Calls `visit` with the position and the old value of at least each word that was not zero.
    fn drain(&self, mut visit: impl FnMut(usize, u64)) {
        // Most counters are zero, and the fuzzer's instrumentation makes each pass through a loop slow. So whole blocks are skipped.
        let is_zero = |block: &[AtomicU64; WORDS_PER_BLOCK]| {
            block.iter().fold(0, |all, word| all | word.load(Relaxed)) == 0
        };
        for (number, block) in self.counters.chunks(WORDS_PER_BLOCK).enumerate() {
            if block.try_into().is_ok_and(is_zero) {
                continue;
            }
            for (word, counters) in (WORDS_PER_BLOCK * number..).zip(block) {
                let counts = counters.load(Relaxed);
                counters.store(0, Relaxed);
                visit(word, counts);
            }
        }
    }

    /// Leaves the counters as if only these branches had been taken, each once.
    pub(super) fn show(&self, branches: &[usize]) {
        self.clear();
        for branch in branches {
            let counters = &self.counters[word_of(*branch)];
            counters.store(counters.load(Relaxed) | 1 << shift_of(*branch), Relaxed);
        }
    }

    /// Returns the unknown branches among `taken`, if some of them may belong to the system.
    pub(super) fn worth_watching(&mut self, taken: &[usize]) -> Option<Vec<usize>> {
        if !taken.is_empty() && !self.knows_store {
            self.knows_store = true;
            use_store();
            for branch in self.take() {
                self.set_own(branch, false);
            }
        }
        let is_unknown = |branch: &usize| {
            (self.own[word_of(*branch)] | self.foreign[word_of(*branch)]) & mask(*branch) == 0
        };
        let unknown = Vec::from_iter(taken.iter().copied().filter(is_unknown));
        let is_near = |branch: &usize| {
            let near = self.own.iter().skip(word_of(*branch).saturating_sub(NEAR_WORDS));
            near.take(2 * NEAR_WORDS + 1).any(|own| *own != 0)
        };
        (MANY_UNKNOWN <= unknown.len() || unknown.iter().any(is_near)).then_some(unknown)
    }

    /// Calls `run`, which must take all these `branches`, and notes which of them are the system's. Returns the result of `run`,
    /// and the steps in which the system took its branches.
    pub(super) fn watch<T>(&mut self, branches: &[usize], run: impl FnOnce(&Watch) -> T) -> (T, Steps) {
        let watched = branches.iter().map(|branch| (*branch, Vec::new())).collect();
        let watch = Watch { counters: self.counters, branches: Mutex::new(watched) };
        self.clear();
        let result = run(&watch);
        // This discards the branches that were taken after the system's last step.
        watch.before_call();
        let mut own = watch.branches.into_inner().expect("a watch does not panic");
        own.retain(|(_, steps)| !steps.is_empty());
        for &branch in branches {
            self.set_own(branch, false);
        }
        for (branch, _) in &own {
            self.set_own(*branch, true);
        }
        (result, own.into_iter().flat_map(|(_, steps)| steps).collect())
    }

    fn set_own(&mut self, branch: usize, is_own: bool) {
        let word = word_of(branch);
        if is_own {
            self.own[word] |= mask(branch);
            self.foreign[word] &= !mask(branch);
        } else {
            self.foreign[word] |= mask(branch);
            self.own[word] &= !mask(branch);
        }
    }
}

/// Takes the branches of our key-value store, so that they can be marked as foreign. Nodes call the store, and its many rare
/// branches would distract the search from a small protocol.
fn use_store() {
    const COMMANDS: u64 = 4_000;
    const KEY_COUNTS: [u64; 2] = [2, 400];
    let mut store = Store::default();
    let mut draw = Draw::seeded(0);
    for _ in 0..COMMANDS {
        let keys = draw.any_of(&KEY_COUNTS);
        let command = Command::parse(&any_command(&mut draw, keys)).expect("the command is valid");
        // While a clone is alive, the store takes its copy-on-write paths.
        let copy = draw.one_in(4).then(|| store.clone());
        std::hint::black_box((
            store.read(&command),
            store.apply(&command.clone()),
            command.validate().is_ok(),
            copy,
        ));
    }
}

impl Watch {
    /// Returns whether a branch was taken since the last call, and sets its counter to zero.
    fn take(&self, branch: usize) -> bool {
        let counters = &self.counters[word_of(branch)];
        let counts = counters.load(Relaxed);
        counters.store(counts & !mask(branch), Relaxed);
        counts & mask(branch) != 0
    }
}

impl CallWatcher for Watch {
    /// Stops watching the branches that were taken outside the system's code.
    fn before_call(&self) {
        self.branches.lock().expect("a watch does not panic").retain(|(branch, _)| !self.take(*branch));
    }

    fn after_call(&self, at: Time, node: NodeId) {
        for (branch, steps) in &mut *self.branches.lock().expect("a watch does not panic") {
            if self.take(*branch) && steps.len() < STEPS_MAX {
                steps.push((at, node));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_branch_is_the_systems_if_only_its_calls_take_it() {
        let counters: &[AtomicU64] = Vec::from_iter((0..100).map(|_| AtomicU64::new(0))).leak();
        let pass = |taken: &[usize]| {
            taken
                .iter()
                .for_each(|branch| _ = counters[branch / 8].fetch_add(3 << (branch % 8 * 8), Relaxed));
        };
        let node = NodeId::new(2);
        let [own, shared, of_simulator, after_end] = [9, 10, 11, 799];
        let run = |watch: &Watch| {
            pass(&[of_simulator]);
            for (at, taken) in [(1, vec![shared]), (2, vec![own]), (3, vec![own, after_end])] {
                watch.before_call();
                pass(&taken);
                watch.after_call(Time(at), node);
                pass(&[shared]);
            }
            pass(&[after_end]);
        };
        let mut branches = Branches::new(counters);
        let all = [own, shared, of_simulator, after_end];
        assert_eq!(branches.watch(&all, run).1, [(Time(2), node), (Time(3), node)]);
        pass(&[own, shared, of_simulator, 70, 500, after_end]);
        assert_eq!(branches.take(), [own, 70, 500]);
        assert_eq!(branches.worth_watching(&[own, 500]), None);
        assert_eq!(branches.worth_watching(&[own, 70, 500]), Some(vec![70, 500]));
        pass(&all);
        branches.show(&[own]);
        assert_eq!(
            Vec::from_iter(counters.iter().map(|word| word.load(Relaxed)).filter(|word| *word != 0)),
            [1 << 8]
        );
    }
}

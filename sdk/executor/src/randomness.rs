//! Random numbers that depend only on the seed.

use crate::scheduler::Scheduler;

/// The next random number of the current executor, by SplitMix64. Not for cryptography.
///
/// # Panics
/// Outside a task.
#[track_caller]
pub fn random() -> u64 {
    let scheduler = Scheduler::current();
    let state = scheduler.random_state.get().wrapping_add(0x9e37_79b9_7f4a_7c15);
    scheduler.random_state.set(state);
    let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

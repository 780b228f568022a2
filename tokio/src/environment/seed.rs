//! Seeds the generators that libraries would seed from a counter of the process: those of tokio, `futures` and `fastrand`.
//!
//! Only `fastrand` has a function for that. tokio has one with `--cfg tokio_unstable`, which a library cannot set, and which
//! `cargo fuzz` drops. `futures` has none. So we find the integers that hold their state, and overwrite them:
//! - We search a [copy that Linux has made](memory::copy), so no Rust code reads padding or other uninitialized bytes.
//! - We write only to integers, for which any value is valid, and while no reference to them exists.
//! - A location counts only if it holds the 64 bits that we computed for it. If a library changes how it seeds itself,
//!   nothing is found and nothing is written. We can't avoid relying on these undocumented details.

use super::linux::memory;
use super::{Environment, HAS_DRAWN, Machine, mix};
use futures_util::FutureExt;
use futures_util::future::ready;
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;
use std::thread;
use tokio::runtime::Builder;

/// The most runtimes and threads that may have drawn a seed before the first host starts.
const COUNTER_MAX: u32 = 1 << 20;

/// Returns a seeded builder for a single-threaded runtime. The error says why runs would not be repeatable.
pub(crate) fn builder(host: &Environment) -> Result<Builder, &'static str> {
    static POSITIONS: LazyLock<Vec<usize>> = LazyLock::new(|| positions_in_builder().unwrap_or_default());
    if POSITIONS.is_empty() {
        return Err("the random choices of this version of tokio; run `cargo update tokio --precise 1.54.1`");
    }
    // The first hash map of a thread draws the keys of all later ones.
    let mut builder = host.enter(Builder::new_current_thread);
    if !HAS_DRAWN.get() {
        return Err("the keys of a HashMap that is older than the first host; use a BTreeMap in the model");
    }
    // tokio's generator must not begin with zero.
    let seed = [host.draw() as u32 | 1, host.draw() as u32 | 1];
    for position in &*POSITIONS {
        // SAFETY: In each builder, these bytes are the two integers of the seed, or a stale copy of them in unused space.
        unsafe { (&raw mut builder).cast::<u32>().add(*position).cast::<[u32; 2]>().write(seed) };
    }
    Ok(builder)
}

/// Seeds the generators that `fastrand` and `futures` keep for this thread.
pub(crate) fn thread_generators(seed: u64) {
    static POSITION: LazyLock<Option<usize>> = LazyLock::new(position_in_thread_locals);
    // Derive a seed that is unrelated to the numbers that the host draws.
    let seed = mix(!seed);
    fastrand::seed(seed);
    // If the position is unknown, only servers that use `futures::select!` are unrepeatable, so this is no error.
    if let (Some(position), Some((start, _))) = (*POSITION, memory::thread_locals()) {
        // A thread's first draw initializes the state, so it must come before our write.
        draw_in_futures();
        // SAFETY: In each thread, these bytes are the generator's `Cell` of an integer. It must not be zero.
        unsafe { start.add(position).cast::<u64>().write_volatile(seed | 1) };
    }
}

/// Finds the seed in a `Builder`, and returns the index of the 32-bit word at which each copy of it begins.
///
/// tokio hashes its counter with the keys of a new hash map. We choose those keys, so we can compute the seed.
fn positions_in_builder() -> Option<Vec<usize>> {
    let keys = with_fixed_keys(RandomState::new);
    let bytes = with_fixed_keys(|| {
        let builder = Builder::new_current_thread();
        memory::copy((&raw const builder).cast(), size_of::<Builder>())
    })?;
    let words = Vec::from_iter(bytes.as_chunks().0.iter().copied().map(u32::from_ne_bytes));
    let positions = |counter: u32| {
        let seed = keys.hash_one(counter);
        let high = (seed >> 32) as u32;
        let low = seed as u32;
        let is_seed = |at: &usize| [[high, low], [low, high]].contains(&[words[*at], words[at + 1]]);
        Vec::from_iter((0..words.len() - 1).filter(is_seed))
    };
    // The value of tokio's counter is unknown, so try each one.
    (0..COUNTER_MAX).map(positions).find(|found| !found.is_empty())
}

/// Calls `work` on a new thread, whose first hash map gets the same keys each time.
fn with_fixed_keys<T: Send + 'static>(work: fn() -> T) -> T {
    struct NoMachine;
    impl Machine for NoMachine {}
    thread::spawn(move || Environment::new(0, NoMachine).enter(work)).join().expect("it does not panic")
}

/// Finds the generator of `futures` among the thread-local variables, and returns its offset in bytes. It is the word
/// that advances by one step of xorshift* when `futures` draws a number.
fn position_in_thread_locals() -> Option<usize> {
    let (start, length) = memory::thread_locals()?;
    let words_after_a_draw = || {
        draw_in_futures();
        let bytes = memory::copy(start, length)?;
        Some(Vec::from_iter(bytes.as_chunks().0.iter().copied().map(u64::from_ne_bytes)))
    };
    let before = words_after_a_draw();
    let after = words_after_a_draw();
    let is_step = |(mut state, next): (u64, u64)| {
        state ^= state >> 12;
        state ^= state << 25;
        state != 0 && (state ^ (state >> 27)) == next
    };
    before?.into_iter().zip(after?).position(is_step).map(|word| word * size_of::<u64>())
}

/// Makes `futures` draw a random number, which `select!` does to order its branches.
#[inline(never)]
fn draw_in_futures() {
    let choice = async {
        futures_util::select! { () = ready(()) => 0, () = ready(()) => 1 }
    };
    std::hint::black_box(choice.now_or_never());
}

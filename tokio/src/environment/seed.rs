//! Seeds the random choices of tokio, such as the branch of a `select!`.
//!
//! tokio offers that only with `--cfg tokio_unstable`, which a library cannot set, and which `cargo fuzz` drops. By itself,
//! it hashes a counter of the process with the keys of a new hash map. We choose those keys, so we can compute that seed,
//! find the bytes of a `Builder` that hold it, and overwrite them. If tokio changes this, none are found, and no host starts.

use super::{Environment, HAS_DRAWN};
use std::hash::{BuildHasher, RandomState};
use std::hint::black_box;
use std::sync::OnceLock;
use std::thread;
use tokio::runtime::Builder;

const WORDS: usize = size_of::<Builder>() / size_of::<u32>();

/// The most runtimes and threads that may have drawn a seed before the first host starts.
const COUNTER_MAX: u32 = 1 << 20;

/// The builder of a runtime with one thread. The error says why its choices could not repeat.
pub(crate) fn builder(host: &Environment) -> Result<Builder, &'static str> {
    static POSITIONS: OnceLock<Vec<usize>> = OnceLock::new();
    let positions = POSITIONS.get_or_init(find_positions);
    if positions.is_empty() {
        return Err("the random choices of this version of tokio; run `cargo update tokio --precise 1.54.1`");
    }
    // The first hash map of a thread draws the keys of all later ones.
    let mut builder = host.enter(Builder::new_current_thread);
    if !HAS_DRAWN.get() {
        return Err("the keys of a HashMap that is older than the first host; use a BTreeMap in the model");
    }
    // tokio's generator must not begin with zero.
    let seed = [host.draw() as u32 | 1, host.draw() as u32 | 1];
    for position in positions {
        // SAFETY: In each builder, these bytes are the two integers of the seed, or a stale copy of them in unused space.
        unsafe { (&raw mut builder).cast::<u32>().add(*position).cast::<[u32; 2]>().write(seed) };
    }
    Ok(builder)
}

/// The positions of the words in a builder at which the two halves of its seed begin.
fn find_positions() -> Vec<usize> {
    let keys = with_fixed_keys(RandomState::new);
    let words = with_fixed_keys(|| {
        let mut builder = Builder::new_current_thread();
        // SAFETY: The builder is so large. After `black_box`, the compiler must assume that its padding has been written.
        unsafe { black_box(&raw mut builder).cast::<[u32; WORDS]>().read_volatile() }
    });
    let positions = |counter: u32| {
        let seed = keys.hash_one(counter);
        let (high, low) = ((seed >> 32) as u32, seed as u32);
        let is_seed = |at: &usize| [[high, low], [low, high]].contains(&[words[*at], words[at + 1]]);
        Vec::from_iter((0..WORDS - 1).filter(is_seed))
    };
    (0..COUNTER_MAX).map(positions).find(|found| !found.is_empty()).unwrap_or_default()
}

/// Calls `work` on a new thread, whose first hash map gets the same keys each time.
fn with_fixed_keys<T: Send + 'static>(work: fn() -> T) -> T {
    thread::spawn(move || Environment::new(0, |_| ()).enter(work)).join().expect("it does not panic")
}

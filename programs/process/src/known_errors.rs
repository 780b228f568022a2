//! Remembers the errors that a process has reported for a run on its own. Only these are trusted in a batch, where any
//! other error may be caused by the batching itself.

use seaworthy_engine::base::property::Violation;
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// The hashes of the errors seen so far.
#[derive(Default)]
pub(super) struct KnownErrors(Mutex<BTreeSet<u64>>);

impl KnownErrors {
    pub(super) fn add(&self, error: &Violation) {
        self.hashes().insert(hash(error));
    }

    pub(super) fn contains(&self, error: &Violation) -> bool {
        self.hashes().contains(&hash(error))
    }

    fn hashes(&self) -> MutexGuard<'_, BTreeSet<u64>> {
        self.0.lock().expect("nothing panics while it holds the lock")
    }
}

/// Hashes an error's message, without its numbers, and its stack. The last line quotes the input, so it is left out.
fn hash(Violation { detail, .. }: &Violation) -> u64 {
    let error = detail.rsplit_once('\n').map_or(&**detail, |(error, _)| error);
    let (message, stack) = error.split_once('\n').unwrap_or((error, ""));
    xxh3_64_with_seed(message.replace(char::is_numeric, "").as_bytes(), xxh3_64(stack.as_bytes()))
}

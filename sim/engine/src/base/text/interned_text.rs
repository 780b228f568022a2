//! Interns strings for the lifetime of the process, so that a type with a name can be `Copy`.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// The stored copy of a text. It is never freed.
pub(crate) fn interned(text: &str) -> &'static str {
    static ALL: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    thread_local! {
        // The name of a message is looked up in each step, and the threads of a sweep must not wait for each other.
        static SEEN: RefCell<BTreeSet<&'static str>> = const { RefCell::new(BTreeSet::new()) };
    }
    SEEN.with_borrow(|seen| seen.get(text).copied()).unwrap_or_else(|| {
        let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
        let stored = all.get(text).copied().unwrap_or_else(|| text.to_owned().leak());
        all.insert(stored);
        SEEN.with_borrow_mut(|seen| seen.insert(stored));
        stored
    })
}

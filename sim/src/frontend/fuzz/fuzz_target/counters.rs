//! The adapter to libFuzzer's extra counters, by which it treats a new situation like a new branch in the code.

use crate::search::guided::FACETS;
use std::sync::atomic::{AtomicU8, Ordering};

/// Declares the static [`Counters`] `$name`. On Linux, libFuzzer finds them by the name of their section, and resets them before
/// each run. That section must be in the crate of the fuzz target.
#[doc(hidden)]
#[macro_export]
macro_rules! libfuzzer_counters {
    ($name:ident) => {
        // SAFETY: the section holds nothing but bytes, as libFuzzer expects.
        #[cfg_attr(target_os = "linux", unsafe(link_section = "__libfuzzer_extra_counters"))]
        static $name: $crate::fuzz_target::Counters = $crate::fuzz_target::Counters::zeros();
    };
}

/// How often a run has reached each situation.
#[repr(transparent)]
pub struct Counters([AtomicU8; FACETS]);

impl Counters {
    /// Counters of which none has been reached.
    pub const fn zeros() -> Self {
        Self([const { AtomicU8::new(0) }; FACETS])
    }

    /// Counts a situation, given as its hash.
    pub fn add(&self, hash: usize) {
        let counter = &self.0[hash % FACETS];
        counter.store(counter.load(Ordering::Relaxed).saturating_add(1), Ordering::Relaxed);
    }
}

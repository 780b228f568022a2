//! Access to libFuzzer's coverage counters. We read its branch counters, and feed it extra counters, so that it treats a
//! mark that is reached a new number of times like a new branch.

use seaworthy_search::guided::OTHER_GOALS;
use std::sync::atomic::{AtomicU8, Ordering};

/// Declares the static [`Counters`] `$name`. On Linux, libFuzzer finds them by the name of their section, and resets them before
/// each run. That section must be in the crate of the fuzz target.
#[doc(hidden)]
#[macro_export]
macro_rules! libfuzzer_counters {
    ($name:ident) => {
        // SAFETY: the section holds nothing but bytes, as libFuzzer expects.
        #[cfg_attr(target_os = "linux", unsafe(link_section = "__libfuzzer_extra_counters"))]
        static $name: $crate::internal::fuzz_target::Counters =
            $crate::internal::fuzz_target::Counters::zeros();
    };
}

/// Returns libFuzzer's branch counters as whole words. The slice is empty outside Linux.
#[doc(hidden)]
#[macro_export]
macro_rules! libfuzzer_branch_counters {
    () => {{
        use ::std::sync::atomic::AtomicU64;
        #[cfg(not(target_os = "linux"))]
        let counters: &'static [AtomicU64] = &[];
        #[cfg(target_os = "linux")]
        let counters: &'static [AtomicU64] = {
            use ::std::sync::atomic::AtomicU8;
            // SAFETY: this adds no bytes to the section. A build without coverage would otherwise lack it, and fail to link.
            #[unsafe(link_section = "__sancov_cntrs")]
            #[used]
            static NO_COUNTERS: [AtomicU8; 0] = [];
            // SAFETY: the linker defines these two for each section whose name is an identifier. Without the
            // first character, LLVM would rename its own references to them.
            unsafe extern "C" {
                #[link_name = "\u{1}__start___sancov_cntrs"]
                static START: AtomicU8;
                #[link_name = "\u{1}__stop___sancov_cntrs"]
                static STOP: AtomicU8;
            }
            let start = &raw const START;
                let stop = &raw const STOP;
            // SAFETY: the section is writable, lives as long as the program, and holds only counts, which may have any value.
            unsafe { ::std::slice::from_raw_parts(start, stop.addr() - start.addr()).align_to().1 }
        };
        counters
    }};
}

/// How often a run has reached each count of a mark.
#[repr(transparent)]
pub struct Counters([AtomicU8; OTHER_GOALS]);

impl Counters {
    /// Counters that are all zero.
    pub const fn zeros() -> Self {
        Self([const { AtomicU8::new(0) }; OTHER_GOALS])
    }

    /// Notes a count of a mark, given as its hash.
    pub fn add(&self, hash: usize) {
        let counter = &self.0[hash % OTHER_GOALS];
        counter.store(counter.load(Ordering::Relaxed).saturating_add(1), Ordering::Relaxed);
    }
}

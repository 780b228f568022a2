//! Names the sanitizers that cannot run, because they need the addresses of the host itself.

use crate::kernel::Kernel;
use crate::outcome::{Stop, unsupported};
use crate::real::pages::FileView;
use memchr::memmem;
use std::os::fd::AsFd;

/// Each with the variable of its options, which only its own runtime contains.
const UNSUPPORTED: [(&str, &str); 2] =
    [("ThreadSanitizer", "TSAN_OPTIONS"), ("MemorySanitizer", "MSAN_OPTIONS")];

impl Kernel {
    /// Gives a refused mapping its cause, if the current program has such a sanitizer.
    pub(crate) fn blame_sanitizer(&self, stop: Stop) -> Stop {
        if !matches!(stop, Stop::Unsupported(_)) {
            return stop;
        }
        let code = self.memory.mappings().filter(|(_, mapping)| mapping.protection & libc::PROT_EXEC != 0);
        let mut files =
            code.filter_map(|(_, mapping)| FileView::of(mapping.file.as_ref()?.real.as_fd()).ok());
        let found = files.find_map(|file| {
            UNSUPPORTED.iter().find(|(_, variable)| memmem::find(&file, variable.as_bytes()).is_some())
        });
        found.map_or(stop, |(name, _)| unsupported(need_of(name)))
    }
}

/// What a program needs, if it has printed that its sanitizer cannot start.
pub(crate) fn refusal(printed: &[String]) -> Option<String> {
    let has_refused = |name: &str| {
        let starts = [format!("FATAL: {name}"), format!("{name}: CHECK failed")];
        printed.iter().any(|text| starts.iter().any(|start| text.contains(start)))
    };
    UNSUPPORTED.iter().find(|(name, _)| has_refused(name)).map(|(name, _)| need_of(name))
}

fn need_of(name: &str) -> String {
    format!("{name}, which takes addresses of the host; build without it, or with AddressSanitizer")
}

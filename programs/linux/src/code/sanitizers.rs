//! Recognizes the sanitizers that can't run on a host because they need the host's own address range, so that the
//! report can name the cause.

use crate::kernel::Kernel;
use crate::outcome::{Stop, unsupported};
use crate::real::pages::FileView;
use memchr::memmem;
use std::os::fd::AsFd;

/// Each unsupported sanitizer, with the name of its options variable. Only the sanitizer's runtime contains that name.
const UNSUPPORTED: [(&str, &str); 2] =
    [("ThreadSanitizer", "TSAN_OPTIONS"), ("MemorySanitizer", "MSAN_OPTIONS")];

impl Kernel {
    /// Replaces the reason for an unsupported mapping with the sanitizer's name, if the current program uses one.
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

/// Describes the unsupported feature, if a program's output says that its sanitizer can't start.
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

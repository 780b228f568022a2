//! Decides how many threads a command uses for its runs.

use super::terminal::output::{UNSURE, stderr_line};
use std::num::NonZeroUsize;
use std::sync::Once;
use std::thread::available_parallelism;

/// The address space that a thread needs for its stack, for the allocators' reserves, and for its run. We can't simply
/// start threads until one is refused, because nothing would be left for their runs, and the process would abort.
const BYTES_PER_JOB: u64 = 256 << 20;

/// The number of threads: `jobs`, or one per core. It is reduced if `ulimit -v` leaves no room for that many.
pub(super) fn threads(jobs: Option<NonZeroUsize>) -> NonZeroUsize {
    static NOTED: Once = Once::new();
    let wanted = jobs.or_else(|| available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN);
    let Some(room) = address_space().and_then(|bytes| usize::try_from(bytes / BYTES_PER_JOB).ok()) else {
        return wanted;
    };
    let most = NonZeroUsize::new(room).unwrap_or(NonZeroUsize::MIN);
    if most < wanted {
        NOTED.call_once(|| {
            stderr_line!("{UNSURE}note:{UNSURE:#} using --jobs {most}, because `ulimit -v` leaves no room for {wanted} threads");
        });
    }
    wanted.min(most)
}

/// The limit in bytes, if there is one.
#[cfg(target_os = "linux")]
fn address_space() -> Option<u64> {
    rustix::process::getrlimit(rustix::process::Resource::As).current
}

#[cfg(not(target_os = "linux"))]
fn address_space() -> Option<u64> {
    None
}

//! How many threads a command uses for its runs.

use super::terminal::output::{UNSURE, stderr_line};
use std::num::NonZeroUsize;
use std::sync::Once;
use std::thread::available_parallelism;

/// The address space that a thread needs: for its stack, for what the allocators reserve, and for its run. A process that starts
/// threads until one is refused has nothing left for their runs, and aborts.
const BYTES_PER_JOB: u64 = 256 << 20;

/// Number of threads: `jobs`, or one per core. It is lower if `ulimit -v` leaves no room for so many.
pub(super) fn threads(jobs: Option<NonZeroUsize>) -> NonZeroUsize {
    static NOTED: Once = Once::new();
    let wanted = jobs.or_else(|| available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN);
    let room = address_space().and_then(|bytes| usize::try_from(bytes / BYTES_PER_JOB).ok());
    let Some(most) = room.map(|room| NonZeroUsize::new(room).unwrap_or(NonZeroUsize::MIN)) else {
        return wanted;
    };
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

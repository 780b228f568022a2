#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

mod executor;
mod task;
mod time;
mod randomness;
mod disk_progress;
pub mod oneshot;
pub mod mpsc;
pub mod watch;
mod mutex;
mod closed;
mod scheduler;
mod waiters;

pub use closed::Closed;
pub use disk_progress::DiskProgress;
pub use executor::Executor;
pub use mutex::{Mutex, MutexGuard};
pub use randomness::random;
pub use task::{JoinHandle, spawn, yield_now};
pub use time::{Elapsed, Sleep, Timeout, now, sleep, sleep_until, timeout, timeout_at};

//! Runs a tokio server inside Seaworthy. See the repository's `docs/glue.md#tokio` for a guide.
//!
//! This crate is tokio with simulated [`net`] and [`fs`] modules. Everything else is re-exported from tokio itself,
//! with the features that your crate enables. To swap it in, add this to your crate root:
//!
//! ```text
//! #[cfg(feature = "simulation")]
//! extern crate seaworthy_tokio as tokio;
//! ```
//!
//! Then implement [`Server`](server::Server) to describe how to start a node, and how to perform an operation with your
//! real client.
//!
//! # How it works
//! Each time a host starts, it gets a new single-threaded runtime. A simulator step runs the runtime's tasks until they
//! are all blocked.
//!
//! The crate replaces a few C library functions. While a host is running, they provide its clock and random numbers,
//! tell the simulator how long tokio wants to sleep, and refuse to create threads. At any other time, they call the
//! originals.
//!
//! A seccomp filter on the run's thread keeps hosts away from real sockets and files, and a watchdog ends any step that
//! doesn't return. This requires Linux with glibc, on x86-64 or arm64.

#![deny(unsafe_code)]

// A private module must not have the name of a tokio module, which it would hide.
pub mod server;
pub mod net;
pub mod fs;
mod event_loop;
mod kernel;
mod environment;

pub use tokio::*;

/// tokio's tasks, without threads.
pub mod task {
    pub use tokio::task::*;

    use crate::environment::may_block;
    use std::panic::Location;

    /// Calls the function in an ordinary task. It takes no time, and a wait for another task ends the run undecided.
    #[track_caller]
    pub fn spawn_blocking<F, R>(function: F) -> JoinHandle<R>
    where
        F: FnOnce() -> R + Send + 'static,
        R: Send + 'static,
    {
        let call = Location::caller();
        spawn(async move { may_block(call, function) })
    }

    /// Calls the function. It takes no time, and a wait for another task ends the run undecided.
    #[track_caller]
    pub fn block_in_place<F: FnOnce() -> R, R>(function: F) -> R {
        may_block(Location::caller(), function)
    }
}

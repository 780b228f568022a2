//! Runs a server that is written with tokio in Seaworthy. `docs/tokio.md` in the repository is the guide.
//!
//! This crate is tokio with simulated [`net`] and [`fs`]. All else is that of tokio itself, with the features that your
//! crate turns on. One line in the root of a crate swaps it in:
//!
//! ```text
//! #[cfg(feature = "simulation")]
//! extern crate seaworthy_tokio as tokio;
//! ```
//!
//! A [`Server`](server::Server) says how to start a node, and how to perform an operation with the real client.
//!
//! # How it works
//! Each start of a host gets a runtime with one thread. A step of the simulator runs its tasks until all of them wait.
//!
//! The crate replaces a few functions of the C library. While a host runs, they give it its clock and its random numbers,
//! tell the simulator for how long tokio wants to sleep, and refuse threads. At any other time, they call the original.
//! A seccomp filter on the thread of a run keeps hosts from real sockets and files, and a watchdog ends a step that does
//! not return. This needs Linux with glibc, on x86-64 or arm64.

#![deny(unsafe_code)]

// No name of a private module may hide one of tokio.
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

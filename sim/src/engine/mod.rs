//! One run: the event loop with its hosts, disks, network and clients, and the trace and report that result.

pub mod event_queue;
pub mod event;
mod agenda;
pub mod world;
mod judging;
mod counts;
pub(crate) mod host;
pub(crate) mod network;
pub mod duration_sampler;
pub mod workload;
pub(crate) mod nemesis;
pub mod specification;
pub(crate) mod trace;
pub(crate) mod panic_place;
pub(crate) mod report;
pub(crate) mod breakpoint;
pub(crate) mod call_watcher;
pub(crate) mod run;

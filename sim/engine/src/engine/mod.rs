//! Executes a single run. This includes the event loop, the hosts, disks, network and clients, and the resulting trace
//! and report.

pub mod event_queue;
pub mod event;
pub mod world;
pub mod judging;
mod counts;
mod node_situations;
pub mod host;
mod requests;
pub mod network;
mod connections;
pub mod duration_sampler;
pub mod workload;
pub mod nemesis;
pub mod specification;
pub mod trace;
pub mod printed;
pub(crate) mod panic_signature;
pub(crate) mod printed_cause;
pub(crate) mod panic_kind;
pub mod features;
pub mod report;
pub mod inspection;
pub mod breakpoint;
pub mod call_watcher;
pub mod erased;
pub mod run;

//! Executes a single run. This includes the event loop, the hosts, disks, network and clients, and the resulting trace
//! and report.

pub mod event_queue;
pub mod event;
pub mod pending_events;
pub mod world;
pub mod judging;
pub mod counts;
pub mod node_situations;
pub mod host;
pub mod network;
pub mod duration_sampler;
pub mod workload;
pub mod nemesis;
pub mod specification;
pub mod trace;
pub mod report;
pub mod breakpoint;
pub mod call_watcher;
pub mod driver;
pub mod erased;
mod expected_violation;
pub mod run;

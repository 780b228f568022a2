//! Generates scenarios for real servers, whose runs are expensive.
//!
//! The simulator can't configure a server like its own Raft, or predict which leader it will elect and when. So no
//! generator fixes an order of messages. Instead, a [`survey`] measures the server's speed, and all runs are built from
//! the same [`parts`]: outages, load and gaps. A [`walk`] is a random series of parts, and each of the [`windows`] is a
//! fixed series. The runs of [`situations`] wait for the cluster to reach some state, and then inject a fault.

pub(super) mod parts;
pub(super) mod cluster;
mod busy_nodes;
mod clients;
mod hosts;
mod settings;
mod self_tests;
mod survey;
mod drivers;
pub(super) mod starts;
mod audit;
mod walk;
mod old_age;
pub(crate) mod situations;
pub(super) mod windows;
pub(super) mod short_runs;
pub(super) mod long_runs;
mod first_faults;
pub mod each_exchange;
mod upgrades;
pub(crate) mod table;
#[cfg(test)]
mod tests;

//! The generators for a real server, each of whose runs is expensive.
//!
//! A server obeys no setting of a Raft, and nothing tells when it will elect which leader. So no generator fixes an order of messages.
//! A [`survey`] measures the pace of the server, and all runs are written from the same [`parts`]: outages, load and gaps. The [`walk`]
//! is a random series of them, and each of the [`windows`] is a fixed one. The runs of [`situations`] wait for a state
//! of the cluster, and then make a move.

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

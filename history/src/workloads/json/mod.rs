//! The JSON forms of values and transactions, which the simulator shares with the hosts of servers.

pub mod values;
mod access;

pub use access::Access;

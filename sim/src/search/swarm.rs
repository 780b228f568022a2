//! Random scenarios for a Raft with all features.

pub use super::generators::language::claim::describe;
pub use super::generators::swarm::{fault_classes, generate};
pub use super::generators::{RandomScenarios, message_orders as random_message_order, transitions};

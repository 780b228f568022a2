//! The traits and types that users implement: a replica, and their own properties.

pub use seaworthy_wire::{host, process_end};

pub mod replica;
mod faults;
pub mod custom_property;

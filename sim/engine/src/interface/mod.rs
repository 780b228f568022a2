//! The traits and types that users implement: a replica, and their own properties.

pub mod replica;
mod faults;
pub mod custom_property;

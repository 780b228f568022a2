//! What a user implements: a replica, and properties of their own.

pub use seaworthy_protocol::{host, process_end};

pub mod replica;
mod faults;
pub mod custom_property;

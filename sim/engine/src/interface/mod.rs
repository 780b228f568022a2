//! What a user implements: a replica, and properties of their own.

pub mod host;
pub mod process_end;
pub mod replica;
mod faults;
pub mod custom_property;

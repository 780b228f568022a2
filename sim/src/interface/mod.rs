//! What a user implements: a replica, and properties of their own.

pub mod replica;
pub mod custom_property;

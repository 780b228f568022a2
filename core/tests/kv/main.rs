//! The tests of the key-value store and its sessions.

mod commands;
mod command_syntax_and_encoding;
mod sessions;
mod snapshot;
mod properties;

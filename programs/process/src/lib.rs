//! Runs nodes that live in another process, in any language.
//!
//! The simulator sends such a process one line of JSON for each input, and reads one line with its effects, as
//! `docs/process-protocol.md` specifies. [`replica`] makes a Raft in such a process look like any other replica, and
//! [`any_system`] does the same for other protocols and for servers. [`connection`] and [`child`] own the processes and their
//! pipes. Nothing that a process prints is trusted: a malformed line ends the run with a violation.

#![forbid(unsafe_code)]
#![allow(
    missing_docs,
    rustdoc::private_intra_doc_links,
    reason = "the items are public only for our other crates"
)]

pub mod opaque;
pub mod line;
pub mod json_commands;
pub mod workloads;
pub mod promises;
pub mod design;
pub mod hello;
pub mod input;
pub mod output;
pub mod message;
pub mod shared_fields;
pub mod own_properties;
pub mod annotations;
pub mod replica;
pub mod remote_node;
pub mod any_system;
pub mod connection;
pub mod batch;
pub mod known_errors;
pub mod kept_outputs;
pub mod checkpoints;
pub mod pool;
pub mod child;
pub mod pipes;
mod group;
pub mod time_meter;
pub mod stopwatch;
pub mod usage;
mod memory_use;
mod own_core;
pub mod host_traps;
pub mod debugger;
pub mod kind;

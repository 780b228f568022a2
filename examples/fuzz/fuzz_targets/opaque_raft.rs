#![no_main]

// The library of the examples would bring the server and the command line into this build.
#[path = "../../src/opaque_raft.rs"]
mod opaque_raft;

seaworthy_sim::fuzz_message_orders!(seaworthy_sim::System::<opaque_raft::OpaqueRaft>::new());

#![no_main]

// The library of the examples would bring the server and the command line into this build.
#[path = "../../src/chain_replication.rs"]
mod chain_replication;

seaworthy_sim::fuzz_message_orders!(seaworthy_sim::System::<chain_replication::Node>::new());

#![no_main]

// The library of the examples would bring the server and the command line into this build.
#[path = "../../src/optimized_log.rs"]
mod optimized_log;

seaworthy_sim::fuzz_message_orders!(seaworthy_sim::System::<optimized_log::OptimizedLog>::new());

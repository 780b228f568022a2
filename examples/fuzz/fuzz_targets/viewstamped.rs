#![no_main]

// The library of the examples would bring the server and the command line into this build.
#[path = "../../src/viewstamped.rs"]
mod viewstamped;

seaworthy_sim::fuzz_message_orders!(seaworthy_sim::System::<viewstamped::Viewstamped>::new());

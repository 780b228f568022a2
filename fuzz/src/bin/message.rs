//! The former name of the target `node_inputs`. `cargo fuzz run` finds it here, and `cargo fuzz list` does not.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| seaworthy_sim::fuzzing::node_inputs(bytes));

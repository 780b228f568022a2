//! The former name of the target `parse_scenario`. `cargo fuzz run` finds it here, and `cargo fuzz list` does not.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| seaworthy_sim::fuzzing::parse_scenario(bytes));

//! `cargo fuzz run --sanitizer none message_orders`. Add `-O --no-trace-compares` to make it faster.

#![no_main]

seaworthy_sim::fuzz_message_orders!(MODULE::simulator());

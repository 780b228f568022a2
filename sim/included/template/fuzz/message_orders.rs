//! `cargo fuzz run --sanitizer none message_orders`. With `-O --no-trace-compares` it is faster.

#![no_main]

seaworthy_sim::fuzz_message_orders!(MODULE::simulator());

//! The command line: what users type, and what the program prints.

#[path = "../server_process/mod.rs"]
mod server_process;
mod invocation;

mod usage;
mod prompt;
mod serve;
mod membership;
mod bench;

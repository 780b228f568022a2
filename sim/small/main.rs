//! The program behind `cargo sim`: the command line for our Raft. It leaves out everything for servers, and so compiles
//! in about half the time of `seaworthy`.

#![forbid(unsafe_code)]

use mimalloc::MiMalloc;

#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> std::process::ExitCode {
    seaworthy_sim::run::Simulator::default().main_started_by(Some("cargo sim"))
}

//! Seaworthy's command line for raft-rs 0.7.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_adapters::RaftRs07>()
}

//! The command line for a Raft with reads, snapshots, membership changes and leadership transfer.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_examples::full_raft::Node>()
}

//! The command line for Seaworthy's Raft with only its answers and applied entries in view.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_examples::opaque_raft::OpaqueRaft>()
}

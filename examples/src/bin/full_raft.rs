//! The command line for a Raft with reads, snapshots, membership changes and leadership transfer.

use seaworthy_examples::full_raft::raft::Raft;
use seaworthy_sim::raft_library::RaftNode;

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<RaftNode<Raft>>()
}

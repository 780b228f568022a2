//! The command line for chain replication.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_examples::chain_replication::Node>()
}

//! The command line of the simulator for the Raft that `seaworthy new --system NAME --kind raft` writes.

fn main() -> std::process::ExitCode {
    seaworthy_examples::raft_starter::simulator().main()
}

//! The command line of the simulator for the yardstick's Raft.

fn main() -> std::process::ExitCode {
    yardstick_raft::system().main()
}

//! The command line for Viewstamped Replication.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_examples::viewstamped::Viewstamped>()
}

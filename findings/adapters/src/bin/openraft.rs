//! Seaworthy's command line for openraft.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_adapters::OpenRaft>()
}

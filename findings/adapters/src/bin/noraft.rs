//! Seaworthy's command line for noraft 0.7.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_adapters::NoRaft>()
}

//! Seaworthy's command line for omnipaxos 0.2.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_adapters::OmniPaxos>()
}

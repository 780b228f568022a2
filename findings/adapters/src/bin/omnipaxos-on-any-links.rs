//! Seaworthy's command line for omnipaxos 0.2, on links that reorder and duplicate messages.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_adapters::OmniPaxos<false>>()
}

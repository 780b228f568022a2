//! `seaworthy`: the command line for the built-in system.

#![forbid(unsafe_code)]

fn main() -> std::process::ExitCode {
    seaworthy_sim::run::Simulator::default().main()
}

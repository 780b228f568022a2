//! The simulator's command line for this protocol.

fn main() -> std::process::ExitCode {
    MODULE::simulator().main()
}

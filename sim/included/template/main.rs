//! The command line of the simulator, for this protocol.

fn main() -> std::process::ExitCode {
    MODULE::simulator().main()
}

//! The command line of the simulator, for this protocol.

fn main() -> std::process::ExitCode {
    MODULE::system().main()
}

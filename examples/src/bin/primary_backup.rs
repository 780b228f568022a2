//! The command line for the primary with backups.

fn main() -> std::process::ExitCode {
    seaworthy_examples::primary_backup::simulator().main()
}

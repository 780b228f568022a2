//! The binary `seaworthy-server` under the name that it had in the release 6d33db6.

#![forbid(unsafe_code)]

#[path = "../main.rs"]
mod program;

fn main() -> std::process::ExitCode {
    program::main()
}

//! Runs small C programs on the host. They need `cc` and the static C library.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod simulator;
mod like_linux;
mod repeating;
mod processor;
mod copies;
mod restarts;
mod stalls;
mod failing;
mod own_files;
mod workloads;
mod requests;
mod assertions;
mod sdk_messages;
mod members;

use std::process::Command;

/// Compiles a file of `programs/`, and returns the program's path.
fn compile(name: &str, flags: &[&str]) -> String {
    let source = format!("{}/tests/host/programs/{name}.c", env!("CARGO_MANIFEST_DIR"));
    let program = format!("{}/{name}{}", env!("CARGO_TARGET_TMPDIR"), flags.concat());
    let mut compiler = Command::new("cc");
    compiler.args(["-O1", "-Wall", "-Wextra", "-pthread", &source, "-o", &program, "-lm"]).args(flags);
    let output = compiler.output().expect("`cc` is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    program
}

/// The shell command for a case of `hazards.c`.
fn hazard(case: &str) -> String {
    static PROGRAM: std::sync::LazyLock<String> = std::sync::LazyLock::new(|| compile("hazards", &[]));
    format!("exec '{}' {case}", *PROGRAM)
}

//! Builds the commands that reports suggest, which depend on whether Seaworthy runs as a program or inside a test.

use super::safe_text::Shell;
use std::sync::OnceLock;

static COMMAND: OnceLock<String> = OnceLock::new();

/// Notes the command with which the user starts this program.
pub fn set_program(command: String) {
    COMMAND.get_or_init(|| command);
}

/// The command with which the user starts this program; `seaworthy` in a test.
pub fn program() -> &'static str {
    COMMAND.get().map_or("seaworthy", String::as_str)
}

/// The command that replays a seed of the current test, or `None` in a command-line program.
pub fn test_command(seed: u64) -> Option<String> {
    COMMAND.get().is_none().then(|| command_of_test(&test_name(), seed))
}

/// The name of the test that runs on this thread; empty if it is unknown.
pub fn test_name() -> String {
    std::thread::current().name().filter(|name| *name != "main").unwrap_or("").to_owned()
}

/// The command that runs a seed of a test.
pub fn command_of_test(test: &str, seed: u64) -> String {
    let command = format!("cargo test {test}");
    Shell::NATIVE.with_variable("SEAWORTHY_SEED", &seed.to_string(), command.trim_end())
}

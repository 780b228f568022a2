//! The name of the program that runs, for the commands that reports suggest.

use std::sync::OnceLock;

static COMMAND: OnceLock<String> = OnceLock::new();

/// Notes the command with which the user starts this program.
pub(crate) fn set_program(command: String) {
    COMMAND.get_or_init(|| command);
}

/// The command with which the user starts this program; `seaworthy` in a test.
pub(crate) fn program() -> &'static str {
    COMMAND.get().map_or("seaworthy", String::as_str)
}

/// The command that runs a seed of the current test again; `None` in a program with the command line.
pub(crate) fn test_command(seed: u64) -> Option<String> {
    let thread = std::thread::current();
    let test = thread.name().filter(|name| *name != "main").unwrap_or("");
    COMMAND.get().is_none().then(|| format!("SEAWORTHY_SEED={seed} cargo test {test}").trim_end().to_owned())
}

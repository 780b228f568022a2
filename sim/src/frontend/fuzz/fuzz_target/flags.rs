//! Overrides the libFuzzer flags whose defaults don't suit a simulation.

use seaworthy_search::output::artifact::FuzzInput;
use std::ffi::OsString;

/// A run passes thousands of branches, so if their hit counts were coverage too, every third run would look new. Entropic
/// scheduling is slow, and is pointless because our search chooses its own inputs.
const FLAGS: [(&str, usize); 3] =
    [("-use_counters=", 0), ("-entropic=", 0), ("-max_len=", FuzzInput::DEFAULT_BYTES_MAX)];

/// Re-executes the process with any of these flags that the user hasn't set. libFuzzer only reads them from its arguments.
pub fn restart_with_flags() {
    let arguments = Vec::from_iter(std::env::args_os().skip(1));
    let missing = missing_flags(&arguments);
    #[cfg(unix)]
    if !missing.is_empty() {
        use std::os::unix::process::CommandExt;
        let restart = |program| std::process::Command::new(program).args(&missing).args(&arguments).exec();
        let error = std::env::current_exe().map_or_else(|error| error, restart);
        eprintln!("warning: the fuzzer cannot restart itself: {error}");
    }
    if !missing.is_empty() {
        eprintln!("note: the search works better with the flags {}", missing.join(" "));
    }
}

fn missing_flags(arguments: &[OsString]) -> Vec<String> {
    let is_set = |flag: &str| {
        arguments.iter().any(|argument| argument.as_encoded_bytes().starts_with(flag.as_bytes()))
    };
    FLAGS.iter().filter(|(flag, _)| !is_set(flag)).map(|(flag, value)| format!("{flag}{value}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flag_of_the_user_stays_and_one_restart_is_enough() {
        let arguments = ["-entropic=1", "-max_len=99", "corpus"].map(OsString::from);
        assert_eq!(missing_flags(&arguments), ["-use_counters=0"]);
        let restarted = Vec::from_iter(missing_flags(&[]).into_iter().map(OsString::from));
        assert_eq!((restarted.len(), missing_flags(&restarted).len()), (3, 0));
    }
}

//! What to tell a user whose machine cannot run the Linux host.

/// The exit code of a host that has printed why it cannot start.
pub const EXPLAINED_FAILURE: u8 = 2;

const WHAT_WORKS: &str = "\
Run it on an x86-64 machine with Linux or WSL 2, for example in CI. An amd64 container on Apple Silicon or another arm64
machine does not help, because it is emulated.
You can still test a protocol here: Rust tests, scenarios, replays and `seaworthy check` do not need the host.";

/// Why this machine cannot run the host, followed by what the user can do instead.
pub fn rejection(reason: &str) -> String {
    format!("{reason}\n{WHAT_WORKS}")
}

/// The rejection for any operating system or processor other than Linux on x86-64.
pub fn rejection_of_platform() -> String {
    use std::env::consts::{ARCH, OS};
    rejection(&format!("a system file needs Linux on x86-64, and this is {OS} on {ARCH}"))
}

//! What to tell a user whose machine cannot run the Linux host.

/// Parts of the errors with which a host rejects the machine itself. The host may be a program of another version.
const REJECTIONS: [&str; 3] = ["needs Linux on x86-64", "needs Linux 5.9", "this machine forbids"];

const WHAT_WORKS: &str = "\
Run it on an x86-64 machine with Linux or WSL 2, for example in CI. An amd64 container on Apple Silicon or another arm64
machine does not help, because it is emulated.
You can still test a protocol here: Rust tests, scenarios, replays and `seaworthy check` do not need the host.";

/// The error on a system that cannot even start a host to ask it, which is Windows.
pub(super) fn rejection_without_unix() -> Option<String> {
    let (system, processor) = (std::env::consts::OS, std::env::consts::ARCH);
    cfg!(not(unix)).then(|| {
        format!("a system file needs Linux on x86-64, and this is {system} on {processor}\n{WHAT_WORKS}")
    })
}

/// What does work, if `error` says that the host rejected this machine.
pub(super) fn alternatives(error: &str) -> Option<&'static str> {
    REJECTIONS.iter().any(|rejection| error.contains(rejection)).then_some(WHAT_WORKS)
}

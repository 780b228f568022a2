//! Lets the user debug a process at the step that `replay --break` names.

use seaworthy_engine::engine::breakpoint::NextStep;
use std::io;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use tempfile::TempDir;

/// The environment variable that tells a process that it may be debugged.
pub(super) const VARIABLE: &str = "SEAWORTHY_BREAK";

static IS_ENABLED: AtomicBool = AtomicBool::new(false);
static LEAST_TIMEOUT_SECONDS: AtomicU64 = AtomicU64::new(0);

/// Sets [`VARIABLE`] for every process, and removes the time limit on its outputs.
pub fn enable() {
    IS_ENABLED.store(true, Ordering::Relaxed);
    set_least_timeout(Duration::MAX);
}

/// Gives each process at least this time for each further output.
pub fn set_least_timeout(timeout: Duration) {
    LEAST_TIMEOUT_SECONDS.store(timeout.as_secs(), Ordering::Relaxed);
}

pub(super) fn least_timeout() -> Duration {
    Duration::from_secs(LEAST_TIMEOUT_SECONDS.load(Ordering::Relaxed))
}

pub fn is_enabled() -> bool {
    IS_ENABLED.load(Ordering::Relaxed)
}

/// Waits until the user has attached a debugger to a process of this group.
pub(super) fn wait_for_user(step: NextStep, group: u32) {
    // A shell or a build tool may stand between the simulator and the system, which is then the newest process.
    let newest = Command::new("pgrep").args(["-n", "-g", &group.to_string()]).output().ok();
    let pid = newest.and_then(|output| String::from_utf8_lossy(&output.stdout).trim().parse::<u32>().ok());
    let pid = pid.map_or("PID".to_owned(), |pid| pid.to_string());
    eprintln!("{step} Attach a debugger to the system's process:");
    eprintln!("  Go:      dlv attach {pid}");
    eprintln!("  Java:    jdb -connect com.sun.jdi.ProcessAttach:pid={pid}");
    eprintln!("  others:  gdb -p {pid}");
    eprintln!("Set a breakpoint in your code, and let the process continue. Then press Enter here.");
    // If stdin is closed, there is nothing to wait for.
    let _ = io::stdin().read_line(&mut String::new());
}

/// Adds the `break` field to `input`, for a process that has its own debugger. The field names a socket in the returned
/// folder, from which that debugger reads what the user types. The process cannot use the terminal, because it runs in
/// the background.
pub(super) fn with_break(input: &str) -> io::Result<(String, TempDir)> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("stdin");
    #[cfg(unix)]
    {
        let listener = std::os::unix::net::UnixListener::bind(&path)?;
        #[allow(clippy::disallowed_methods, reason = "no run sees this thread")]
        std::thread::spawn(move || io::copy(&mut io::stdin(), &mut listener.accept()?.0));
    }
    let fields = input.strip_suffix('}').expect("an input is an object");
    Ok((format!("{fields},\"break\":{}}}", serde_json::to_string(&path)?), folder))
}

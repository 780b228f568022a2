//! What some tests need from the machine. A test starts with `require!(NAME)`, and is reported as skipped if that is missing.
//!
//! Each function tries the real thing, because the target of the build says too little: an amd64 container on Apple Silicon
//! looks like Linux on x86-64, but cannot run a server.

use crate::program::{self, CommandResult};
use seaworthy_test_support::skip;
use std::sync::LazyLock;

/// Returns from the test unless the function of this name finds what the test needs.
macro_rules! require {
    ($requirement:ident) => {
        if !crate::requirements::$requirement() {
            return;
        }
    };
}

/// Signals, symbolic links, arbitrary file names, or a system in another process.
pub(crate) fn unix() -> bool {
    is_met(cfg!(unix), "Unix")
}

/// `/proc`, from which the simulator learns how much time and memory a process uses.
#[cfg(unix)]
pub(crate) fn linux() -> bool {
    is_met(cfg!(target_os = "linux"), "Linux")
}

/// For `TestDirectory::shell`. Keep such lines within what macOS has: bash 3.2, and the options of POSIX.
pub(crate) fn bash() -> bool {
    static WORKS: LazyLock<bool> = LazyLock::new(|| succeeds("true"));
    unix() && is_met(*WORKS, "bash")
}

/// For tests that run a system file. Their servers are made from this machine's tools, so those are required too.
pub(crate) fn linux_host() -> bool {
    static HAS_HOST: LazyLock<bool> = LazyLock::new(|| !is_machine_rejected());
    static HAS_TOOLS: LazyLock<bool> = LazyLock::new(|| {
        succeeds(
            "echo a >file && sed -i s/a/b/ file && grep b file && stat -c %s file && timeout 60 realpath file &&
             tar --version | grep GNU && command -v cc",
        )
    });
    is_met(*HAS_HOST, "the Linux host") && bash() && is_met(*HAS_TOOLS, "GNU tools and cc")
}

fn is_met(is_present: bool, what: &str) -> bool {
    if !is_present {
        skip::needs(what);
    }
    is_present
}

fn succeeds(line: &str) -> bool {
    let folder = tempfile::tempdir().unwrap();
    program::shell(&folder, line).output().is_ok_and(|output| output.status.success())
}

/// Any other error of the host is a bug, which the tests should show instead of being skipped.
fn is_machine_rejected() -> bool {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("idle.toml"), "name = 'idle'\nstart = 'exec sleep 1000'").unwrap();
    let result =
        CommandResult::of(program::seaworthy(&folder).args(["--system", "idle.toml", "list", "faults"]));
    result.stderr.contains("You can still test a protocol here")
}

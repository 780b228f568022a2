//! Names the run of a test if the process ends during it, as at a segmentation fault.
//!
//! A test cannot be moved to another process. So a shell waits until a pipe from this one is closed, and then prints a file.

use crate::base::program::{command_of_test, test_name};
use crate::base::short_text::printable;
use std::fs::File;
use std::io::{Seek, Write};
use std::process::{Child, Command, Stdio};

/// The watcher's script. Its standard output is the notice file, in which an empty line ends the notice.
const SCRIPT: &str =
    r#"read -r _; while read -r line && [ -n "$line" ]; do printf '%s\n' "$line"; done <&1 >&2"#;

/// Prints nothing once it is dropped, and on a machine without a shell.
pub(super) struct CrashNotice {
    watcher: Option<(Child, File)>,
    test: String,
}

impl CrashNotice {
    /// Call it on the thread of the test, which has its name.
    pub(super) fn new() -> Self {
        Self { watcher: start_watcher(), test: test_name() }
    }

    /// Sets the run that is in progress.
    pub(super) fn set(&self, scenario: &str, seed: u64) {
        let Some(mut file) = self.watcher.as_ref().map(|(_, file)| file) else { return };
        let (scenario, replay) = (printable(scenario, usize::MAX), command_of_test(&self.test, seed));
        let notice =
            format!("{scenario} seed {seed}: CRASH the process ended during this run\nReplay:  {replay}\n\n");
        // The shell shares the position in the file. The test matters more than its notice.
        let _ = file.write_all(notice.as_bytes()).and_then(|()| file.rewind());
    }
}

impl Drop for CrashNotice {
    fn drop(&mut self) {
        if let Some((shell, _)) = &mut self.watcher {
            // A shell that has ended already needs neither.
            let _ = shell.kill().and_then(|()| shell.wait());
        }
    }
}

fn start_watcher() -> Option<(Child, File)> {
    #[cfg(unix)]
    let file = tempfile::tempfile().ok();
    #[cfg(not(unix))]
    let file = None::<File>;
    let stdout = file.as_ref()?.try_clone().ok()?;
    Command::new("/bin/sh").args(["-c", SCRIPT]).stdin(Stdio::piped()).stdout(stdout).spawn().ok().zip(file)
}

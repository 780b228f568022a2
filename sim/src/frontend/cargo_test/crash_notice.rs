//! Tells the user which runs were in progress if the test process dies, for example from a segmentation fault.
//!
//! A test can't be moved into a supervised child process. Instead, we keep a notice about the current runs in a file,
//! and start a shell that prints the file when its pipe from this process closes.

use seaworthy_engine::base::text::program::{command_of_test, test_name};
use seaworthy_log_parsers::printable;
use std::fs::File;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;

/// The watcher's script. Its standard output is the notice file, in which an empty line ends the notice.
const SCRIPT: &str =
    r#"read -r _; while read -r line && [ -n "$line" ]; do printf '%s\n' "$line"; done <&1 >&2"#;

/// The notice and its watcher. Nothing is printed after it is dropped, or on a machine without a shell.
pub(super) struct CrashNotice {
    watcher: Option<Watcher>,
    test: String,
    /// The lines of each run in progress.
    runs: Mutex<Vec<String>>,
}

/// A shell that prints `file` if this process dies.
struct Watcher {
    shell: Child,
    file: File,
}

impl CrashNotice {
    /// Must be called on the test's own thread, because the thread's name is the test's name.
    pub(super) fn new() -> Self {
        Self { watcher: start_watcher(), test: test_name(), runs: Mutex::default() }
    }

    /// Adds a run to the notice until the result is dropped. We can't tell which thread crashed the process, so the
    /// notice lists every run in progress.
    pub(super) fn begin(&self, scenario: &str, seed: u64) -> NamedRun<'_> {
        let scenario = printable(scenario, usize::MAX);
        let replay = command_of_test(&self.test, seed);
        let lines =
            format!("{scenario} seed {seed}: CRASH the process ended during this run\nReplay:  {replay}\n");
        self.change(|runs| runs.push(lines.clone()));
        NamedRun { notice: self, lines }
    }

    fn change(&self, change: impl FnOnce(&mut Vec<String>)) {
        let Some(Watcher { file, .. }) = &self.watcher else { return };
        let mut runs = self.runs.lock().expect("nothing panics with the lock");
        change(&mut runs);
        overwrite(file, &(runs.concat() + "\n"));
    }
}

#[must_use]
pub(super) struct NamedRun<'a> {
    notice: &'a CrashNotice,
    lines: String,
}

impl Drop for NamedRun<'_> {
    fn drop(&mut self) {
        self.notice.change(|runs| {
            if let Some(position) = runs.iter().position(|lines| *lines == self.lines) {
                runs.remove(position);
            }
        });
    }
}

impl Drop for CrashNotice {
    fn drop(&mut self) {
        if let Some(Watcher { shell, .. }) = &mut self.watcher {
            // An error only means that the shell has already exited.
            let _ = shell.kill().and_then(|()| shell.wait());
        }
    }
}

fn start_watcher() -> Option<Watcher> {
    #[cfg(unix)]
    let file = tempfile::tempfile().ok();
    #[cfg(not(unix))]
    let file = None::<File>;
    let file = file?;
    let stdout = file.try_clone().ok()?;
    let shell =
        Command::new("/bin/sh").args(["-c", SCRIPT]).stdin(Stdio::piped()).stdout(stdout).spawn().ok()?;
    Some(Watcher { shell, file })
}

/// Writes without moving the file position. The shell shares that position, and may start reading at any moment.
#[cfg(unix)]
fn overwrite(file: &File, text: &str) {
    // A failure to write the notice must not fail the test.
    let _ = std::os::unix::fs::FileExt::write_all_at(file, text.as_bytes(), 0);
}

#[cfg(not(unix))]
fn overwrite(_: &File, _: &str) {}

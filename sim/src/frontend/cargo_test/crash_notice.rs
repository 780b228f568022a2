//! Names the runs of a test if the process ends during them, as at a segmentation fault.
//!
//! A test cannot be moved to another process. So a shell waits until a pipe from this one is closed, and then prints a file.

use seaworthy_engine::base::text::program::{command_of_test, test_name};
use seaworthy_printed::printable;
use std::fs::File;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;

/// The watcher's script. Its standard output is the notice file, in which an empty line ends the notice.
const SCRIPT: &str =
    r#"read -r _; while read -r line && [ -n "$line" ]; do printf '%s\n' "$line"; done <&1 >&2"#;

/// Prints nothing once it is dropped, and on a machine without a shell.
pub(super) struct CrashNotice {
    watcher: Option<(Child, File)>,
    test: String,
    /// The lines of each run in progress.
    runs: Mutex<Vec<String>>,
}

impl CrashNotice {
    /// Call it on the thread of the test, which has its name.
    pub(super) fn new() -> Self {
        Self { watcher: start_watcher(), test: test_name(), runs: Mutex::default() }
    }

    /// Names a run until the result is dropped. We can't tell which thread has ended the process, so the notice has every such run.
    pub(super) fn begin(&self, scenario: &str, seed: u64) -> NamedRun<'_> {
        let (scenario, replay) = (printable(scenario, usize::MAX), command_of_test(&self.test, seed));
        let lines =
            format!("{scenario} seed {seed}: CRASH the process ended during this run\nReplay:  {replay}\n");
        self.change(|runs| runs.push(lines.clone()));
        NamedRun { notice: self, lines }
    }

    fn change(&self, change: impl FnOnce(&mut Vec<String>)) {
        let Some((_, file)) = &self.watcher else { return };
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

/// The shell shares the position in the file, and another thread can end the process at any moment, so the position must never move.
#[cfg(unix)]
fn overwrite(file: &File, text: &str) {
    // The test matters more than its notice.
    let _ = std::os::unix::fs::FileExt::write_all_at(file, text.as_bytes(), 0);
}

#[cfg(not(unix))]
fn overwrite(_: &File, _: &str) {}

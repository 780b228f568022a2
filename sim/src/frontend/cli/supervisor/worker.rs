//! The worker process: how it is started, how it knows its role, and how signals reach it.

use crate::frontend::cli::terminal::interrupt::{HAS_SUPERVISOR, SAME_INTERRUPT, TICK};
use rustix::process::{Pid, Signal, kill_process};
use seaworthy_engine::base::property::Evidence;
use seaworthy_search::scenarios::journal::{self, NotedRun};
use seaworthy_search::sweep::Failure;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;
use std::os::unix::process::{CommandExt, parent_id};
use std::path::{Path, PathBuf};
use std::process::{self, Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use std::{env, fs, io, thread};

/// The environment variable that tells a worker the folder of its journal.
pub(super) const JOURNAL: &str = "SEAWORTHY_JOURNAL";

/// If this file exists in the journal's folder, the worker makes only the run in it, instead of running its command.
const ONLY_RUN: &str = "only-run";

/// How often the supervisor looks for a signal and for the end of the worker.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A worker's exit status, and what its journal contained.
pub(super) struct EndedWorker {
    pub(super) id: u32,
    pub(super) status: ExitStatus,
    pub(super) unfinished: Vec<NotedRun<'static>>,
    pub(super) failures: Vec<Failure>,
}

/// Starts workers, one at a time, and passes Ctrl-C and SIGTERM on to them.
#[derive(Default)]
pub(super) struct Workers {
    /// The signal that has been received but not passed on yet, or 0.
    received: Arc<AtomicUsize>,
    /// The last signal that was passed on.
    pub(super) interruption: Option<i32>,
}

impl Workers {
    /// Runs this program again with the same arguments. With `only`, it makes that run and prints nothing.
    pub(super) fn run(&mut self, only: Option<&NotedRun<'_>>) -> io::Result<EndedWorker> {
        let folder = tempfile::Builder::new().prefix(&prefix(process::id())).tempdir()?;
        let mut command = Command::new(env::current_exe()?);
        let mut words = env::args_os();
        command.arg0(words.next().unwrap_or_default()).args(words).env(JOURNAL, folder.path());
        if let Some(run) = only {
            fs::write(folder.path().join(ONLY_RUN), serde_json::to_vec(run)?)?;
            command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        }
        let mut child = command.spawn()?;
        for signal in [SIGINT, SIGTERM] {
            // If this fails, the signal kills this process, and the worker then exits too.
            let _ = flag::register_usize(signal, Arc::clone(&self.received), signal as usize);
        }
        let status = self.wait(&mut child);
        let unfinished = journal::unfinished_runs(folder.path());
        let noted: Vec<(Failure, Evidence)> = journal::failures(folder.path());
        let failures = noted.into_iter().map(|(mut failure, evidence)| {
            failure.restore_evidence(Some(evidence));
            failure
        });
        Ok(EndedWorker { id: child.id(), status, unfinished, failures: failures.collect() })
    }

    fn wait(&mut self, child: &mut Child) -> ExitStatus {
        let mut since_interrupted = Duration::ZERO;
        loop {
            let signal = self.received.swap(0, Ordering::SeqCst) as i32;
            if signal != 0 {
                let is_second_interrupt = self.interruption.is_some() && SAME_INTERRUPT <= since_interrupted;
                self.interruption = Some(signal);
                let passed = if signal == SIGTERM {
                    Signal::TERM
                } else if is_second_interrupt {
                    Signal::KILL
                } else {
                    Signal::INT
                };
                // The worker may have ended just now.
                let _ = kill_process(Pid::from_child(child), passed);
            }
            if let Some(status) = child.try_wait().expect("only this loop waits for the worker") {
                return status;
            }
            thread::sleep(POLL_INTERVAL);
            if self.interruption.is_some() {
                since_interrupted += POLL_INTERVAL;
            }
        }
    }
}

/// The prefix of the journal folder's name. It includes the supervisor's pid, because programs that the worker starts
/// inherit the variable too, and must not take themselves for workers.
fn prefix(supervisor: u32) -> String {
    format!("seaworthy-journal-{supervisor}-")
}

/// If this process is a worker, opens its journal and returns the journal's folder.
pub(super) fn begin() -> Option<PathBuf> {
    let folder = PathBuf::from(env::var_os(JOURNAL)?);
    let supervisor = parent_id();
    let is_child_of_supervisor = folder.file_name()?.to_str()?.starts_with(&prefix(supervisor));
    if !is_child_of_supervisor {
        return None;
    }
    journal::open(&folder);
    HAS_SUPERVISOR.store(true, Ordering::SeqCst);
    let abandoned = folder.clone();
    // The supervisor can't pass SIGKILL on, so the worker exits by itself when its supervisor disappears.
    thread::spawn(move || {
        while parent_id() == supervisor {
            thread::sleep(TICK);
        }
        let _ = fs::remove_dir_all(abandoned);
        process::exit(1);
    });
    Some(folder)
}

/// The run that this worker makes instead of its command, if any.
pub(super) fn only_run(folder: &Path) -> Option<NotedRun<'static>> {
    journal::parse(&fs::read(folder.join(ONLY_RUN)).ok()?)
}

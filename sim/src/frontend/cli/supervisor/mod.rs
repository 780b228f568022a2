//! Runs a command in a worker process, so that a segmentation fault, an abort or a stack overflow in the system under test loses
//! neither its own run nor the failures before it. Safe Rust cannot handle these signals in the process that gets them.

mod worker;
mod crash_report;

use super::arguments::{Arguments, Command, Format};
use super::terminal::interrupt::SIGNAL_EXIT_BASE;
use super::{Error, Exit, report_error};
use crash_report::CrashReport;
use seaworthy_search::files::unfinished_prefix;
use seaworthy_search::output::artifact::out_of_environment;
use seaworthy_search::scenarios::journal::NotedRun;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{ExaminedRun, Source, run_seed};
use signal_hook::consts::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{self, ExitStatus};
use std::{env, fs, io};
use worker::{EndedWorker, Workers};

/// The variable `SEAWORTHY_SINGLE_PROCESS` disables the second process that reports crashes, for example for a debugger.
const SINGLE_PROCESS: &str = "SEAWORTHY_SINGLE_PROCESS";

/// Starts a worker and supervises it. This only returns in the process that should carry out the command. The
/// supervisor exits instead, so that the rest of the user's `main` runs only once.
pub(super) fn continue_in_worker(simulator: &Simulator, arguments: &Arguments) -> Result<(), Error> {
    // Only a user's linked system needs a worker. Our own Raft has no unsafe code, and the system of `--system` has its own process.
    let is_needed = simulator.system().program.is_none()
        && env::var_os(SINGLE_PROCESS).is_none()
        && arguments.system.system.is_none();
    if !is_needed {
        return Ok(());
    }
    let Some((out, format)) = destination(&arguments.command) else { return Ok(()) };
    if let Some(folder) = worker::begin() {
        let Some(run) = worker::only_run(&folder) else { return Ok(()) };
        repeat(simulator, run, &out)?;
        process::exit(0);
    }
    // If a worker failed to recognize its supervisor, it must not start workers of its own, or that would never end.
    if env::var_os(worker::JOURNAL).is_some() {
        return Ok(());
    }
    let mut workers = Workers::default();
    // If there is no temporary folder or no second process, carry out the command here.
    let Ok(ended) = workers.run(None) else { return Ok(()) };
    remove_unfinished_folders(&out, ended.id);
    let code = match ended.status.code() {
        Some(code) if ended.unfinished.is_empty() => Ok(code),
        _ => report_unfinished(ended, &mut workers, CrashReport::new(out, format)),
    };
    process::exit(code.unwrap_or_else(|error| report_error(&error.into()).code().into()))
}

/// The folder and the format for the failures of a command; `None` if it makes no runs.
fn destination(command: &Command) -> Option<(PathBuf, Option<Format>)> {
    Some(match command {
        Command::Run(run) => (run.outcome.out.clone(), Some(run.outcome.format)),
        Command::Sweep(sweep) => (sweep.outcome.out.clone(), Some(sweep.outcome.format)),
        Command::Replay(replay) => (replay.failure.out.clone(), Some(replay.format.into())),
        Command::Shrink(shrink) => (shrink.failure.out.clone(), None),
        Command::Harm(harm) => (harm.failure.out.clone(), None),
        Command::Keep(keep) => (keep.failure.out.clone(), None),
        Command::Bugs(_) => (out_of_environment(), None),
        _ => return None,
    })
}

/// Makes a single run in a worker. The supervisor reads its result from the journal.
fn repeat(simulator: &Simulator, run: NotedRun<'_>, out: &Path) -> Result<(), Error> {
    match run {
        NotedRun::Named(argument, seed) => {
            let source = Source::find(&argument, simulator.system())?;
            let outcome = run_seed(&source, seed, None, &|scenario, seed| simulator.run(scenario, seed));
            let mut examined = ExaminedRun::new(simulator, (&source, seed), outcome, None);
            super::formats::failure::save(&mut examined, out);
        }
        NotedRun::Whole(scenario, seed) => drop(simulator.run(&scenario, seed)),
    }
    Ok(())
}

/// Reports a worker that did not finish, and returns the exit code. If several runs were in progress, each is repeated
/// alone to find the one that crashes.
fn report_unfinished(ended: EndedWorker, workers: &mut Workers, mut report: CrashReport) -> io::Result<i32> {
    let EndedWorker { status, unfinished, failures, .. } = ended;
    report.failures(failures)?;
    if let Some(signal) = workers.interruption.or(outside_signal(status)) {
        report.stopped(signal, &unfinished)?;
        return Ok(SIGNAL_EXIT_BASE + signal);
    }
    let mut crashes = Vec::new();
    for run in &unfinished {
        if unfinished.len() == 1 {
            crashes.push((run, status));
        } else if workers.interruption.is_none()
            && let Ok(alone) = workers.run(Some(run))
        {
            report.failures(alone.failures)?;
            let has_crashed = !alone.unfinished.is_empty()
                && workers.interruption.or(outside_signal(alone.status)).is_none();
            if has_crashed {
                crashes.push((run, alone.status));
            }
        }
    }
    if crashes.is_empty() {
        report.crash_without_run(status, &unfinished)?;
    }
    for (run, status) in crashes {
        report.crash(status, run)?;
    }
    report.finish()?;
    let exit = if unfinished.is_empty() { Exit::Internal } else { Exit::Failed };
    Ok(exit.code().into())
}

/// The signal that ended a process, unless it is one that the process's own code raises. A signal from a user, a
/// scheduler or a CPU limit hits whichever run is in progress, so that run is not to blame.
fn outside_signal(status: ExitStatus) -> Option<i32> {
    status
        .signal()
        .filter(|signal| ![SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP].contains(signal))
}

fn remove_unfinished_folders(out: &Path, worker: u32) {
    for entry in out.read_dir().into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(&unfinished_prefix(worker)) {
            // A leftover folder is harmless, because no command reads it.
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}

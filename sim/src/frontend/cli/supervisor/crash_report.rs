//! Reports on a worker that crashed or was stopped: the runs that it did not finish, and the failures that it had found.

use super::SINGLE_PROCESS;
use crate::frontend::cli::arguments::Format;
use crate::frontend::cli::formats::human_output::LINE_MAX;
use crate::frontend::cli::formats::{github_output, json_output, junit_output};
use crate::frontend::cli::terminal::output::{BAD, Output, UNSURE, stderr_line};
use seaworthy_engine::engine::report::Fingerprint;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_log_parsers::printable;
use seaworthy_search::scenarios::journal::NotedRun;
use seaworthy_search::sweep::{Failure, FailureCause};
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::ExitStatus;
use xxhash_rust::xxh3::xxh3_64;

pub(super) struct CrashReport {
    out: PathBuf,
    /// The format of standard output, or `None` if that has no place for failures.
    format: Option<Format>,
    /// The output for people.
    text: Output,
    printed: Vec<Failure>,
}

impl CrashReport {
    pub(super) fn new(out: PathBuf, format: Option<Format>) -> Self {
        let text = if format == Some(Format::Human) { Output::stdout() } else { Output::stderr() };
        Self { out, format, text, printed: Vec::new() }
    }

    /// Prints each failure once. The journal lists a failure a second time after it is saved, and we use the later entry.
    pub(super) fn failures(&mut self, noted: Vec<Failure>) -> io::Result<()> {
        for failure in &noted {
            let is_same = |other: &&Failure| other.seed == failure.seed && other.argument == failure.argument;
            if !self.printed.iter().any(|other| is_same(&other)) {
                let latest = noted.iter().rfind(is_same).unwrap_or(failure);
                let word = if latest.cause.violation().is_some() { "VIOLATION" } else { "FAILED" };
                self.print(&format!("{BAD}{word}{BAD:#}"), latest, &latest.headline())?;
                self.printed.push(latest.clone());
            }
        }
        Ok(())
    }

    /// Prints the run that crashed the process.
    pub(super) fn crash(&mut self, status: ExitStatus, run: &NotedRun<'_>) -> io::Result<()> {
        let failure = self.failure_of(run, format!("the system under test ended the process ({status})"));
        self.print(&format!("{BAD}CRASH{BAD:#}"), &failure, &failure.cause.detail())?;
        self.text.line(format_args!("Debug:   the same in a debugger, with {SINGLE_PROCESS}=1"))?;
        self.printed.push(failure);
        Ok(())
    }

    /// Prints a crash that no single run reproduces.
    pub(super) fn crash_without_run(&mut self, status: ExitStatus, runs: &[NotedRun<'_>]) -> io::Result<()> {
        if runs.is_empty() {
            return self
                .text
                .line(format_args!("{BAD}CRASH{BAD:#} the process ended outside of a run ({status})"));
        }
        for run in runs {
            let what = format!(
                "the process ended during this run and others ({status}); none did it alone, so try --jobs 1"
            );
            let failure = self.failure_of(run, what);
            self.print(&format!("{BAD}CRASH{BAD:#}"), &failure, &failure.cause.detail())?;
            self.printed.push(failure);
        }
        Ok(())
    }

    /// Ends the report with the runs that were in progress when an outside signal arrived. One of them may hang, or use up
    /// all memory.
    pub(super) fn stopped(mut self, signal: i32, runs: &[NotedRun<'_>]) -> io::Result<()> {
        for run in runs {
            let failure =
                self.failure_of(run, format!("the run has no verdict ({})", ExitStatus::from_raw(signal)));
            self.print(&format!("{UNSURE}INTERRUPTED{UNSURE:#}"), &failure, &failure.cause.detail())?;
        }
        self.finish()
    }

    /// Repeats the failures on stdout, if the format is one for programs.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.text.flush()?;
        let output = &mut Output::stdout();
        let mut failures = self.printed.iter();
        match self.format {
            Some(Format::Json | Format::Jsonl) => {
                failures.try_for_each(|failure| json_output::failure(output, failure))?
            }
            Some(Format::Github) => {
                failures.try_for_each(|failure| github_output::error(output, None, failure))?
            }
            Some(Format::Junit) if !self.printed.is_empty() => {
                junit_output::write_failures(output, &self.printed)?
            }
            _ => {}
        }
        output.flush()
    }

    fn print(&mut self, word: &str, failure: &Failure, what: &str) -> io::Result<()> {
        let what = printable(what.lines().next().unwrap_or_default(), LINE_MAX);
        self.text.line(format_args!(
            "{} seed {}: {word} {what}",
            printable(&failure.scenario, LINE_MAX),
            failure.seed
        ))?;
        self.text.line(format_args!("Replay:  {}", failure.replay_command()))?;
        self.text.flush()
    }

    fn failure_of(&self, run: &NotedRun<'_>, what: String) -> Failure {
        let (scenario, argument, seed) = match run {
            NotedRun::Named(argument, seed) => (argument.to_string(), argument.to_string(), *seed),
            NotedRun::Whole(scenario, seed) => (scenario.name.clone(), self.save(scenario), *seed),
        };
        Failure {
            scenario,
            argument,
            seed,
            cause: FailureCause::Panic { text: what, evidence: Box::default() },
            fingerprint: None,
            artifact: None,
        }
    }

    /// Saves a scenario that no argument selects, and returns its path. If that fails, this prints the scenario and returns
    /// `-`, so that the user can pass it on standard input.
    fn save(&self, scenario: &Scenario) -> String {
        let text = scenario.to_json();
        let path = self.out.join(format!("scenario-{}.json", Fingerprint(xxh3_64(text.as_bytes()))));
        match seaworthy_search::files::save_once(&path, text.as_bytes()) {
            Ok(path) => path.to_string_lossy().into_owned(),
            Err(error) => {
                stderr_line!("{UNSURE}warning:{UNSURE:#} cannot write {}: {error}\n{text}", path.display());
                "-".to_owned()
            }
        }
    }
}

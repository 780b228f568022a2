//! The command line: chooses what is run, and prints the results. All decisions are made in the library.
#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "clocks and the environment choose and time runs from outside; no run sees them"
)]

mod arguments;
mod bugs;
mod parallel_bug_searches;
mod bugs_shrink;
mod check;
mod check_arguments;
mod check_output;
mod sweep_coverage;
mod exit_code;
mod failure;
mod file_generators;
mod fuzz_input;
mod github_output;
mod human_output;
mod interrupt;
mod json_output;
mod junit_output;
mod keep;
mod output;
mod progress;
mod check_input_files;
mod replay;
mod run;
mod shrink;
mod bugs_detection_study;
mod sweep;

use arguments::{Arguments, Command};
use clap::Parser;
use exit_code::Exit;
use output::Output;
use seaworthy_sim::artifact::{ArtifactError, shell_quoted};
use seaworthy_sim::sweep::{Source, SourceError};
use std::io;
use std::num::NonZeroUsize;
use std::process::ExitCode;
use std::thread::available_parallelism;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
enum Error {
    /// The input is wrong. The message says what would be right.
    #[error("{0}")]
    Input(String),
    /// An argument does not name a valid scenario.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// An artifact cannot be read.
    #[error(transparent)]
    Artifact(#[from] ArtifactError),
    /// The results could not be written.
    #[error("cannot write the output: {0}")]
    Io(#[from] io::Error),
}

/// Number of threads: `jobs`, or one per core.
fn threads(jobs: Option<NonZeroUsize>) -> NonZeroUsize {
    jobs.or_else(|| available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN)
}

/// Parses the arguments, runs the command, and returns its exit code.
pub(crate) fn main() -> ExitCode {
    let exit = match Arguments::try_parse() {
        Ok(arguments) => dispatch(arguments.command).unwrap_or_else(|error| report_error(&error)),
        Err(error) => {
            // If the reader has closed the pipe, the help cannot be printed; that is no failure.
            let _ = error.print();
            if error.use_stderr() { Exit::BadInput } else { Exit::Ok }
        }
    };
    exit.into()
}

fn dispatch(command: Command) -> Result<Exit, Error> {
    let mut output = Output::stdout();
    match command {
        Command::Run(arguments) => run::run(&arguments, &mut output),
        Command::Sweep(arguments) => sweep::sweep(&arguments, &mut output),
        Command::Bugs(arguments) => bugs::bugs(&arguments, &mut output),
        Command::Replay(arguments) => replay::replay(&arguments, &mut output),
        Command::Shrink(arguments) => shrink::shrink(&arguments, &mut output),
        Command::Keep(arguments) => keep::keep(&arguments, &mut output),
        Command::Check(arguments) => check::check(&arguments, &mut output),
        Command::Schema => file_generators::schema(&mut output),
        Command::New(arguments) => file_generators::new(&arguments, &mut output),
        Command::Completions(arguments) => file_generators::completions(&arguments, &mut output),
    }
}

/// The scenario that `argument` names. Prints the warnings about its file.
fn find_source(argument: &str) -> Result<Source, SourceError> {
    Source::find(argument).inspect(print_warnings)
}

/// The error for `target`, which is no saved failure and has no seed. If it names no scenario either, that is the error.
fn no_failure(command: &str, target: &str) -> Error {
    if let Err(error) = Source::find(target) {
        return error.into();
    }
    let right = format!("seaworthy {command} {} --seed N", shell_quoted(target));
    Error::Input(format!("{target:?} is not a saved failure; a scenario needs a seed: {right}"))
}

fn print_warnings(source: &Source) {
    if let Some(warnings) = source.warnings() {
        anstream::eprint!("{}", warnings.render(output::stderr_is_styled()));
    }
}

/// Prints the error to stderr, and returns its exit code.
fn report_error(error: &Error) -> Exit {
    match error {
        Error::Source(SourceError::Invalid(diagnostics))
        | Error::Artifact(ArtifactError::Scenario(diagnostics)) => {
            anstream::eprint!("{}", diagnostics.render(output::stderr_is_styled()));
        }
        error => anstream::eprintln!("{}error:{:#} {error}", output::BAD, output::BAD),
    }
    match error {
        Error::Input(_) | Error::Source(_) | Error::Artifact(_) => Exit::BadInput,
        Error::Io(_) => Exit::Internal,
    }
}

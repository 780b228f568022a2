//! The `seaworthy` command line. This file parses the arguments, runs the chosen command, and turns its result or its
//! error into an exit code.
#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "clocks and the environment choose and time runs from outside; no run sees them"
)]

mod terminal;
mod exit_code;
mod arguments;
mod jobs;
mod output_file;
mod description;
mod formats;
mod reporter;
mod inputs;
#[cfg(unix)]
mod supervisor;
mod debugger;
#[cfg(all(unix, feature = "process"))]
mod inspection;
mod commands;
mod advice;

use crate::frontend::cli::terminal::output::stderr_line;
use crate::frontend::system::{Simulated, System};
use advice::TypedCommand;
use arguments::Arguments;
use arguments::definition::{definition, parse, with_examples, with_short_help};
use clap::ArgMatches;
use commands::run_page::set_program_of_pages;
use exit_code::Exit;
use jobs::threads;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::text::program::{program, set_program};
use seaworthy_engine::base::text::safe_text::{Shell, path_argument, safe_text};
use seaworthy_engine::interface::replica::InjectedBug;
use seaworthy_search::output::artifact::ArtifactError;
use seaworthy_search::scenarios::Diagnostics;
use seaworthy_search::shrink::ShrinkError;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Source, SourceError, skipped_paths};
use std::io;
use std::process::ExitCode;
use terminal::output::{self, Output};

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    /// The user's input is invalid. The message says how to fix it.
    #[error("{0}")]
    Input(String),
    /// An argument does not name a valid scenario.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// An artifact cannot be read.
    #[error(transparent)]
    Artifact(#[from] ArtifactError),
    /// The process of `--system` does not speak the protocol.
    #[error("{text}")]
    Process { text: String, detail: String },
    /// The system file of `--system` is not valid.
    #[error(transparent)]
    SystemFile(Diagnostics),
    /// The system's process isn't deterministic, so no failure could be replayed.
    #[error("the system is not deterministic: {0}")]
    NotDeterministic(String),
    /// The system's process exited, hung or broke the protocol outside a run.
    #[error("{0}")]
    ProcessFailed(String),
    /// The simulator has panicked, or an SDK has reported a mistake of its own.
    #[error("{0}")]
    Internal(String),
    /// The results could not be written.
    #[error("cannot write the output: {0}")]
    Io(#[from] io::Error),
}

impl From<ShrinkError> for Error {
    fn from(error: ShrinkError) -> Self {
        match error {
            ShrinkError::Panics { .. } => Self::Internal(error.to_string()),
            _ => Self::Input(error.to_string()),
        }
    }
}

/// Runs the complete command line for the system `S`, including `run`, `sweep`, `replay`, `shrink` and `keep`. To add
/// your own properties, use [`System::main`] instead.
pub fn main<S: Simulated>() -> ExitCode {
    System::<S>::new().main()
}

impl<S: Simulated> System<S> {
    /// Runs the complete command line for this system.
    ///
    /// ```no_run
    /// use seaworthy_sim::prelude::*;
    ///
    /// fn main() -> std::process::ExitCode {
    ///     System::<Raft>::new().harms_only().main()
    /// }
    /// ```
    pub fn main(self) -> ExitCode {
        self.simulator().main()
    }
}

impl crate::frontend::run::Simulator {
    /// Parses the process's arguments, runs the command, and returns its exit code.
    ///
    /// On Unix, commands that execute runs start a second copy of the program, so that they can report a fatal signal
    /// in your system. Any code before this call therefore runs in both processes, unless `SEAWORTHY_SINGLE_PROCESS` is
    /// set.
    ///
    /// The variable `SEAWORTHY_COMMAND` replaces the program's name in suggested commands, for example with
    /// `.venv/bin/seaworthy`.
    ///
    /// The variable `SEAWORTHY_SYSTEM_COMMAND` replaces both the name and `--system`. Set it in a script that builds a
    /// system and then runs Seaworthy on it.
    pub fn main(&self) -> ExitCode {
        self.main_started_by(None)
    }

    /// Like [`main`](Self::main), for a program that users start as `alias`. The help and suggested commands use that name.
    #[doc(hidden)]
    pub fn main_started_by(&self, alias: Option<&str>) -> ExitCode {
        let chosen_name = variable("SEAWORTHY_COMMAND").or(alias.map(str::to_owned));
        let name = match chosen_name.as_deref().or(self.system().program) {
            Some(name) => name.to_owned(),
            None => path_of_program(),
        };
        let words =
            Vec::from_iter(std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()));
        let typed = TypedCommand { program: &name, system: self.system(), words };
        let mut command = if typed.words.iter().any(|word| word == "-h") {
            with_short_help(definition())
        } else {
            with_examples(definition(), &name, self.system())
        };
        if let Some(alias) = alias {
            command = command.bin_name(alias);
        }
        // Assume 80 columns in a terminal without a width, where the help would have one word per line.
        if std::env::var_os("COLUMNS").is_some_and(|columns| columns == "0") {
            command = command.term_width(80);
        }
        let exit = match parse(command, std::env::args_os()) {
            Ok((mut arguments, matches)) => {
                output::set_quiet(arguments.quiet);
                let has_own_system = self.system().program.is_none();
                arguments.system.complete(&arguments.command, has_own_system);
                if let Some(advice) = advice::for_unused_system(&typed, &matches) {
                    output::note(format_args!("without --system, this tests the built-in Raft. {advice}"));
                }
                set_program(with_system_options(name.clone(), &arguments));
                set_program_of_pages(with_system_options(
                    chosen_name.unwrap_or_else(path_of_program),
                    &arguments,
                ));
                let result = catch_panic(|| commands::dispatch(self, arguments))
                    .unwrap_or_else(|panic| Err(Error::Internal(panic.to_string())));
                report_result(result, &typed, &matches)
            }
            Err(mut error) => {
                advice::add_tips(&mut error, &typed);
                print_usage(&error);
                if error.use_stderr() { Exit::BadInput } else { Exit::Ok }
            }
        };
        exit.into()
    }
}

/// The path by which this program was started. A user's program is rarely installed, so suggested commands need it.
fn path_of_program() -> String {
    Shell::NATIVE.program(&std::env::args_os().next().unwrap_or_default().to_string_lossy())
}

/// An empty variable counts as unset.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// How suggested commands begin: with the program, and the options that select the system and its checks.
fn with_system_options(program: String, arguments: &Arguments) -> String {
    let start =
        variable("SEAWORTHY_SYSTEM_COMMAND").unwrap_or_else(|| program + &arguments.system.as_options());
    start + &arguments.system.upgrade_option() + &arguments.without.as_options()
}

/// Prints a command's error, if any. If an argument belongs elsewhere, it also suggests the right command.
fn report_result(result: Result<Exit, Error>, typed: &TypedCommand<'_>, matches: &ArgMatches) -> Exit {
    let is_about_scenario = matches!(result, Err(Error::Source(_) | Error::Artifact(_)));
    // If the file is of a different kind, say so instead of the misleading errors from parsing it as a scenario.
    let for_argument = || advice::for_argument(typed, matches).map(|advice| advice.to_string());
    if is_about_scenario && let Some(advice) = advice::for_other_file(matches).or_else(for_argument) {
        return report_error(&Error::Input(advice));
    }
    let exit = match &result {
        Ok(exit) => *exit,
        Err(error) => report_error(error),
    };
    let has_refused =
        exit == Exit::BadInput || (exit == Exit::Failed && matches.subcommand_name() == Some("process"));
    let tip = match &result {
        Err(Error::Artifact(ArtifactError::OtherProgram { path, .. })) => {
            advice::for_other_program(typed, path)
        }
        _ if has_refused && !is_about_scenario => {
            advice::for_any(typed, matches).map(|advice| advice.to_string())
        }
        _ => None,
    };
    if let Some(tip) = tip {
        stderr_line!("{}tip:{:#} {tip}", output::GOOD, output::GOOD);
    }
    exit
}

/// Prints the help, or an error that may quote an argument.
fn print_usage(error: &clap::Error) {
    let is_safe = |argument: &str| safe_text(argument) == argument;
    if error.use_stderr() && !std::env::args_os().all(|argument| is_safe(&argument.to_string_lossy())) {
        stderr_line!("{}", error.to_string().trim_end());
    } else {
        // If the reader has closed the pipe, the help can't be printed, which is not an error.
        let _ = error.print();
    }
}

/// The scenario that `argument` names. Prints the warnings about its file.
fn find_source(simulator: &Simulator, argument: &str) -> Result<Source, SourceError> {
    Source::find(argument, simulator.system()).inspect(print_warnings)
}

/// The injected bug with this name.
fn find_bug<'a>(simulator: &'a Simulator, name: &str) -> Result<&'a InjectedBug, Error> {
    simulator.system().find_bug(name).map_err(Error::Input)
}

/// The error for a `target` that is not a saved failure, and has no seed. If it isn't a scenario either, we report that.
fn no_failure(simulator: &Simulator, command: &str, target: &str) -> Error {
    if let Err(error) = Source::find(target, simulator.system()) {
        return error.into();
    }
    let example = format!("{} {command} {} --seed N", program(), path_argument(target));
    Error::Input(format!("{target:?} is not a saved failure; a scenario needs a seed: {example}"))
}

/// Tells the user which files in the folder `argument` are being skipped.
fn print_skipped(argument: &str) {
    for skipped in skipped_paths(argument) {
        if skipped.may_be_scenario {
            stderr_line!("{}warning:{:#} {skipped}", output::UNSURE, output::UNSURE);
        } else {
            output::note(skipped);
        }
    }
}

fn print_warnings(source: &Source) {
    if let Some(warnings) = source.warnings() {
        output::print_diagnostics(warnings);
    }
}

/// Prints the error to stderr, and returns its exit code.
fn report_error(error: &Error) -> Exit {
    match error {
        Error::Source(SourceError::Invalid(diagnostics))
        | Error::Artifact(ArtifactError::Scenario(diagnostics)) => {
            output::print_diagnostics(diagnostics);
            if let Some(first) = diagnostics.problems.first() {
                output::note(format_args!("\nExplain: {} explain {}", program(), first.code));
            }
        }
        Error::SystemFile(diagnostics) => output::print_diagnostics(diagnostics),
        error => stderr_line!("{}error:{:#} {error}", output::BAD, output::BAD),
    }
    match error {
        Error::Input(_) | Error::Source(_) | Error::Artifact(_) => Exit::BadInput,
        Error::Process { .. } | Error::SystemFile(_) => Exit::BadInput,
        Error::NotDeterministic(_) => Exit::NotDeterministic,
        Error::ProcessFailed(_) => Exit::Failed,
        Error::Internal(_) | Error::Io(_) => Exit::Internal,
    }
}

//! Starts the external system that `--system` names, and implements `seaworthy process`, which checks such a system.

use super::replay::Pack;
use super::sweep::FurtherProcesses;
use crate::frontend::cli::arguments::process::{ProcessArguments, ProcessCommand, SystemArguments};
use crate::frontend::cli::arguments::{Arguments, Command};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::terminal::output::{BAD, FAINT, GOOD, UNSURE};
use crate::frontend::cli::{Error, Exit, Output, find_source};
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_process::input::HELLO;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::changed_files_text;
use seaworthy_server_search::process::conformance::{self, CheckResult};
use seaworthy_server_search::process::system_file::SystemFile;
use seaworthy_server_search::process::{DeterminismFailure, Exchange, ProcessSystem};
use std::time::{Duration, Instant};

/// A sweep's first process works alone for this multiple of its startup time, before more processes are started.
const DELAY_IN_STARTUP_TIMES: u32 = 10;
const DELAY_MAX: Duration = Duration::from_secs(4);

pub(crate) fn process(
    system: &SystemArguments,
    arguments: &ProcessArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let no_program = |example: &str| {
        Error::Input(format!("specify exactly one program, for example: seaworthy {example}"))
    };
    let exit = match &arguments.command {
        ProcessCommand::Check { words } => match (&system.system, &words[..]) {
            (Some(command), []) | (None, [command]) => check(system, command, output)?,
            (None, [_, ..]) => {
                check(system, &Vec::from_iter(words.iter().map(|word| shell_quoted(word))).join(" "), output)?
            }
            _ => return Err(no_program("process check 'node raft.js'")),
        },
        ProcessCommand::Transcript { scenario, seed, outputs } => {
            let system = system
                .start()?
                .ok_or_else(|| no_program("--system 'node raft.js' process transcript swarm"))?;
            let source = find_source(&system.simulator(), scenario)?;
            let seed = seed.unwrap_or_else(|| source.first_seed());
            // Bare inputs are meant to be fed to the program, which may set itself up when it reads the greeting.
            if !outputs {
                output.line(HELLO)?;
            }
            for exchange in system.transcript(&source.scenario(seed), seed) {
                output.line(format_args!("{}{}", if *outputs { "> " } else { "" }, exchange.input))?;
                if *outputs && let Some(line) = exchange.output {
                    output.line(format_args!("< {line}"))?;
                }
            }
            Exit::Ok
        }
    };
    output.flush()?;
    Ok(exit)
}

/// The parts of the last line of `process check`.
struct Wording {
    guide: &'static str,
    success: &'static str,
    /// The options of the short sweep that is suggested next.
    sweep_options: &'static str,
}

const FOR_SYSTEM_FILE: Wording = Wording {
    guide: "`seaworthy explain programs` prints the guide",
    success: "The system works without faults",
    sweep_options: "--runs 100 --max-failures 1",
};

const FOR_PROGRAM: Wording = Wording {
    guide: "`seaworthy explain process-protocol.md` shows an example of each line",
    success: "The program speaks the protocol",
    sweep_options: "--seeds 1 --swarm-seeds 1",
};

fn check(arguments: &SystemArguments, command: &str, output: &mut Output) -> Result<Exit, Error> {
    let mut results = Vec::new();
    let mut written = Ok(());
    let mut report = |name: &'static str, result: CheckResult| {
        if written.is_ok() {
            written = output.line(result_line(name, &result)).and_then(|()| output.flush());
        }
        results.push(result);
    };
    match arguments.start_command(command) {
        Ok(system) => conformance::check_each(&system, &mut report),
        Err(Error::Process { detail, .. }) => report("hello, reset", CheckResult::Failed(detail)),
        Err(error) => return Err(error),
    }
    written?;
    let Wording { guide, success, sweep_options } =
        if SystemFile::is_named_by(command) { FOR_SYSTEM_FILE } else { FOR_PROGRAM };
    let failed = results.iter().filter(|result| matches!(result, CheckResult::Failed(_))).count();
    if 0 < failed {
        output.line(format_args!("\n{} failed; {guide}", counted(failed as u64, "check")))?;
        return Ok(Exit::Failed);
    }
    if results.iter().any(|result| matches!(result, CheckResult::Warning(_))) {
        output.line(
            "\nUntil you fix these warnings, a sweep may miss bugs, or report valid behaviour as a bug.",
        )?;
    }
    let option = if arguments.system.is_some() {
        String::new()
    } else {
        format!(" --system {}", shell_quoted(command))
    };
    output.line(format_args!("\n{success}. Next: {}{option} sweep {sweep_options}", program()))?;
    Ok(Exit::Ok)
}

fn result_line(name: &str, result: &CheckResult) -> String {
    let indented = |text: &str| text.replace('\n', "\n       ");
    match result {
        CheckResult::Passed => format!("{GOOD}ok{GOOD:#}       {name}"),
        CheckResult::Warning(text) => format!("{UNSURE}warning{UNSURE:#}  {name}: {}", indented(text)),
        CheckResult::Failed(text) => format!("{BAD}FAILED{BAD:#}   {name}: {}", indented(text)),
        CheckResult::Skipped(text) => format!("{FAINT}skipped  {name} ({text}){FAINT:#}"),
    }
}

/// Unpacks the system if it is a pack, and disables the same checks as the pack does.
pub(crate) fn unpack(arguments: &mut Arguments) -> Result<Option<Pack>, Error> {
    let Some(unpacked) = arguments.system.unpack()? else { return Ok(None) };
    arguments.without.add_packed(&unpacked.checks);
    let folder = unpacked.folder.path().to_owned();
    Ok(arguments.system.system.clone().map(|argument| Pack { argument, folder }))
}

/// Starts the system from `--system`, if `command` runs one. A command that searches for failures first checks that the
/// system is deterministic. A sweep defers part of that check, or all of it if the system supports checkpoints.
pub(crate) fn simulator_for(
    system: &SystemArguments,
    command: &Command,
) -> Result<Option<(Simulator, FurtherProcesses)>, Error> {
    let started = Instant::now();
    let process = match command {
        Command::Process(_) => None,
        #[cfg(feature = "cli")]
        Command::Check(_) => None,
        _ => system.start()?,
    };
    let Some(process) = process else { return Ok(None) };
    let simulator = process.simulator();
    let delay = (started.elapsed() * DELAY_IN_STARTUP_TIMES).min(DELAY_MAX);
    let has_checkpoints =
        simulator.system().declaration.server.as_ref().is_some_and(|server| server.has_checkpoints);
    let measured = process.clone();
    let mut further = FurtherProcesses {
        delay,
        has_checkpoints: has_checkpoints && process.programs().count() == 1,
        cpu_seconds: Some(Box::new(move || measured.cpu_seconds())),
        ..FurtherProcesses::default()
    };
    let checks_determinism = match command {
        Command::Run(arguments) => arguments.outcome.verify_determinism,
        command => matches!(command, Command::Sweep(_) | Command::Bugs(_)),
    };
    if further.has_checkpoints && matches!(command, Command::Sweep(_)) {
        let check =
            move || compare_each(&process, &[process.sample_transcript()], ProcessSystem::compare_in_place);
        further.check = Some(Box::new(check));
    } else if checks_determinism {
        let samples = Vec::from_iter(process.programs().map(ProcessSystem::sample_transcript));
        compare_each(&process, &samples, ProcessSystem::compare_in_place)?;
        let check = move || compare_each(&process, &samples, ProcessSystem::compare_with_new_process);
        match command {
            Command::Sweep(_) => further.check = Some(Box::new(check)),
            _ => check()?,
        }
    }
    Ok(Some((simulator, further)))
}

/// Runs one part of the determinism check on each of the system's programs, using that program's sample transcript.
fn compare_each(
    system: &ProcessSystem,
    samples: &[Vec<Exchange>],
    compare: fn(&ProcessSystem, &[Exchange]) -> Result<(), DeterminismFailure>,
) -> Result<(), Error> {
    let compared = system.programs().zip(samples).try_for_each(|(program, sample)| {
        compare(program, sample).map_err(|failure| match system.naming(program, failure) {
            DeterminismFailure::Differs(text) => Error::NotDeterministic(text),
            DeterminismFailure::NoOutput(text) => Error::ProcessFailed(text),
        })
    });
    compared.map_err(|error| match &system.simulator().system().blame_files()[..] {
        [] => error,
        files => {
            Error::Input(format!("{} while the system was running; try again", changed_files_text(files)))
        }
    })
}

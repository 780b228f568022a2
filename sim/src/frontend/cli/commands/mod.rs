//! The commands of the command line, each in its own module, and [`dispatch`], which prepares the system and runs one.

mod run;
mod sweep;
mod merge;
mod sweep_pages;
pub(super) mod run_page;
#[cfg_attr(not(feature = "process"), path = "../without_programs/program_commands.rs")]
mod programs;
mod bugs;
mod replay;
mod replay_fuzz_input;
mod replayed_run;
mod replay_similar;
mod shrink;
mod harm;
mod keep;
#[cfg(feature = "process")]
mod pack;
#[cfg(feature = "cli")]
mod check;
#[cfg_attr(not(feature = "process"), path = "../without_programs/process_command.rs")]
mod process;
pub(super) mod list;
pub(super) mod explain;
mod guides;
mod topics;
mod fault_table;
mod file_generators;
mod sdk_files;
mod starter;
#[cfg(all(unix, feature = "cli"))]
mod go;
mod completions;

use super::arguments::{
    Arguments, Command, FailureArguments, HarmArguments, MergeArguments, ShrinkArguments, SweepArguments,
};
use super::output_file::{OutputFile, OutputKind};
use super::terminal::output;
use super::{Error, Exit, Output, debugger};
use seaworthy_search::simulator::Simulator;

/// Runs the command of `arguments`.
pub(super) fn dispatch(simulator: &Simulator, mut arguments: Arguments) -> Result<Exit, Error> {
    #[cfg(unix)]
    super::terminal::interrupt::keep_exit_statuses();
    check_output_file(&arguments.command)?;
    // Report an invalid limit now, instead of in the middle of a run.
    #[cfg(feature = "servers")]
    seaworthy_server_run::machine::limits::ServerLimits::of_environment().map_err(Error::Input)?;
    let pack = process::unpack(&mut arguments)?;
    #[cfg(all(unix, feature = "process"))]
    super::inspection::prepare(&mut arguments)?;
    let break_at = debugger::set_breakpoint(&arguments);
    let tested = sweep::TestedSystem::of(simulator, &arguments);
    let external = process::simulator_for(&arguments.system, &arguments.command)?;
    let (simulator, further) =
        external.unwrap_or_else(|| (simulator.clone(), sweep::FurtherProcesses::default()));
    let simulator = &arguments.without.apply(simulator)?;
    // With a breakpoint, stay in the process that the debugger watches.
    #[cfg(unix)]
    if break_at.is_none() {
        super::supervisor::continue_in_worker(simulator, &arguments)?;
    }
    output::set_raft(simulator.system().shows_raft_state());
    let mut output = Output::stdout();
    let result = match arguments.command {
        Command::Run(arguments) => run::run(simulator, &arguments, &mut output),
        Command::Sweep(arguments) => sweep::sweep(simulator, &tested, &arguments, further, &mut output),
        Command::Merge(arguments) => merge::merge(simulator, &arguments, &mut output),
        Command::Bugs(arguments) => bugs::bugs(simulator, &arguments, &mut output),
        Command::Replay(arguments) => debugger::demand_stop(
            break_at,
            replay::replay(simulator, &arguments, pack.as_ref(), &mut output)?,
        ),
        Command::Shrink(arguments) => shrink::shrink(simulator, &arguments, &mut output),
        Command::Harm(arguments) => harm::harm(simulator, &arguments, &mut output),
        Command::Keep(arguments) => keep::keep(simulator, &arguments, &mut output),
        #[cfg(feature = "process")]
        Command::Pack(pack) => {
            pack::pack(simulator, &arguments.system, &arguments.without, &pack, &mut output)
        }
        #[cfg(feature = "cli")]
        Command::Check(arguments) => check::check(&arguments, &mut output),
        #[cfg(feature = "process")]
        Command::Process(process) => process::process(&arguments.system, &process, &mut output),
        #[cfg(all(unix, feature = "cli"))]
        Command::Go { .. } => go::go(),
        Command::List(arguments) => list::list(simulator.system(), &arguments, &mut output),
        Command::Explain { name } => explain::explain(simulator.system(), name.as_deref(), &mut output),
        Command::Schema { system } => {
            if !system && arguments.system.files().is_some() {
                output::note("this is the schema for scenarios; for system files, run `schema --system`");
            }
            file_generators::schema(system, &mut output)
        }
        Command::New(arguments) if arguments.is_project() => starter::create(&arguments, &mut output),
        Command::New(arguments) if !arguments.compose.is_empty() => {
            programs::convert_compose(&arguments, &mut output)
        }
        Command::New(arguments) => file_generators::new(simulator, &arguments, &mut output),
        Command::Completions(arguments) => {
            completions::completions(simulator.system(), arguments.shell, &mut output)
        }
    };
    // If a run has revealed a mistake in the user's tests, report that instead of the command's own result.
    match simulator.system().declaration.mistake_in_tests.get() {
        Some(text) => Err(Error::Input(text.clone())),
        None => result,
    }
}

/// Checks that the command will be allowed to write its output files, before any work is done.
fn check_output_file(command: &Command) -> Result<(), Error> {
    let inputs_of = |failure: &FailureArguments| {
        let fuzz_input = failure.fuzz_input.iter().map(|path| path.to_string_lossy().into_owned());
        Vec::from_iter(fuzz_input.chain(failure.target.clone()))
    };
    if let Command::Sweep(SweepArguments { lcov: Some(path), html, scenarios: inputs, .. })
    | Command::Merge(MergeArguments { lcov: Some(path), html, files: inputs, .. }) = command
    {
        if html.as_ref() == Some(path) {
            return Err(Error::Input("--html and --lcov name the same file".to_owned()));
        }
        OutputKind::Lcov.check(path, inputs)?;
    }
    let (kind, path, inputs) = match command {
        Command::Run(run) => (OutputKind::Page, run.trace.html.as_ref(), run.scenarios.clone()),
        Command::Replay(replay) => (OutputKind::Page, replay.trace.html.as_ref(), inputs_of(&replay.failure)),
        #[cfg(feature = "cli")]
        Command::Check(check) => (OutputKind::Page, check.html.as_ref(), check.files.clone()),
        Command::Sweep(SweepArguments { html: Some(page), scenarios, outcome, .. }) => {
            return sweep_pages::check(page, scenarios, Some(&outcome.out));
        }
        Command::Merge(MergeArguments { html: Some(page), files, .. }) => {
            return sweep_pages::check(page, files, None);
        }
        Command::Harm(HarmArguments { output: Some(path), .. }) if path == "-" => {
            return Err(Error::Input(
                "standard output is used for the report: specify a file, or use --format json".into(),
            ));
        }
        Command::Shrink(ShrinkArguments { failure, output, html, .. })
        | Command::Harm(HarmArguments { failure, output, html, .. }) => {
            let path = output.as_ref().filter(|path| *path != "-");
            if let Some(page) = html {
                if path == Some(page) {
                    return Err(Error::Input("--html and --output name the same file".to_owned()));
                }
                OutputKind::Page.check(page, &inputs_of(failure))?;
            }
            (OutputKind::ShrunkScenario, path, inputs_of(failure))
        }
        _ => return Ok(()),
    };
    path.map_or(Ok(()), |path| kind.check(path, &inputs))
}

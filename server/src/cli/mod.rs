//! The `seaworthy-server` command line.
//!
//! - `arguments` defines the commands and options, and `extended_help` contains the longer help texts. `config_file`
//!   reads the options for `serve` from a file.
//! - `prompt` reads interactive commands, and `prompt_commands` parses the ones that control the cluster.
//!   `prompt_backend` runs them on a `simulated_cluster`, an `in_process_cluster` of real servers, or a
//!   `remote_cluster`, each of which reports a `cluster_status`, from which `cluster_health` follows.
//! - `serve`, `backup`, `torture` and `bench` implement the commands with those names, with help from `storage_kind`,
//!   `serve_roster` and `interrupt`.
//! - `torture`, `torture_arguments` and `simulated_cluster` require the `simulator` feature.
//! - `application` is the command line for applications other than the key-value store.

#[cfg(feature = "simulator")]
mod torture_arguments;
mod arguments;
mod extended_help;
mod config_file;
mod prompt_commands;
mod cluster_status;
mod cluster_health;
mod prompt_backend;
mod prompt;
mod storage_kind;
mod serve_roster;
mod serve;
mod backup;
mod interrupt;
#[cfg(feature = "simulator")]
mod torture;
mod bench;
mod application;

pub use application::main;

use crate::application_name::ApplicationName;
use crate::grpc::Endpoints;
use crate::storage::rename_cluster;
use arguments::{Arguments, ConnectionOptions, OperatorTask, Protocol, Task};
use clap::{CommandFactory, FromArgMatches};
use prompt::{LineSource, Prompt};
use prompt_backend::Backend;
use prompt_commands::OperatorCommand;
use seaworthy_core::Application;
use seaworthy_core::kv::Store;
use std::error::Error;
use std::ffi::OsString;
use std::io::{self, IsTerminal as _};
use std::process::ExitCode;
use tokio::runtime::{Builder, Runtime};
use tracing_subscriber::EnvFilter;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The exit code for wrong usage and unreadable input.
const USAGE: u8 = 2;

/// The command line of the binary `seaworthy-server`, for the key-value store.
pub fn store_main() -> ExitCode {
    let task = match parse::<Arguments>(Arguments::command(), std::env::args_os().collect()) {
        Ok(arguments) => arguments.task.unwrap_or_default(),
        Err(code) => return code,
    };
    let threads = if let Task::Serve(serve) = &task { Some(serve.threads) } else { None };
    with_runtime(threads, |runtime| run(task, runtime))
}

/// Parses the arguments, or prints the help or the error and returns the exit code.
fn parse<T: FromArgMatches>(
    command: clap::Command,
    arguments: Vec<OsString>,
) -> std::result::Result<T, ExitCode> {
    let arguments = config_file::expand_arguments(arguments).map_err(usage_error)?;
    command.try_get_matches_from(arguments).and_then(|matches| T::from_arg_matches(&matches)).map_err(
        |error| {
            // Fails only if the output is closed.
            let _ = error.print();
            if error.use_stderr() { ExitCode::from(USAGE) } else { ExitCode::SUCCESS }
        },
    )
}

fn usage_error(error: impl std::fmt::Display) -> ExitCode {
    eprintln!("error: {error}");
    ExitCode::from(USAGE)
}

/// Runs a command with logging and a runtime, and prints its error. `serve_threads` is `None` unless the command is `serve`.
fn with_runtime(serve_threads: Option<u16>, run: impl FnOnce(&Runtime) -> Result<ExitCode>) -> ExitCode {
    if let Err(error) = start_logging(if serve_threads.is_some() { "info" } else { "error" }) {
        return usage_error(error);
    }
    let ran = runtime(serve_threads).map_err(Box::from).and_then(|runtime| run(&runtime));
    ran.unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::FAILURE
    })
}

/// A runtime with this number of threads, or else with one per core.
fn runtime(threads: Option<u16>) -> io::Result<Runtime> {
    let Some(threads) = threads else { return Runtime::new() };
    // With two threads, most of the cost of a request is that they wake each other. A single thread avoids that.
    let mut builder = if threads == 1 { Builder::new_current_thread() } else { Builder::new_multi_thread() };
    builder.worker_threads(usize::from(threads)).enable_all().build()
}

/// Starts logging to stderr at the level in `SEAWORTHY_LOG`. A terminal gets colors, unless `NO_COLOR` is set.
fn start_logging(default: &str) -> Result<()> {
    let level = std::env::var("SEAWORTHY_LOG").unwrap_or_else(|_| default.to_owned());
    let filter = EnvFilter::try_new(&level).map_err(|error| {
        format!("SEAWORTHY_LOG={level} is not a log level such as info or debug, nor a filter: {error}")
    })?;
    let colours = io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|no| no.is_empty());
    // The program of an application may have set up its own logging, which then stays.
    let _ = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_ansi(colours)
        .with_writer(io::stderr)
        .try_init();
    Ok(())
}

fn run(task: Task, runtime: &Runtime) -> Result<ExitCode> {
    match task {
        Task::Start(mut start) => {
            let backend = match start.protocol {
                Protocol::Memory if start.data.is_some() || start.storage.is_some() => {
                    eprintln!(
                        "error: --data and --storage need `start rpc`: `start memory` stores nothing on disk"
                    );
                    return Ok(ExitCode::from(USAGE));
                }
                #[cfg(not(feature = "simulator"))]
                Protocol::Memory => return Ok(needs_simulator("`start memory`", "use `start rpc`, or ")),
                #[cfg(feature = "simulator")]
                Protocol::Memory if prompt_backend::simulated_cluster::SERVERS_MAX < start.servers => {
                    return Ok(usage_error(format_args!(
                        "`start memory` simulates at most {} servers: use `start rpc` for more",
                        prompt_backend::simulated_cluster::SERVERS_MAX
                    )));
                }
                #[cfg(feature = "simulator")]
                Protocol::Memory => Backend::Simulated(
                    prompt_backend::simulated_cluster::SimulatedCluster::launch(start.servers)?,
                ),
                Protocol::Rpc => {
                    let cluster = runtime
                        .block_on(prompt_backend::in_process_cluster::InProcessCluster::launch(&start))?;
                    start.servers = cluster.server_count();
                    Backend::Local(cluster)
                }
            };
            let greeting = format!(
                "Seaworthy {}: a cluster of {} {}.\nType HELP for a list of commands, EXIT to quit.",
                env!("CARGO_PKG_VERSION"),
                start.server_count_text(),
                start.location_text(),
            );
            let mut prompt = Prompt::new(runtime, backend);
            let code = prompt.run(LineSource::stdin(&greeting)?)?;
            runtime.block_on(prompt.into_backend().close());
            Ok(code)
        }
        Task::Serve(serve) => serve::serve::<Store>(ApplicationName::STORE, runtime, serve),
        Task::Operator(task) => run_operator_task::<Store>(ApplicationName::STORE, runtime, task),
        #[cfg(feature = "simulator")]
        Task::Torture(torture) => runtime.block_on(torture::torture(&torture)),
        #[cfg(not(feature = "simulator"))]
        Task::Torture { .. } => Ok(needs_simulator("`torture`", "")),
        Task::Bench(bench) => runtime.block_on(bench::bench(&bench)),
        Task::Client { connection, command } => {
            let greeting = format!(
                "Seaworthy {}: connected to {}.\nType HELP for a list of commands, EXIT to quit.",
                env!("CARGO_PKG_VERSION"),
                connection.endpoints.join(", "),
            );
            let mut prompt = Prompt::new(runtime, remote(connection.connect(runtime)?));
            if command.is_empty() {
                prompt.run(LineSource::stdin(&greeting)?)
            } else {
                prompt.run(LineSource::Lines(command))
            }
        }
    }
}

/// Refuses a command that this build lacks. `alternative` is the beginning of the advice, or empty.
#[cfg(not(feature = "simulator"))]
fn needs_simulator(command: &str, alternative: &str) -> ExitCode {
    usage_error(format_args!(
        "{command} needs the simulator, and this program was built without it: {alternative}build it with the feature \
         `simulator`"
    ))
}

fn run_operator_task<A: Application>(
    name: ApplicationName,
    runtime: &Runtime,
    task: OperatorTask,
) -> Result<ExitCode> {
    match task {
        OperatorTask::Backup { task } => backup::backup::<A>(name, runtime, task),
        OperatorTask::NewIdentity { name, data } => {
            rename_cluster(&data, &name)?;
            data.iter().for_each(|data| println!("{} now belongs to the copy {name}", data.display()));
            Ok(ExitCode::SUCCESS)
        }
        OperatorTask::Status { connection } => {
            // This skips the check that all endpoints belong to one cluster. `status` changes nothing, and its table is
            // how users find the address that doesn't belong.
            Prompt::new(runtime, remote(connection.endpoints()?)).run_one(&OperatorCommand::Status)
        }
        OperatorTask::Member { connection, change } => {
            run_operator_command(runtime, &connection, &change.command())
        }
        OperatorTask::Transfer { connection, node } => {
            run_operator_command(runtime, &connection, &OperatorCommand::Transfer(node))
        }
        OperatorTask::Snapshot { connection, node } => {
            run_operator_command(runtime, &connection, &OperatorCommand::Snapshot(node))
        }
    }
}

impl ConnectionOptions {
    fn endpoints(&self) -> Result<Endpoints> {
        Ok(Endpoints::new(self.endpoints.clone(), self.tls.read(&self.cluster)?))
    }

    /// Returns the endpoints, after checking that they all belong to one cluster.
    fn connect(&self, runtime: &Runtime) -> Result<Endpoints> {
        let endpoints = self.endpoints()?;
        runtime.block_on(endpoints.check_one_cluster())?;
        Ok(endpoints)
    }
}

fn remote(endpoints: Endpoints) -> Backend {
    Backend::Remote(prompt_backend::remote_cluster::RemoteCluster::new(endpoints))
}

/// Runs one operator command on a remote cluster.
fn run_operator_command(
    runtime: &Runtime,
    connection: &ConnectionOptions,
    command: &OperatorCommand,
) -> Result<ExitCode> {
    Prompt::new(runtime, remote(connection.connect(runtime)?)).run_one(command)
}

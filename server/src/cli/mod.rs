//! The command line.
//!
//! - `arguments` defines all commands and options, `extended_help` the longer help texts; `config_file` reads the
//!   options of `serve` from a file.
//! - `prompt` reads commands, `prompt_commands` parses those that control the cluster, and `prompt_backend` runs them on one
//!   of three kinds of cluster: `simulated_cluster`, `in_process_cluster` (real servers in this process) or
//!   `remote_cluster`. All of them report a `cluster_status`.
//! - `serve`, `backup`, `torture` and `bench` are the commands of these names. `storage_kind` and `interrupt` support them.

mod arguments;
mod extended_help;
mod config_file;
mod prompt_commands;
mod cluster_status;
mod prompt_backend;
mod prompt;
mod storage_kind;
mod serve;
mod backup;
mod interrupt;
mod torture;
mod bench;

use arguments::{Arguments, ConnectionOptions, Protocol, Task};
use clap::Parser;
use prompt::{LineSource, Prompt};
use prompt_backend::Backend;
use prompt_commands::OperatorCommand;
use std::error::Error;
use std::io::{self, IsTerminal as _};
use std::process::ExitCode;
use std::sync::Arc;
use tokio::runtime::{Builder, Runtime};
use tracing_subscriber::EnvFilter;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The exit code for wrong usage and unreadable input.
const USAGE: u8 = 2;

/// The command line of the binary `seaworthy-server`, for the key-value store.
pub fn store_main() -> ExitCode {
    let arguments = match config_file::expand_arguments(std::env::args_os()).map(Arguments::try_parse_from) {
        Ok(Ok(arguments)) => arguments,
        Ok(Err(error)) => error.exit(),
        Err(error) => {
            eprintln!("error: {error}");
            return ExitCode::from(USAGE);
        }
    };
    if let Err(error) = start_logging(&arguments) {
        eprintln!("error: {error}");
        return ExitCode::from(USAGE);
    }
    let ran = runtime(&arguments).map_err(Box::from).and_then(|runtime| run(arguments, &runtime));
    ran.unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::FAILURE
    })
}

/// A runtime with one thread per core, or for `serve` with `--threads`.
fn runtime(arguments: &Arguments) -> io::Result<Runtime> {
    let Some(Task::Serve(serve)) = &arguments.task else { return Runtime::new() };
    // With two threads, most of the cost of a request is that they wake each other. A single thread avoids that.
    let mut builder =
        if serve.threads == 1 { Builder::new_current_thread() } else { Builder::new_multi_thread() };
    builder.worker_threads(usize::from(serve.threads)).enable_all().build()
}

/// Logs to stderr, at the level of `SEAWORTHY_LOG`; in colours on a terminal, unless `NO_COLOR` is set.
fn start_logging(arguments: &Arguments) -> Result<()> {
    let default = if matches!(arguments.task, Some(Task::Serve(_))) { "info" } else { "error" };
    let level = std::env::var("SEAWORTHY_LOG").unwrap_or_else(|_| default.to_owned());
    let filter = EnvFilter::try_new(&level).map_err(|error| {
        format!("SEAWORTHY_LOG={level} is not a log level such as info or debug, nor a filter: {error}")
    })?;
    let colours = io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|no| no.is_empty());
    tracing_subscriber::fmt().with_env_filter(filter).with_ansi(colours).with_writer(io::stderr).init();
    Ok(())
}

fn run(arguments: Arguments, runtime: &Runtime) -> Result<ExitCode> {
    match arguments.task.unwrap_or_default() {
        Task::Start(start) => {
            let greeting = format!(
                "Seaworthy {}: a cluster of {} {}.\nType HELP for a list of commands, EXIT to quit.",
                env!("CARGO_PKG_VERSION"),
                start.server_count_text(),
                start.location_text(),
            );
            let backend = match start.protocol {
                Protocol::Memory if start.data.is_some() || start.storage.is_some() => {
                    eprintln!(
                        "error: --data and --storage need `start rpc`: `start memory` stores nothing on disk"
                    );
                    return Ok(ExitCode::from(USAGE));
                }
                Protocol::Memory => Backend::Simulated(
                    prompt_backend::simulated_cluster::SimulatedCluster::launch(start.servers)?,
                ),
                Protocol::Rpc => Backend::Local(
                    runtime.block_on(prompt_backend::in_process_cluster::InProcessCluster::launch(&start))?,
                ),
            };
            let mut prompt = Prompt::new(runtime, backend);
            let code = prompt.run(LineSource::stdin(&greeting)?)?;
            runtime.block_on(prompt.into_backend().close());
            Ok(code)
        }
        Task::Serve(serve) => runtime.block_on(serve::serve(Arc::from(serve))),
        Task::Backup { task } => runtime.block_on(backup::backup(task)),
        Task::Torture(torture) => runtime.block_on(torture::torture(&torture)),
        Task::Bench(bench) => runtime.block_on(bench::bench(&bench)),
        Task::Client { connection, command } => {
            let greeting = format!(
                "Seaworthy {}: connected to {}.\nType HELP for a list of commands, EXIT to quit.",
                env!("CARGO_PKG_VERSION"),
                connection.endpoints.join(", "),
            );
            let mut prompt = Prompt::new(runtime, remote(&connection)?);
            if command.is_empty() {
                prompt.run(LineSource::stdin(&greeting)?)
            } else {
                prompt.run(LineSource::Lines(command))
            }
        }
        Task::Status { connection } => run_operator_command(runtime, &connection, &OperatorCommand::Status),
        Task::Member { connection, change } => run_operator_command(runtime, &connection, &change.command()),
        Task::Transfer { connection, node } => {
            run_operator_command(runtime, &connection, &OperatorCommand::Transfer(node))
        }
        Task::Snapshot { connection, node } => {
            run_operator_command(runtime, &connection, &OperatorCommand::Snapshot(node))
        }
    }
}

fn remote(connection: &ConnectionOptions) -> Result<Backend> {
    Ok(Backend::Remote(prompt_backend::remote_cluster::RemoteCluster::new(
        connection.endpoints.clone(),
        connection.tls.read(&connection.cluster)?,
    )))
}

/// Runs one operator command on a remote cluster.
fn run_operator_command(
    runtime: &Runtime,
    connection: &ConnectionOptions,
    command: &OperatorCommand,
) -> Result<ExitCode> {
    Prompt::new(runtime, remote(connection)?).run_one(command)
}

//! The command line of a user's application.

use super::arguments::{ConnectionOptions, OperatorTask, Serve};
use super::{Result, extended_help, parse, run_operator_task, serve, usage_error, with_runtime};
use crate::application_name::ApplicationName;
use crate::client::{Client, Settings};
use clap::{CommandFactory, Parser};
use seaworthy_core::Application;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;
use tokio::runtime::Runtime;

#[derive(Debug, Parser)]
#[command(args_override_self = true)]
enum Task {
    /// Run one server of a cluster
    #[command(args_override_self = true)]
    Serve(Box<Serve>),
    /// Run commands on a cluster, and print each answer as a line of JSON
    Send {
        #[command(flatten)]
        connection: ConnectionOptions,
        /// Commands in JSON, such as '{"Add":{"amount":5}}'; a variant without fields needs no quotes. They run in this
        /// order, until one gets no answer
        #[arg(required = true, allow_negative_numbers = true, value_name = "JSON")]
        commands: Vec<String>,
    },
    #[command(flatten)]
    Operator(OperatorTask),
}

/// The command line of a real cluster of the application `A`: `serve`, `send`, `status`, `member`, `transfer`, `snapshot`,
/// `new-identity` and `backup`.
///
/// `name` is its [`ApplicationName`]. The first of the `arguments` is the name of the program, as the help shows it. The exit
/// code is 1 after a failure, and 2 after wrong usage. An answer of the application is never a failure.
///
/// # Panics
/// If the name is invalid, or if this is called from asynchronous code: it starts its own runtime.
pub fn main<A>(name: &'static str, arguments: impl IntoIterator<Item = OsString>) -> ExitCode
where
    A: Application<Command: DeserializeOwned, Answer: Serialize>,
{
    let name = ApplicationName::new(name);
    let task = match parse_task(name, arguments.into_iter().collect()) {
        Ok(task) => task,
        Err(code) => return code,
    };
    let threads = if let Task::Serve(serve) = &task { Some(serve.threads) } else { None };
    with_runtime(threads, |runtime| match task {
        Task::Serve(serve) => serve::serve::<A>(name, runtime, serve),
        Task::Send { connection, commands } => send::<A>(name, runtime, connection, &commands),
        Task::Operator(task) => run_operator_task::<A>(name, runtime, task),
    })
}

fn parse_task(name: ApplicationName, arguments: Vec<OsString>) -> std::result::Result<Task, ExitCode> {
    let name = name.as_str();
    let program = arguments.first().and_then(|path| Path::new(path).file_name()?.to_str()).unwrap_or(name);
    let help = |text: &str| text.replace("seaworthy-server", program);
    let command = Task::command()
        .name(name)
        .about(format!("Run and use a real cluster of the application {name}"))
        .mut_subcommand("serve", |serve| serve.after_help(help(extended_help::SERVE)))
        .mut_subcommand("backup", |backup| backup.after_help(help(extended_help::BACKUP)));
    parse(command, arguments)
}

fn send<A>(
    name: ApplicationName,
    runtime: &Runtime,
    connection: ConnectionOptions,
    commands: &[String],
) -> Result<ExitCode>
where
    A: Application<Command: DeserializeOwned, Answer: Serialize>,
{
    // Parse all first, so that none runs if one has a mistake.
    let commands: Vec<A::Command> = match commands.iter().map(|text| parse_command(text)).collect() {
        Ok(commands) => commands,
        Err(error) => return Ok(usage_error(error)),
    };
    let endpoints = connection.connect(runtime)?;
    let mut client = Client::new(endpoints.for_application::<A>(name), Settings::default());
    for command in commands {
        let answer = runtime.block_on(client.execute(command))?;
        let json = serde_json::to_string(&answer).map_err(|error| {
            format!("the command ran, but its answer {answer:?} has no JSON form: {error}")
        })?;
        writeln!(io::stdout(), "{json}")?;
    }
    Ok(ExitCode::SUCCESS)
}

fn parse_command<C: DeserializeOwned>(text: &str) -> Result<C> {
    let is_word = text.starts_with(char::is_alphabetic)
        && text.chars().all(|character| character.is_alphanumeric() || "_-".contains(character));
    let parsed = match serde_json::from_str(text) {
        Err(_) if is_word => serde_json::from_str(&format!("\"{text}\"")),
        parsed => parsed,
    };
    Ok(parsed.map_err(|error| format!("{text} is not a command: {error}"))?)
}

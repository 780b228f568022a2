//! `schema`, `new` and `completions`: the commands that generate a file.

use super::arguments::{Arguments, CompletionsArguments, NewArguments};
use super::{Error, Exit, Output};
use clap::CommandFactory;
use seaworthy_sim::artifact::shell_quoted;
use seaworthy_sim::scenario::{self, Scenario};
use seaworthy_sim::swarm;
use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};

/// Prints the JSON Schema of scenario files.
pub(super) fn schema(output: &mut Output) -> Result<Exit, Error> {
    output.line(scenario::schema().trim_end())?;
    output.flush()?;
    Ok(Exit::Ok)
}

/// Creates a scenario file. An existing file is not changed.
pub(super) fn new(arguments: &NewArguments, output: &mut Output) -> Result<Exit, Error> {
    let path = &arguments.file;
    let random = match (arguments.swarm, arguments.message_orders) {
        (Some(seed), _) => Some((swarm::generate(seed), seed)),
        (None, Some(seed)) => Some((swarm::random_message_order::generate(seed), seed)),
        (None, None) => None,
    };
    let seed = random.as_ref().map_or_else(String::new, |(_, seed)| format!(" --seed {seed}"));
    let text = match random {
        Some((scenario, _)) => inject(scenario, &arguments.inject)?,
        None => scenario::template(&path.to_string_lossy()),
    };
    let shown = path.display();
    let mut file = OpenOptions::new().write(true).create_new(true).open(path).map_err(|error| {
        Error::Input(match error.kind() {
            ErrorKind::AlreadyExists => format!("{shown} already exists, and was not changed"),
            _ => format!("cannot create {shown}: {error}"),
        })
    })?;
    writeln!(file, "{}", text.trim_end())?;
    let name = shell_quoted(&path.to_string_lossy());
    output.line(format_args!("wrote {shown}; to run it: seaworthy run {name}{seed}"))?;
    output.flush()?;
    Ok(Exit::Ok)
}

/// The text of a scenario with these bugs injected.
fn inject(mut scenario: Scenario, names: &[String]) -> Result<String, Error> {
    for name in names {
        scenario.injected.push(super::bugs::named(name)?.name.to_owned());
    }
    Ok(scenario.to_json())
}

/// Prints a completion script for a shell.
pub(super) fn completions(arguments: &CompletionsArguments, output: &mut Output) -> Result<Exit, Error> {
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut Arguments::command(), "seaworthy", &mut script);
    output.text(&script)?;
    output.flush()?;
    Ok(Exit::Ok)
}

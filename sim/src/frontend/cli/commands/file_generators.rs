//! `schema` and `new`: the commands that generate a file.

use super::sdk_files::SYSTEM_SCHEMA;
use crate::frontend::cli::arguments::new::NewArguments;
use crate::frontend::cli::output_file::cannot_create;
use crate::frontend::cli::terminal::output::note;
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Source;
use seaworthy_search::{files, scenarios};
use std::path::Path;

/// Prints the JSON Schema of scenario files, or of system files.
pub(crate) fn schema(for_system_files: bool, output: &mut Output) -> Result<Exit, Error> {
    output.line(if for_system_files { SYSTEM_SCHEMA.into() } else { scenarios::schema() }.trim_end())?;
    output.flush()?;
    Ok(Exit::Ok)
}

/// Creates a scenario file. An existing file is not changed.
pub(crate) fn new(
    simulator: &Simulator,
    arguments: &NewArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let path = &arguments.file;
    let random = arguments.generator_and_seed();
    let seed = random.as_ref().map_or_else(String::new, |(_, seed)| format!(" --seed {seed}"));
    let text = match random {
        Some((name, seed)) => {
            let source = Source::find_generator(name, simulator.system()).map_err(Error::Input)?;
            let mut scenario = source.scenario(seed).into_owned();
            // The file may be run only once, so it can't rely on another run to check the suite thoroughly.
            scenario.make_suite_thorough();
            inject(simulator, scenario, &arguments.inject)?
        }
        None => scenarios::template_for(&simulator.system().declaration, &path.to_string_lossy()),
    };
    if path == "-" {
        output.line(text.trim_end())?;
        output.flush()?;
        return Ok(Exit::Ok);
    }
    create_file(path, &text)?;
    let shown = path.display();
    let name = path_argument(path);
    output.line(format_args!("wrote {shown}; to run it: {} run {name}{seed}", program()))?;
    output.flush()?;
    if random.is_none() && !path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json")) {
        note(format_args!(
            "{shown} is a JSON scenario. To create a project instead, use `new --system NAME` for a protocol, or `new \
             --program NAME` for a system file."
        ));
    }
    Ok(Exit::Ok)
}

/// Writes a file that must not exist yet.
pub(super) fn create_file(path: &Path, text: &str) -> Result<(), Error> {
    files::create(path, format!("{}\n", text.trim_end()).as_bytes())
        .map_err(|error| cannot_create(path, &error))
}

/// The text of a scenario with these bugs injected.
fn inject(simulator: &Simulator, mut scenario: Scenario, names: &[String]) -> Result<String, Error> {
    for name in names {
        crate::frontend::cli::find_bug(simulator, name)?;
        scenario.injected.push(name.clone());
    }
    Ok(scenario.to_json())
}

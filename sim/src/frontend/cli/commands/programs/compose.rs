//! `seaworthy new --compose`: writes the system file for a compose file.

use crate::frontend::cli::arguments::new::NewArguments;
use crate::frontend::cli::commands::file_generators::create_file;
use crate::frontend::cli::output_file::{cannot_create, check_new};
use crate::frontend::cli::terminal::output::{note, stderr_line};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_server_search::process::compose::{self, Conversion, Converted};
use std::path::Path;

/// Creates the system file. An existing file is not changed.
pub(crate) fn convert_compose(arguments: &NewArguments, output: &mut Output) -> Result<Exit, Error> {
    let path = &arguments.file;
    let conversion =
        Conversion { compose: &arguments.compose, suite: arguments.suite.as_deref(), file: path };
    let Converted { text, secrets, advice } =
        compose::convert(&conversion, &|line| note(format_args!("Compose says: {line}")))
            .map_err(Error::Input)?;
    if path != "-" {
        check_new(path)?;
    }
    let secrets_advice = secrets.map(|(file, text)| write_secrets(&file, &text)).transpose()?;
    let advice = secrets_advice.into_iter().chain(advice);
    if path == "-" {
        output.line(text.trim_end())?;
        for line in advice {
            stderr_line!("{line}");
        }
    } else {
        create_file(path, &text)?;
        output.line(format_args!("wrote {}", path.display()))?;
        for line in advice {
            output.line(line)?;
        }
    }
    output.flush()?;
    Ok(Exit::Ok)
}

/// Writes the file of secrets, and returns a message about it for the user.
fn write_secrets(file: &Path, text: &str) -> Result<String, Error> {
    compose::write_secrets(file, text)
        .map_err(|error| cannot_create(file.parent().unwrap_or(file), &error))?;
    Ok(format!(
        "wrote {} with the values that may be secret; only you can read it, and Git ignores it",
        file.display()
    ))
}

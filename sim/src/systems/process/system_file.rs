//! A system file as a system. The program `seaworthy` reads the file, and is the host of its Linux programs.
//! `docs/programs.md` is the guide.
#![allow(clippy::disallowed_methods, reason = "the environment names the program; no run sees it")]

use super::ProcessSystem;
use super::hello::Hello;
use super::input::HELLO;
use crate::base::safe_text::shell_quoted;
use crate::scenarios::{Diagnostics, Problem};
use serde::Deserialize;
use std::io::Write;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

/// The first argument with which `seaworthy` is a host.
#[doc(hidden)]
pub const HOST_ARGUMENT: &str = "linux-host";

/// The default for the time of one step. A runtime may compile for seconds before it first waits.
pub(crate) const FILE_TIMEOUT: Duration = Duration::from_secs(20);

const CODE: &str = "E0401";

static OWN_PROGRAM: OnceLock<PathBuf> = OnceLock::new();

/// Says that this program is a host if it gets [`HOST_ARGUMENT`]. Any other program starts an installed `seaworthy`.
#[doc(hidden)]
pub fn use_this_program_as_host() {
    if let Ok(program) = std::env::current_exe() {
        OWN_PROGRAM.get_or_init(|| program);
    }
}

/// How the system of a file is started.
#[derive(Clone)]
pub(crate) struct SystemFile {
    pub(crate) path: String,
    pub(crate) timeout: Duration,
    /// Whether each system call is a line of the log.
    pub(crate) traces_calls: bool,
}

/// Why a system file cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    #[error(transparent)]
    Invalid(#[from] Diagnostics),
    #[error("cannot run {path}: {detail}")]
    NoHost { path: String, detail: String },
}

/// What the host adds to its `hello`, or prints in place of it.
#[derive(Deserialize)]
struct Reading {
    system_file: FileJson,
}

#[derive(Deserialize)]
struct FileJson {
    text: String,
    #[serde(default)]
    mistakes: Vec<MistakeJson>,
}

#[derive(Deserialize)]
struct MistakeJson {
    message: String,
    help: String,
    span: Option<Range<usize>>,
}

impl SystemFile {
    /// Whether the value of `--system` names a file. A command may end with such a name too.
    #[cfg(feature = "system-cli")]
    pub(crate) fn is_named_by(value: &str) -> bool {
        value.to_ascii_lowercase().ends_with(".toml")
            && (!value.contains(char::is_whitespace) || Path::new(value).is_file())
    }

    pub(crate) fn start(&self) -> Result<ProcessSystem, FileError> {
        let named = || std::env::var_os("SEAWORTHY").filter(|name| !name.is_empty()).map(PathBuf::from);
        let program = OWN_PROGRAM.get().cloned().or_else(named).unwrap_or_else(|| "seaworthy".into());
        let no_host = |detail| FileError::NoHost { path: self.path.clone(), detail };
        let (line, FileJson { text, mut mistakes }) = self.read(&program).map_err(no_host)?;
        if mistakes.is_empty() {
            mistakes.extend(Hello::parse(&line).err().map(|message| locate(&text, &message)));
        }
        if !mistakes.is_empty() {
            let problems = mistakes.into_iter().map(|MistakeJson { message, help, span }| {
                (Problem { code: CODE, message, path: String::new(), help }, span)
            });
            return Err(Diagnostics::of_other_file(&self.path, &text, problems).into());
        }
        let variable = if self.traces_calls { "SEAWORTHY_TRACE_CALLS=1 " } else { "" };
        let [program, path] = [&*program.to_string_lossy(), &self.path].map(shell_quoted);
        let command = format!("{variable}exec {program} {HOST_ARGUMENT} {path}");
        let system = ProcessSystem::start_named(&self.path, &command, self.timeout);
        Ok(ProcessSystem { file: Some(self.clone()), ..system.map_err(|error| no_host(error.detail))? })
    }

    /// The output of a host for `hello`.
    fn read(&self, program: &Path) -> Result<(String, FileJson), String> {
        let mut command = Command::new(program);
        command.args([HOST_ARGUMENT, &self.path]);
        let output =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().and_then(
                |mut child| {
                    // If it has ended already, its stderr has the cause.
                    let _ = writeln!(child.stdin.take().expect("it is a pipe"), "{HELLO}");
                    child.wait_with_output()
                },
            );
        let output = output.map_err(|error| {
            format!(
                "cannot start {}: {error}. Install it, or name it in the variable SEAWORTHY",
                program.display()
            )
        })?;
        let line = String::from_utf8_lossy(&output.stdout).trim_end().to_owned();
        match serde_json::from_str::<Reading>(&line) {
            Ok(reading) => Ok((line, reading.system_file)),
            Err(_) if output.stderr.is_empty() => {
                Err(format!("{} has ended with {}", program.display(), output.status))
            }
            Err(_) => {
                Err(String::from_utf8_lossy(&output.stderr).trim().trim_start_matches("error: ").to_owned())
            }
        }
    }
}

/// A declaration that only the simulator can judge, at the value or the key that the message names.
fn locate(text: &str, message: &str) -> MistakeJson {
    let words = || message.split(|character: char| !character.is_alphanumeric() && !"_.".contains(character));
    let quoted = message.split(['`', '"']).skip(1).step_by(2);
    let span_of = |part: String| text.find(&part).map(|start| start..start + part.len());
    let value = quoted
        .clone()
        .take(1)
        .flat_map(|word| [format!("\"{word}\""), format!("'{word}'")])
        .find_map(span_of);
    let key = |word: &str| {
        let is_key = |start: &usize| {
            text[..*start]
                .trim_end_matches([' ', '['])
                .chars()
                .next_back()
                .is_none_or(|last| "\n{,".contains(last))
                && text[start + word.len()..].trim_start().starts_with(['=', ']'])
        };
        let start =
            text.match_indices(word).map(|(start, _)| start).find(is_key).filter(|_| !word.is_empty())?;
        Some(start..start + word.len())
    };
    let (message, help) = match message.split_once(", expected ") {
        Some((message, expected)) => (message.to_owned(), format!("write {expected}")),
        None => (message.to_owned(), "docs/system-file.md describes the keys".to_owned()),
    };
    MistakeJson { message, help, span: value.or_else(|| quoted.chain(words()).find_map(key)).or(Some(0..0)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_declaration_is_found_in_the_text() {
        let text = "name = \"x\" # roles\nunsupported_faults = [\"crash\", 'crush']\n[[roles]]\n";
        let marked = |message| &text[locate(text, message).span.unwrap()];
        assert_eq!(marked("unsupported_faults: unknown fault `crush`, expected one of `crash`"), "'crush'");
        assert_eq!(locate(text, "in `roles`, the last has no count").span, Some(61..66));
        assert_eq!(marked("something else"), "");
    }
}

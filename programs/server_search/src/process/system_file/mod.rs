//! Loads a system file, which is a TOML file with a system's commands and declarations, and starts it as a
//! [`ProcessSystem`]. `docs/programs.md` is the guide.
//!
//! The `seaworthy` program itself acts as the host that runs the Linux programs. It receives only the commands.
#![allow(clippy::disallowed_methods, reason = "the environment names the program; no run sees it")]

mod text;
mod workloads;
mod keys;
mod schema;
mod conversion;
mod document;
mod secrets;
mod services;
mod declaration;
mod containers;
mod rules;
mod requests;
mod shell_text;
mod warnings;
mod overridden_settings;

#[cfg(test)]
mod tests;

use super::ProcessSystem;
use super::code_observer::HostObserver;
use super::hello::Hello;
use crate::tested::ProgramFiles;
use document::Document;
use seaworthy_engine::base::declarations::invalid_field::InvalidField;
use seaworthy_engine::base::text::safe_text::Shell;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_search::scenarios::{Diagnostics, Problem};
use seaworthy_wire::commands::{COMMANDS_VARIABLE, Commands, HELLO_VARIABLE, TRACE_VARIABLE};
use seaworthy_wire::images::Image;
use seaworthy_wire::platform::{EXPLAINED_FAILURE, rejection_of_platform};
use secrets::SecretsFile;
use serde_json::Value;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The first argument that makes `seaworthy` act as a host.
#[doc(hidden)]
pub const HOST_ARGUMENT: &str = "linux-host";

/// The default time limit for one step. A runtime may compile for seconds before it first waits.
pub const FILE_TIMEOUT: Duration = Duration::from_secs(20);

const CODE: &str = "E0401";
const WARNING_CODE: &str = "W0401";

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
pub struct SystemFile {
    pub path: String,
    pub timeout: Duration,
    /// Whether each system call is a line of the log.
    pub traces_calls: bool,
    /// The file's content, if it comes from a pack. `path` is then only a name for messages.
    pub packed: Option<PackedFile>,
}

/// A system file from a pack.
#[derive(Clone, Debug)]
pub struct PackedFile {
    pub(crate) text: String,
    /// The path of the pack.
    pub(crate) pack: String,
    /// The file's original path.
    pub path: PathBuf,
    /// See [`Commands::packed_inputs`].
    pub(crate) inputs: PathBuf,
    /// The text of the file that the `secrets` key names.
    pub(crate) secrets: Option<String>,
}

/// Why a system file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error(transparent)]
    Invalid(#[from] Diagnostics),
    #[error("cannot run {path}: {detail}")]
    NoHost { path: String, detail: String },
}

/// What a valid file says.
struct Content {
    text: String,
    hello: Value,
    commands: Commands,
    allows_breakpoints: bool,
    covered_dependencies: Vec<String>,
    secrets: Option<SecretsFile>,
    warnings: Vec<Mistake>,
}

#[derive(Debug)]
struct Mistake {
    message: String,
    /// The suggested remedy.
    help: String,
    /// The byte range in the file's text, or `None` if the text could not be read.
    span: Option<Range<usize>>,
}

impl SystemFile {
    /// Whether the value of `--system` names a file. A command may end with such a name too.
    pub fn is_named_by(value: &str) -> bool {
        value.to_ascii_lowercase().ends_with(".toml")
            && (!value.contains(char::is_whitespace) || Path::new(value).is_file())
    }

    fn real_files(&self, content: &Content) -> ProgramFiles {
        if let Some(packed) = &self.packed {
            return ProgramFiles::of_file(&packed.pack, &content.commands.folder);
        }
        let files = ProgramFiles::of_file(&self.path, &content.commands.folder);
        if let Some(secrets) = &content.secrets {
            files.note_file(&secrets.path);
        }
        files
    }

    /// Loads the file and starts its host.
    ///
    /// The variable `SEAWORTHY` names the `seaworthy` program, for a `Sweep` of a system file and for the SDKs' tests.
    pub fn start(&self) -> Result<ProcessSystem, FileError> {
        let content = Content::read(&self.path, self.packed.as_ref())?;
        let files = Arc::new(self.real_files(&content));
        // Windows cannot even start a host to ask it.
        if cfg!(not(unix)) {
            return Err(FileError::NoHost { path: self.path.clone(), detail: rejection_of_platform() });
        }
        let named = || std::env::var_os("SEAWORTHY").filter(|name| !name.is_empty()).map(PathBuf::from);
        let program = OWN_PROGRAM.get().cloned().or_else(named).unwrap_or_else(|| "seaworthy".into());
        let [hello, (name, commands)] = content.variables();
        let commands =
            inline_or_in_file(commands, content.secrets.is_some()).map_err(|error| FileError::NoHost {
                path: self.path.clone(),
                detail: format!("cannot write a temporary file: {error}"),
            })?;
        let mut variables = vec![hello, (name, commands)];
        if self.traces_calls {
            variables.push((TRACE_VARIABLE, "1".into()));
        }
        let variables = String::from_iter(
            variables.into_iter().map(|(name, value)| format!("{name}={} ", Shell::Posix.word(&value))),
        );
        let [program, path] = [&*program.to_string_lossy(), &self.path].map(|word| Shell::Posix.word(word));
        let command = format!("{variables}exec {program} {HOST_ARGUMENT} {path}");
        let mut system = ProcessSystem::start_named(&self.path, &command, self.timeout).map_err(|error| {
            let error = FoundViolation::new(error, Time::ZERO, 0);
            let mut detail = error.text();
            if OWN_PROGRAM.get().is_none() && error.evidence.exit_code != Some(EXPLAINED_FAILURE.into()) {
                detail +=
                    "\nThe `seaworthy` program acts as the host. Install it, or set the SEAWORTHY variable to its path";
            }
            FileError::NoHost { path: self.path.clone(), detail }
        })?;
        system.description.images = containers::used_images(&content.commands);
        system.files = vec![files];
        let warnings = content.warnings.into_iter().map(|warning| warning.with_code(WARNING_CODE));
        let warnings = Diagnostics::warnings_of_other_file(&self.path, &content.text, warnings);
        let code_observer = content
            .allows_breakpoints
            .then(|| Arc::new(HostObserver::new(&system.pool, content.covered_dependencies)));
        Ok(ProcessSystem { file: Some(self.clone()), warnings, code_observer, ..system })
    }
}

/// Returns what to pass to the host: the JSON of the commands itself, or the path of a file that holds it while this
/// process lives.
#[cfg_attr(not(unix), expect(unused_variables, reason = "no host runs there"))]
fn inline_or_in_file(commands: String, has_secrets: bool) -> io::Result<String> {
    // A file is safer, because every user can see a program's arguments. Linux also limits each argument to 128 KiB,
    // which the commands share with `hello`.
    #[cfg(unix)]
    const INLINE_BYTES_MAX: usize = 64 << 10;
    #[cfg(unix)]
    if has_secrets || INLINE_BYTES_MAX < Shell::Posix.word(&commands).len() {
        use std::io::Write;
        use std::os::fd::IntoRawFd;
        let mut file = tempfile::tempfile()?;
        file.write_all(commands.as_bytes())?;
        return Ok(format!("/proc/{}/fd/{}", std::process::id(), file.into_raw_fd()));
    }
    Ok(commands)
}

/// Validates a system file's `text` before its images are saved. Each image is assumed to have a command and a health
/// check. `secrets` is the text of the file that the `secrets` key names.
pub(crate) fn check_without_images(
    name: &str,
    text: &str,
    path: &Path,
    secrets: Option<&str>,
) -> Result<(), Diagnostics> {
    let mut image = Image::default();
    image.config.cmd = Some(vec!["program".into()]);
    image.config.healthcheck.get_or_insert_default().test = Some(vec!["CMD".into(), "check".into()]);
    let document = text::check_size(text.as_bytes())
        .map_err(|mistake| vec![mistake])
        .and_then(|()| Document::parse(text, path));
    let content = document.and_then(|document| Content::of(text, document, Some(&image), secrets));
    content.map(drop).map_err(|mistakes| refusal(name, text, mistakes))
}

fn refusal(name: &str, text: &str, mut mistakes: Vec<Mistake>) -> Diagnostics {
    mistakes.sort_by_key(|mistake| mistake.span.as_ref().map(|span| span.start));
    Diagnostics::of_other_file(name, text, mistakes.into_iter().map(|mistake| mistake.with_code(CODE)))
}

/// The text and the real path of a system file, which a pack stores.
pub(crate) fn text_and_real_path(name: &str) -> Result<(String, PathBuf), String> {
    text::read(Path::new(name)).map_err(|mistake| format!("{name}: {}", mistake.message))
}

/// The inputs of a pack that no host looks up: the images and the secrets of a system file.
pub(crate) fn images_and_secrets(
    name: &str,
) -> Result<(seaworthy_wire::inputs::PackedInputs, Option<SecretsFile>), String> {
    let Content { commands: Commands { roles, container, .. }, secrets, .. } =
        Content::read(name, None).map_err(|mistakes| mistakes.to_string())?;
    let all = roles.into_iter().map(|role| (role.name, role.container)).chain([(String::new(), container)]);
    let images = all.filter_map(|(role, container)| Some((role, container.unpacked?))).collect();
    Ok((seaworthy_wire::inputs::PackedInputs { images, ..Default::default() }, secrets))
}

impl Content {
    fn read(name: &str, packed: Option<&PackedFile>) -> Result<Self, Diagnostics> {
        if let Some(PackedFile { text, path, inputs, secrets, .. }) = packed {
            let content = Document::parse(text, path).and_then(|mut document| {
                document.keys.host.packed_inputs = Some(inputs.clone());
                // A pack never reads a real file.
                Self::of(text, document, None, Some(secrets.as_deref().unwrap_or_default()))
            });
            return content.map_err(|mistakes| refusal(name, text, mistakes));
        }
        let (text, path) = text::read(Path::new(name)).map_err(|mistake| refusal(name, "", vec![mistake]))?;
        Self::parse(&text, &path).map_err(|mistakes| refusal(name, &text, mistakes))
    }

    /// `path` is the real path of the file.
    fn parse(text: &str, path: &Path) -> Result<Self, Vec<Mistake>> {
        Self::of(text, Document::parse(text, path)?, None, None)
    }

    /// Validates a document. A `stand_in` replaces every image, and `secrets` replaces the text of the secrets file.
    fn of(
        text: &str,
        mut document: Document<'_>,
        stand_in: Option<&Image>,
        secrets: Option<&str>,
    ) -> Result<Self, Vec<Mistake>> {
        let secrets = secrets::fill_in(&mut document, text, secrets).map_err(|mistake| vec![mistake])?;
        containers::complete(&mut document, stand_in)?;
        let mistakes = rules::check(&document);
        if !mistakes.is_empty() {
            return Err(mistakes);
        }
        let request_findings = requests::check(&document);
        if !request_findings.mistakes.is_empty() {
            return Err(request_findings.mistakes);
        }
        let hello = declaration::of(&document.keys, &warnings::idle_checks(&document));
        // A field of `hello` has the name of its key.
        if let Err(InvalidField { field, message }) = Hello::read(&hello.to_string()) {
            return Err(vec![Mistake::at(
                document.key(&[field]),
                message,
                "`seaworthy explain system-file` describes the keys",
            )]);
        }
        // The warnings depend on the real scripts beside the file, which a pack doesn't have.
        let mut warnings =
            if document.keys.host.packed_inputs.is_none() { warnings::check(&document) } else { Vec::new() };
        warnings.extend(request_findings.warnings);
        let allows_breakpoints = document.keys.code_coverage != Some(false);
        Ok(Self {
            text: text.to_owned(),
            hello,
            commands: document.keys.host,
            allows_breakpoints,
            covered_dependencies: document.keys.covered_dependencies,
            secrets,
            warnings,
        })
    }

    /// The environment of the host's first process.
    fn variables(&self) -> [(&'static str, String); 2] {
        let commands = serde_json::to_string(&self.commands).expect("the paths are text");
        [(HELLO_VARIABLE, self.hello.to_string()), (COMMANDS_VARIABLE, commands)]
    }
}

impl Mistake {
    fn at(span: Range<usize>, message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { message: message.into(), help: help.into(), span: Some(span) }
    }

    fn with_code(self, code: &'static str) -> (Problem, Option<Range<usize>>) {
        (Problem { code, message: self.message, path: String::new(), help: self.help }, self.span)
    }
}

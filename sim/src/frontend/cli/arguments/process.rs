//! The options of `--system` and of `seaworthy process`.

use super::headings::SYSTEM;
use super::values::seed;
use super::{Command, DEFAULT_FILE};
use crate::frontend::cli::Error;
use crate::frontend::cli::terminal::{interrupt, output};
use clap::{Args, Subcommand};
use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_engine::base::time::Span;
use seaworthy_server_search::process::pack::Unpacked;
pub(crate) use seaworthy_server_search::process::pack::is_pack;
use seaworthy_server_search::process::system_file::{FILE_TIMEOUT, FileError, PackedFile, SystemFile};
use seaworthy_server_search::process::{ProcessSystem, StartError, TIMEOUT};
use std::path::Path;

const DETAILS: &str = "\
With a system file, `check` starts the cluster and performs a few operations.
Any other program must speak a line-based JSON protocol. For its specification,
run `explain process-protocol.md`.";

/// The system under test.
#[derive(Debug, Args)]
pub(crate) struct SystemArguments {
    /// System to test: a system file or a shell command [default: seaworthy.toml, if it exists]
    #[arg(long, value_name = "FILE|COMMAND", help_heading = SYSTEM)]
    pub(crate) system: Option<String>,
    /// Older version to test upgrades from: a system file or a shell command
    #[arg(long, value_name = "OLD", global = true, help_heading = SYSTEM)]
    pub(crate) upgrade_from: Option<String>,
    /// Maximum CPU time or idle time for one step of your system [default: 5s, or 20s with a system file]
    #[arg(long, value_name = "T", env = "SEAWORTHY_SYSTEM_TIMEOUT", hide_env_values = true)]
    #[arg(global = true, help_heading = SYSTEM)]
    system_timeout: Option<Span>,
    /// Whether the command has `--calls`.
    #[arg(skip)]
    traces_calls: bool,
    /// The content of `system`, if that is a pack.
    #[arg(skip)]
    pub(crate) unpacked: Option<Unpacked>,
}

#[derive(Debug, Args)]
#[command(after_help = DETAILS)]
pub(crate) struct ProcessArguments {
    #[command(subcommand)]
    pub(crate) command: ProcessCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ProcessCommand {
    /// Check that a system file works or that a program follows the protocol, and report what is missing
    Check {
        /// A system file, or a shell command that starts the program [default: the value of --system]
        #[arg(value_name = "FILE|COMMAND", trailing_var_arg = true)]
        words: Vec<String>,
    },
    /// Print the inputs of a run, so that you can repeat it without the simulator
    Transcript {
        /// A scenario file, the name of a bundled scenario, or "swarm"
        scenario: String,
        /// Seed for the run [default: the scenario's first seed, or 0]
        #[arg(long, value_name = "N", value_parser = seed)]
        seed: Option<u64>,
        /// Print the outputs too, prefixing inputs with ">" and outputs with "<"
        #[arg(long)]
        outputs: bool,
    },
}

impl SystemArguments {
    /// Fills in the settings that depend on the command. If the command needs a system and none is given or compiled in,
    /// this falls back to `seaworthy.toml` in the current folder.
    pub(crate) fn complete(&mut self, command: &Command, has_own_system: bool) {
        let needs_system = match command {
            Command::Run(arguments) => {
                self.traces_calls = arguments.trace.calls;
                true
            }
            Command::Replay(arguments) => {
                if let Some(pack) = arguments.failure.target.as_ref().filter(|path| is_pack(path.as_ref())) {
                    self.system = Some(pack.clone());
                    self.upgrade_from = None;
                }
                self.traces_calls = arguments.trace.calls;
                true
            }
            Command::Process(ProcessArguments { command: ProcessCommand::Check { words } }) => {
                words.is_empty()
            }
            Command::New(arguments) => !arguments.is_project() && arguments.compose.is_empty(),
            Command::Sweep(_) | Command::Merge(_) | Command::Bugs(_) | Command::Process(_) => true,
            Command::Shrink(_)
            | Command::Harm(_)
            | Command::Keep(_)
            | Command::Pack(_)
            | Command::List(_) => true,
            _ => false,
        };
        if needs_system && !has_own_system && self.system.is_none() && Path::new(DEFAULT_FILE).is_file() {
            output::note(format_args!("using the system file {DEFAULT_FILE}"));
            self.system = Some(DEFAULT_FILE.into());
        }
    }

    /// Unpacks the system, if it is a pack.
    pub(crate) fn unpack(&mut self) -> Result<Option<&Unpacked>, Error> {
        if let Some(pack) = self.system.as_ref().filter(|path| is_pack(path.as_ref())) {
            if self.upgrade_from.is_some() {
                return Err(Error::Input("a pack has its own versions: leave --upgrade-from out".into()));
            }
            // Ctrl-C must not leave the files behind.
            interrupt::watch_and_end_long_runs();
            self.unpacked = Some(Unpacked::open(pack.as_ref()).map_err(Error::Input)?);
            output::note(format_args!("using the system file and the programs in {pack}"));
        }
        Ok(self.unpacked.as_ref())
    }

    /// The paths of the system file and of its old version. Returns `None` if either is not a system file.
    pub(crate) fn files(&self) -> Option<(&str, Option<&str>)> {
        let new = self.system.as_deref()?;
        let old = self.upgrade_from.as_deref();
        (SystemFile::is_named_by(new) && old.is_none_or(SystemFile::is_named_by)).then_some((new, old))
    }

    pub(crate) fn start_packed(&self, unpacked: &Unpacked) -> Result<ProcessSystem, Error> {
        let start = |packed: &PackedFile| {
            SystemFile { packed: Some(packed.clone()), ..self.file(&packed.path.to_string_lossy()) }.start()
        };
        let new = start(&unpacked.system)?;
        Ok(match &unpacked.old_system {
            Some(old) => new.upgrade_from(start(old)?)?,
            None => new,
        })
    }

    /// Starts the system from `--system`, and its old version from `--upgrade-from`. Returns `None` if neither is given.
    pub(crate) fn start(&self) -> Result<Option<ProcessSystem>, Error> {
        if let Some(unpacked) = &self.unpacked {
            return self.start_packed(unpacked).map(Some);
        }
        if self.traces_calls && !self.system.as_deref().is_some_and(SystemFile::is_named_by) {
            return Err(Error::Input("--calls needs a system file, as in: --system redis.toml".into()));
        }
        let Some(command) = &self.system else {
            if self.upgrade_from.is_none() {
                return Ok(None);
            }
            let help =
                "name the new version with --system; a Rust system declares `Design::upgrades` instead";
            return Err(Error::Input(format!("--upgrade-from names only the old version: {help}")));
        };
        let new = self.start_command(command)?;
        Ok(Some(match &self.upgrade_from {
            Some(old) => new.upgrade_from(self.start_command(old)?)?,
            None => new,
        }))
    }

    pub(crate) fn start_command(&self, command: &str) -> Result<ProcessSystem, Error> {
        if !SystemFile::is_named_by(command) {
            return Ok(ProcessSystem::start(command, self.system_timeout.map_or(TIMEOUT, Into::into))?);
        }
        let system = self.file(command).start()?;
        system.warnings.iter().for_each(output::print_diagnostics);
        Ok(system)
    }

    fn file(&self, path: &str) -> SystemFile {
        let timeout = self.system_timeout.map_or(FILE_TIMEOUT, Into::into);
        SystemFile { path: path.into(), timeout, traces_calls: self.traces_calls, packed: None }
    }

    /// Formats `--upgrade-from` for the commands that reports suggest.
    pub(crate) fn upgrade_option(&self) -> String {
        self.upgrade_from
            .as_ref()
            .map_or_else(String::new, |old| format!(" --upgrade-from {}", shell_quoted(old)))
    }

    /// Formats `--system` and its timeout for the commands that reports suggest.
    pub(crate) fn as_options(&self) -> String {
        let Some(command) = &self.system else { return String::new() };
        let timeout = self.system_timeout.map(|timeout| format!(" --system-timeout {timeout}"));
        format!(" --system {}{}", shell_quoted(command), timeout.unwrap_or_default())
    }
}

impl From<StartError> for Error {
    fn from(error: StartError) -> Self {
        Self::Process { text: error.to_string(), detail: error.detail }
    }
}

impl From<FileError> for Error {
    fn from(error: FileError) -> Self {
        match error {
            FileError::Invalid(diagnostics) => Self::SystemFile(diagnostics),
            FileError::NoHost { .. } => Self::Input(error.to_string()),
        }
    }
}

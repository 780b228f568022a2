//! The options of `--system` and of `seaworthy process`.

use super::values::seed;
use crate::base::time::Span;
use crate::frontend::cli::Error;
use crate::output::artifact::shell_quoted;
use crate::systems::process::{ProcessSystem, StartError, TIMEOUT};
use clap::{Args, Subcommand};

const EXAMPLES: &str = "\
The program answers lines of JSON: docs/process-protocol.md specifies them.

Examples:
  seaworthy process check 'node raft.js'
  seaworthy --system 'node raft.js' sweep
  seaworthy --system 'node raft.js' process transcript swarm --seed 7";

/// The system under test.
#[derive(Debug, Args)]
pub(crate) struct SystemArguments {
    /// Test the system that this shell command starts, in any language
    #[arg(long, value_name = "COMMAND")]
    pub(crate) system: Option<String>,
    /// Test upgrades to --system from the version that this shell command starts
    #[arg(long, value_name = "OLD", global = true, display_order = 99)]
    upgrade_from: Option<String>,
    /// CPU or idle time after which a step is too slow [default: 5s]
    #[arg(long, value_name = "T", env = "SEAWORTHY_SYSTEM_TIMEOUT", hide_env_values = true)]
    system_timeout: Option<Span>,
}

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, disable_help_subcommand = true)]
pub(crate) struct ProcessArguments {
    #[command(subcommand)]
    pub(crate) command: ProcessCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ProcessCommand {
    /// Check that a program speaks the protocol, and name what is missing
    Check {
        /// Shell command that starts the program [default: that of --system]
        #[arg(value_name = "COMMAND", trailing_var_arg = true)]
        words: Vec<String>,
    },
    /// Print the inputs of a run, to repeat it without the simulator
    Transcript {
        /// Scenario file, name of a bundled scenario, or "swarm"
        scenario: String,
        /// Random seed of the run [default: the first that the scenario lists, or 0]
        #[arg(long, value_name = "N", value_parser = seed)]
        seed: Option<u64>,
        /// Also print the outputs: inputs begin with ">", outputs with "<"
        #[arg(long)]
        outputs: bool,
    },
}

impl SystemArguments {
    /// The process of `--system`, with that of `--upgrade-from`; `None` without these options.
    pub(crate) fn start(&self) -> Result<Option<ProcessSystem>, Error> {
        let Some(command) = &self.system else {
            let right =
                "name the new version with --system; a Rust system declares `Design::upgrades` instead";
            let alone = |_| Err(Error::Input(format!("--upgrade-from names only the old version: {right}")));
            return self.upgrade_from.as_ref().map_or(Ok(None), alone);
        };
        let new = self.start_command(command)?;
        Ok(Some(match &self.upgrade_from {
            Some(old) => new.upgrade_from(self.start_command(old)?)?,
            None => new,
        }))
    }

    pub(crate) fn start_command(&self, command: &str) -> Result<ProcessSystem, StartError> {
        ProcessSystem::start(command, self.system_timeout.map_or(TIMEOUT, Into::into))
    }

    /// `--upgrade-from` as a part of the commands that reports suggest.
    pub(crate) fn upgrade_option(&self) -> String {
        self.upgrade_from
            .as_ref()
            .map_or_else(String::new, |old| format!(" --upgrade-from {}", shell_quoted(old)))
    }

    /// The same for the other options.
    pub(crate) fn as_options(&self) -> String {
        let Some(command) = &self.system else { return String::new() };
        let timeout = self.system_timeout.map(|timeout| format!(" --system-timeout {timeout}"));
        format!(" --system {}{}", shell_quoted(command), timeout.unwrap_or_default())
    }
}

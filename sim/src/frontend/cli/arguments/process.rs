//! The options of `--system` and of `seaworthy process`.

use super::values::seed;
use crate::base::time::Span;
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
    /// Real time after which that process counts as hanging [default: 5s]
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
    /// The process of `--system`; `None` without that option.
    pub(crate) fn start(&self) -> Result<Option<ProcessSystem>, StartError> {
        self.system.as_deref().map(|command| self.start_command(command)).transpose()
    }

    pub(crate) fn start_command(&self, command: &str) -> Result<ProcessSystem, StartError> {
        ProcessSystem::start(command, self.system_timeout.map_or(TIMEOUT, Into::into))
    }

    /// These options as a part of the commands that reports suggest.
    pub(crate) fn as_options(&self) -> String {
        let Some(command) = &self.system else { return String::new() };
        let timeout = self.system_timeout.map(|timeout| format!(" --system-timeout {timeout}"));
        format!(" --system {}{}", shell_quoted(command), timeout.unwrap_or_default())
    }
}

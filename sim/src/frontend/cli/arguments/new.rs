//! The options of `new`.

use super::DEFAULT_FILE;
use super::values::seed;
use clap::builder::ArgPredicate;
use clap::{Args, ValueEnum};
use std::path::PathBuf;

const PROJECT: &str = "A project";
const APPLICATION: &str = "A system file for an application";
const RANDOM: &str = "A random scenario";

const DETAILS: &str = "\
Without options, this command writes a scenario for you to edit. With a project
option, it creates a folder that contains a small system with a deliberate bug,
and prints the command that finds the bug.

You do not need --system with --program, --server, --language or --kind.";

#[derive(Debug, Args)]
#[command(after_help = DETAILS)]
pub(crate) struct NewArguments {
    /// File or folder to create, which must not exist yet, or "-" for standard output
    #[arg(value_name = "PATH", required = false, required_unless_present = "compose")]
    #[arg(default_value_if("compose", ArgPredicate::IsPresent, DEFAULT_FILE))]
    pub(crate) file: PathBuf,
    /// Create an ordinary Linux program with a system file
    #[arg(long, conflicts_with_all = ["generator", "kind", "language", "server"], help_heading = PROJECT)]
    pub(crate) program: bool,
    /// Create a protocol implementation with tests
    #[arg(long, conflicts_with = "generator", help_heading = PROJECT)]
    system: bool,
    /// Create a Rust, Python or Go server that uses its own sockets and files
    #[arg(long, conflicts_with_all = ["generator", "kind"], help_heading = PROJECT)]
    pub(crate) server: bool,
    /// Language to write the protocol or server in [default: rust]
    #[arg(long, ignore_case = true, conflicts_with = "generator", help_heading = PROJECT)]
    pub(crate) language: Option<Language>,
    /// Protocol to create: linearizable is primary-backup replication, convergent is a gossip counter, and raft requires Rust
    /// [default: linearizable]
    #[arg(long, ignore_case = true, conflicts_with = "generator", help_heading = PROJECT)]
    pub(crate) kind: Option<Kind>,
    /// Convert this compose file, or its JSON form, to a system file; PATH defaults to seaworthy.toml
    #[arg(long, value_name = "COMPOSE_FILE", help_heading = APPLICATION)]
    #[arg(conflicts_with_all = ["generator", "system", "language", "kind", "server", "program", "seed", "inject"])]
    pub(crate) compose: Vec<PathBuf>,
    /// Use this service as the test suite. With COMMAND, run that command as the suite instead, in an extra container configured
    /// like the service
    #[arg(long, value_name = "SERVICE[=COMMAND]", requires = "compose", help_heading = APPLICATION)]
    pub(crate) suite: Option<String>,
    /// Write a random scenario from this generator, such as staged; see `list generators` for the names
    #[arg(long, value_name = "NAME", help_heading = RANDOM)]
    generator: Option<String>,
    /// Seed for --generator [default: 0]
    #[arg(long, value_name = "SEED", value_parser = seed, allow_negative_numbers = true, help_heading = RANDOM)]
    #[arg(requires = "generator", conflicts_with_all = ["system", "language", "kind", "server", "program"])]
    seed: Option<u64>,
    /// Inject a bug into the scenario from --generator; see `list bugs` for the names
    #[arg(long, value_name = "BUG", requires = "generator", help_heading = RANDOM)]
    pub(crate) inject: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(crate) enum Language {
    #[default]
    #[value(alias = "rs")]
    Rust,
    #[value(alias = "py")]
    Python,
    #[value(alias = "ts")]
    Typescript,
    #[value(alias = "golang")]
    Go,
    Java,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub(crate) enum Kind {
    #[default]
    Linearizable,
    Convergent,
    Raft,
}

impl NewArguments {
    /// Whether the command creates a project folder rather than a single file.
    pub(crate) fn is_project(&self) -> bool {
        self.system || self.program || self.server || self.language.is_some() || self.kind.is_some()
    }

    /// The name of the generator and the seed; `None` if no random scenario is wanted.
    pub(crate) fn generator_and_seed(&self) -> Option<(&str, u64)> {
        Some((self.generator.as_deref()?, self.seed.unwrap_or(0)))
    }
}

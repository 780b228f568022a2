//! The options of `new`.

use super::values::seed;
use crate::search::generators::{MESSAGE_ORDERS, SWARM, TRANSITIONS};
use clap::builder::ArgPredicate;
use clap::{Args, ValueEnum};
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct NewArguments {
    /// File to create; it must not exist yet. "-" is standard output
    #[arg(value_name = "FILE", required = false, required_unless_present = "compose")]
    #[arg(default_value_if("compose", ArgPredicate::IsPresent, "seaworthy.toml"))]
    pub(crate) file: PathBuf,
    /// Create a system file, by default seaworthy.toml, from this compose file or its JSON
    #[arg(long, value_name = "COMPOSE_FILE")]
    #[arg(conflicts_with_all = ["random", "system", "language", "kind", "server", "program", "seed", "inject"])]
    pub(crate) compose: Vec<PathBuf>,
    /// Create a project of this name instead, with a small protocol under test
    #[arg(long, conflicts_with = "random")]
    pub(crate) system: bool,
    /// Language of that project
    #[arg(long, default_value = "rust", ignore_case = true, requires = "system", conflicts_with = "random")]
    pub(crate) language: Language,
    /// Its protocol: a primary with backups, a counter that spreads by gossip, or a Raft in Rust
    #[arg(
        long,
        default_value = "linearizable",
        ignore_case = true,
        requires = "system",
        conflicts_with = "random"
    )]
    pub(crate) kind: Kind,
    /// Let it be a server with its own sockets and files; in Rust, Python or Go
    #[arg(long, requires = "system", conflicts_with_all = ["random", "kind"])]
    pub(crate) server: bool,
    /// Let it be an ordinary Linux program, with a system file
    #[arg(long, requires = "system", conflicts_with_all = ["random", "kind", "language", "server"])]
    pub(crate) program: bool,
    /// Write a random scenario of this generator, such as staged; `seaworthy list scenarios` shows the names
    #[arg(long, value_name = "NAME", group = "random")]
    generator: Option<String>,
    /// Seed for --generator [default: 0]
    #[arg(long, value_name = "SEED", value_parser = seed, allow_negative_numbers = true)]
    #[arg(requires = "generator", conflicts_with_all = ["system", "swarm", "message_orders", "transitions"])]
    seed: Option<u64>,
    /// Write the random scenario of this seed
    #[arg(long, value_name = "SEED", value_parser = seed, allow_negative_numbers = true, group = "random")]
    swarm: Option<u64>,
    /// Write the small random scenario of this seed, in which messages arrive in any order
    #[arg(long, value_name = "SEED", value_parser = seed, allow_negative_numbers = true, group = "random")]
    message_orders: Option<u64>,
    /// Write the small random scenario of this seed, in which a node catches up or the leader changes
    #[arg(long, value_name = "SEED", value_parser = seed, allow_negative_numbers = true, group = "random")]
    transitions: Option<u64>,
    /// Inject a bug into it; `seaworthy list bugs` shows the names
    #[arg(long, alias = "plant", value_name = "BUG", requires = "random")]
    pub(crate) inject: Vec<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Language {
    Rust,
    #[value(alias = "py")]
    Python,
    #[value(alias = "ts")]
    Typescript,
    #[value(alias = "golang")]
    Go,
    Java,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Kind {
    Linearizable,
    Convergent,
    Raft,
}

impl NewArguments {
    /// The name of the generator and the seed; `None` if no random scenario is wanted.
    pub(crate) fn generator_and_seed(&self) -> Option<(&str, u64)> {
        let with_flag =
            [(SWARM, self.swarm), (MESSAGE_ORDERS, self.message_orders), (TRANSITIONS, self.transitions)];
        match &self.generator {
            Some(name) => Some((name, self.seed.unwrap_or(0))),
            None => with_flag.into_iter().find_map(|(generator, seed)| Some((generator.name, seed?))),
        }
    }
}

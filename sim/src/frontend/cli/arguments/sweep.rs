//! The options of `sweep` and `merge`.

use super::headings::{AMOUNT, CHECKS, OUTPUT, SELECTION};
use super::system_changes::InjectArguments;
use super::values::{positive, seeds, shard};
use super::{Format, OutcomeArguments};
use crate::base::time::Span;
use crate::search::sweep::{KnownFile, Shard};
use clap::Args;
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::Range;
use std::path::PathBuf;

const SWEEP_DETAILS: &str = "\
Without arguments, a sweep runs all bundled scenarios over 20 seeds each, and
100000 random ones, from the generators that `list generators` shows. A server
gets no bundled scenarios, and its runs are slow: limit them with --runs or
--for. --seeds does not limit the random runs.

A scenario that expects an injected bug to be found is also run without the bug,
where nothing may be found. That scenario is named NAME-without-bugs, and the
argument NAME#without-bugs selects it. With --inject, each scenario is run as
the argument NAME#inject=BUG, which all commands accept.
A failing run is saved below --out, with all that `replay` needs.
With --shard, each run belongs to exactly one of the N parts. With auto/N, K
is taken from a Slurm array, a Kubernetes Indexed Job or GNU parallel.

Formats:
  human   text and a table for people
  json    one JSON object for the whole sweep, of type \"sweep\"
  jsonl   one JSON object per run, as soon as it ends: of type \"run\", or of type
          \"failure\" if it panicked or was not deterministic; then the \"sweep\"
  junit   one XML document: a test suite per scenario, a test case per failed
          seed, and one test case for all passed seeds
  github  workflow commands of GitHub Actions: one error per failure, one notice
Each JSON object has a schema_version. A repeated sweep differs only in
wall_seconds, steps_per_second, virtual_per_wall and the time in junit.";

const MERGE_DETAILS: &str = "\
The counts, the failures and the exit code are those of the whole sweep. Exits
with 2 if a shard is missing, doubled, damaged, or of another sweep.";

#[derive(Debug, Args)]
#[command(after_help = SWEEP_DETAILS)]
pub(crate) struct SweepArguments {
    /// Scenario files, folders of them, "-" for standard input, or names and topics that `list` shows [default: all]
    #[arg(value_name = "SCENARIO")]
    pub(crate) scenarios: Vec<String>,
    /// Make N runs, spread over all scenarios and generators, or fewer if --seeds ends
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>, help_heading = AMOUNT)]
    pub(crate) runs: Option<NonZeroU64>,
    /// Run seed after seed for this real time, such as 10min, or until --seeds ends
    #[arg(long = "for", alias = "budget", value_name = "T", help_heading = AMOUNT)]
    pub(crate) time_limit: Option<Span>,
    /// Seeds for each bundled or named scenario: N for the first N, or A..B for A to B-1 [default: 20, or 100 if scenarios are named]
    #[arg(long, value_name = "SEEDS", value_parser = seeds, help_heading = AMOUNT)]
    pub(crate) seeds: Option<Range<u64>>,
    /// Seeds of the mix of generators, each for about 100 random scenarios [default: 1000, or none if scenarios are named]
    #[arg(long, value_name = "SEEDS", value_parser = seeds, conflicts_with = "no_swarm")]
    #[arg(help_heading = AMOUNT)]
    pub(crate) swarm_seeds: Option<Range<u64>>,
    /// Stop after this number of failures
    #[arg(long, value_name = "N", default_value = "10", value_parser = positive::<NonZeroU64>)]
    #[arg(default_value_if("test_defaults", "true", "1"), help_heading = AMOUNT)]
    pub(crate) max_failures: NonZeroU64,
    /// Use the defaults of a test: --max-failures 1, and --seeds 1 --swarm-seeds 2, or --seeds 20 if scenarios are named
    #[arg(long, help_heading = AMOUNT)]
    pub(crate) test_defaults: bool,
    /// Number of threads; the results do not depend on it [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Run no random scenarios
    #[arg(long, help_heading = SELECTION)]
    pub(crate) no_swarm: bool,
    /// Let a server lose power at each file operation of the scenario in turn [default seeds: 1]
    #[arg(long, requires = "scenarios", conflicts_with = "swarm_seeds", help_heading = SELECTION)]
    pub(crate) crash_points: bool,
    /// List the exchanges between services that the drivers cause, and interrupt each in every way, one per run
    #[arg(long, conflicts_with_all = ["scenarios", "seeds", "swarm_seeds", "crash_points"], help_heading = SELECTION)]
    pub(crate) exchanges: bool,
    /// Return to the moments at which a server has done something rare, and go on with other faults
    #[arg(long, conflicts_with_all = ["shard", "no_swarm", "crash_points", "exchanges"], help_heading = SELECTION)]
    pub(crate) branch: bool,
    /// Run part K of N, to split the sweep among N machines
    #[arg(long, value_name = "K/N", value_parser = shard, allow_hyphen_values = true)]
    #[arg(help_heading = SELECTION)]
    pub(crate) shard: Option<Shard>,
    #[command(flatten)]
    pub(crate) inject: InjectArguments,
    #[command(flatten)]
    pub(crate) known: KnownArguments,
    #[command(flatten)]
    pub(crate) outcome: OutcomeArguments,
    /// Write the result to this HTML file, and a page per cause into a folder beside it
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Write the lines that the programs of a system file have reached to this file, in the format of lcov
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) lcov: Option<PathBuf>,
    /// Show what the runs covered: messages by role, changes of role, terms, logs, faults, and the code of a system file's programs
    #[arg(long, conflicts_with = "verify_determinism", help_heading = OUTPUT)]
    pub(crate) coverage: bool,
    /// Shorten no table or list, and also show the counts of marks and fault points
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) all_rows: bool,
}

impl SweepArguments {
    /// Whether a time or a number of runs ends the sweep.
    pub(crate) fn has_budget(&self) -> bool {
        self.time_limit.is_some() || self.runs.is_some()
    }
}

#[derive(Debug, Args)]
#[command(after_help = MERGE_DETAILS)]
pub(crate) struct MergeArguments {
    /// Results in JSON, folders of them, or "-" for standard input
    #[arg(value_name = "FILE", required = true)]
    pub(crate) files: Vec<String>,
    #[command(flatten)]
    pub(crate) known: KnownArguments,
    /// Exit with 1 if there is a suspect: something that is probably a bug
    #[arg(long, help_heading = CHECKS)]
    pub(crate) fail_on_suspects: bool,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: Format,
    /// Write the result to this HTML file, and a page per cause into a folder beside it
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Write the lines that all shards have reached to this file, in the format of lcov; the shards need --coverage
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) lcov: Option<PathBuf>,
    /// Shorten no table or list, and also show the counts of marks and fault points
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) all_rows: bool,
}

#[derive(Debug, Args)]
pub(crate) struct KnownArguments {
    /// Count the causes in this file, and fail only for others; each line has an id and a reason
    #[arg(long, value_name = "FILE", env = "SEAWORTHY_KNOWN", hide_env_values = true, help_heading = CHECKS)]
    known: Option<PathBuf>,
}

impl KnownArguments {
    pub(crate) fn read(&self) -> Result<KnownFile, String> {
        KnownFile::read(self.known.as_deref())
    }
}

//! The options of `sweep` and `merge`.

use super::system_changes::InjectArguments;
use super::values::{positive, seeds, shard};
use super::{Format, OutcomeArguments};
use crate::base::time::Span;
use crate::search::sweep::{KnownFile, Shard};
use clap::Args;
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::Range;
use std::path::PathBuf;

const SWEEP_EXAMPLES: &str = "\
Without arguments, a sweep runs all bundled scenarios over 20 seeds each, and
100000 random ones, from the generators that `seaworthy list scenarios` shows.
A scenario that expects an injected bug to be found is also run without the bug,
where nothing may be found. That scenario is named NAME-without-bugs, and the
argument NAME#without-bugs selects it. With --inject, each scenario is run as
the argument NAME#inject=BUG, which all commands accept.
A failing run is saved below --out, with all that `seaworthy replay` needs.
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
wall_seconds, steps_per_second, virtual_per_wall and the time in junit.

Examples:
  seaworthy sweep
  seaworthy sweep --for 10min --html sweep.html
  seaworthy sweep my.json --seeds 10000 --jobs 8
  seaworthy sweep scenarios/regressions     all scenarios in a folder
  seaworthy sweep crash-test                one row per class of faults
  seaworthy sweep --shard 2/4               the second of four machines
  seaworthy sweep --no-swarm --format json";

const MERGE_EXAMPLES: &str = "\
The counts, the failures and the exit code are those of the whole sweep. Exits
with 2 if a shard is missing, doubled, damaged, or of another sweep.

Examples:
  seaworthy sweep --shard 1/2 --format json > 1.json
  seaworthy sweep --shard 2/2 --format json > 2.json
  seaworthy merge 1.json 2.json";

#[derive(Debug, Args)]
#[command(after_help = SWEEP_EXAMPLES)]
pub(crate) struct SweepArguments {
    /// Scenario files, folders of them, "-" for standard input, or names and topics that `list` shows [default: all]
    #[arg(value_name = "SCENARIO")]
    pub(crate) scenarios: Vec<String>,
    /// Seeds for each scenario: N for the first N, or A..B for A to B-1 [default: 20, or 100 if scenarios are named]
    #[arg(long, value_name = "SEEDS", value_parser = seeds)]
    pub(crate) seeds: Option<Range<u64>>,
    /// Seeds of the mix of generators, each for about 100 random scenarios [default: 1000, or none if scenarios are named]
    #[arg(long, value_name = "SEEDS", value_parser = seeds, conflicts_with = "no_swarm")]
    pub(crate) swarm_seeds: Option<Range<u64>>,
    /// Run seed after seed for this real time, such as 10min, or until --seeds ends
    #[arg(long = "for", value_name = "T")]
    pub(crate) time_limit: Option<Span>,
    /// Make N runs, spread over all scenarios and generators, or fewer if --seeds ends
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>)]
    pub(crate) runs: Option<NonZeroU64>,
    /// Run part K of N, to split the sweep among N machines
    #[arg(long, value_name = "K/N", value_parser = shard, allow_hyphen_values = true)]
    pub(crate) shard: Option<Shard>,
    /// Let a server lose power at each file operation of the scenario in turn [default seeds: 1]
    #[arg(long, requires = "scenarios", conflicts_with = "swarm_seeds")]
    pub(crate) crash_points: bool,
    /// Run no random scenarios
    #[arg(long)]
    pub(crate) no_swarm: bool,
    /// Number of threads; the results do not depend on it [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Show what the runs covered: messages by role, changes of role, terms, logs and faults
    #[arg(long, conflicts_with = "verify_determinism")]
    pub(crate) coverage: bool,
    /// Give each bundled scenario a row of the table, and list all that was not tested
    #[arg(long)]
    pub(crate) all_rows: bool,
    /// Write the result to this HTML file, and a page per cause into a folder beside it
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) known: KnownArguments,
    /// Stop after this number of failures
    #[arg(long, value_name = "N", default_value = "10", value_parser = positive::<NonZeroU64>)]
    #[arg(default_value_if("test_defaults", "true", "1"))]
    pub(crate) max_failures: NonZeroU64,
    /// Use the defaults of a test: --max-failures 1, and --seeds 1 --swarm-seeds 2, or --seeds 20 if scenarios are named
    #[arg(long)]
    pub(crate) test_defaults: bool,
    #[command(flatten)]
    pub(crate) inject: InjectArguments,
    #[command(flatten)]
    pub(crate) outcome: OutcomeArguments,
}

impl SweepArguments {
    /// Whether a time or a number of runs ends the sweep.
    pub(crate) fn has_budget(&self) -> bool {
        self.time_limit.is_some() || self.runs.is_some()
    }
}

#[derive(Debug, Args)]
#[command(after_help = MERGE_EXAMPLES)]
pub(crate) struct MergeArguments {
    /// Results in JSON, folders of them, or "-" for standard input
    #[arg(value_name = "FILE", required = true)]
    pub(crate) files: Vec<String>,
    /// Give each bundled scenario a row of the table, and list all that was not tested
    #[arg(long)]
    pub(crate) all_rows: bool,
    /// Write the result to this HTML file, and a page per cause into a folder beside it
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) known: KnownArguments,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(crate) format: Format,
}

#[derive(Debug, Args)]
pub(crate) struct KnownArguments {
    /// Count the causes in this file, and fail only for others; each line has an id and a reason
    #[arg(long, value_name = "FILE", env = "SEAWORTHY_KNOWN", hide_env_values = true)]
    known: Option<PathBuf>,
}

impl KnownArguments {
    pub(crate) fn read(&self) -> Result<KnownFile, String> {
        KnownFile::read(self.known.as_deref())
    }
}

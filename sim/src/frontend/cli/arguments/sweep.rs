//! The options of `sweep` and `merge`.

use super::headings::{CHECKS, OUTPUT};
use super::system_changes::InjectArguments;
use super::values::{positive, seeds, shard};
use super::{Format, OutcomeArguments};
use clap::{Args, ValueEnum};
use seaworthy_engine::base::time::Span;
use seaworthy_search::sweep::{KnownFile, Shard};
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::Range;
use std::path::PathBuf;

/// The headings of the help of `sweep`, each with the long names of its options. `-h` shows only the first group.
pub(super) const SWEEP_GROUPS: [(&str, &[&str]); 6] = [
    ("Common options", &["system", "for", "runs", "max-failures", "jobs", "html", "quiet", "help"]),
    ("Choose the runs", &["seeds", "swarm-seeds", "no-swarm", "test-defaults", "inject", "upgrade-from"]),
    (
        "Choose what fails",
        &["known", "without", "harms-only", "fail-on-suspects", "verify-determinism", "system-timeout"],
    ),
    ("Servers", &["crash-points", "exchanges", "lcov"]),
    ("Long sweeps", &["resume", "shard"]),
    (OUTPUT, &["out", "format", "all-rows", "coverage"]),
];

const SWEEP_DETAILS: &str = "\
Without arguments, a sweep runs every bundled scenario with 20 seeds, and 100000
random scenarios from the generators in `list generators`. With a server, it
skips the bundled scenarios. Server runs are slow, so pass --runs or --for.

--runs and --for remove the default limits on seeds, but keep any that you set.
To limit the seeds of the random scenarios, use --swarm-seeds, not --seeds.
For a protocol, --for also adds the generator `mutants`, unless you set --runs
or limit --swarm-seeds to 1000 seeds or fewer.

Failing runs are saved under --out, with everything that `replay` needs.

A sweep that takes more than a few seconds also saves its progress there. If it
is interrupted, killed or out of time, repeat the command with --resume.

A scenario that expects to find an injected bug also runs without the bug, and
must then find nothing. Reports call this variant NAME-without-bugs, and you can
select it with NAME#without-bugs. Similarly, --inject runs each scenario as
NAME#inject=BUG, which you can pass to any command.

With --shard, every run belongs to exactly one of the N shards. Use auto/N to
read K from a Slurm array, a Kubernetes Indexed Job or GNU parallel.

Formats:
  human   one screen of readable text, or with --all-rows the full report
  json    one JSON object of type \"sweep\", for the whole sweep
  jsonl   one JSON object per run as it finishes, then the \"sweep\" object. A
          run has the type \"run\", or \"failure\" if it panicked or was not
          deterministic
  junit   one XML document, with a test suite per scenario, a test case per
          failed seed, and one test case for all the seeds that passed
  github  GitHub Actions annotations: an error per failure, and one notice
Every JSON object includes a schema_version. If you repeat a sweep, only
wall_seconds, steps_per_second, virtual_per_wall and the junit time change.";

const MERGE_DETAILS: &str = "\
The counts, failures and exit code are the same as if you had run the sweep in
one piece. The exit code is 2 if a shard is missing, duplicated, damaged, or
from a different sweep.";

#[derive(Debug, Args)]
#[command(after_help = SWEEP_DETAILS)]
pub(crate) struct SweepArguments {
    /// Scenarios to run: files, folders, names or topics from `list`, or "-" for standard input [default: all]
    #[arg(value_name = "SCENARIO")]
    pub(crate) scenarios: Vec<String>,
    /// Stop after N runs in total, spread across all scenarios and generators
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>)]
    pub(crate) runs: Option<NonZeroU64>,
    /// Keep running new seeds for this much real time, such as 10min
    #[arg(long = "for", value_name = "T")]
    pub(crate) time_limit: Option<Span>,
    /// Seeds for each bundled or named scenario: N for the first N seeds, or A..B for A to B-1 [default: 20, or 100 if scenarios
    /// are named]
    #[arg(long, value_name = "SEEDS", value_parser = seeds)]
    pub(crate) seeds: Option<Range<u64>>,
    /// Seeds for the mix of generators; each seed produces about 100 random scenarios [default: 1000, or none if scenarios are
    /// named]
    #[arg(long, value_name = "SEEDS", value_parser = seeds, conflicts_with = "no_swarm")]
    pub(crate) swarm_seeds: Option<Range<u64>>,
    /// Stop after this many failures. The first run with each new suspect counts as one
    #[arg(long, value_name = "N", default_value = "10", value_parser = positive::<NonZeroU64>)]
    #[arg(default_value_if("test_defaults", "true", "1"))]
    pub(crate) max_failures: NonZeroU64,
    /// Run a short sweep that suits a test suite. Changes the defaults to --max-failures 1 --seeds 1 --swarm-seeds 2, or to
    /// --max-failures 1 --seeds 20 if you name scenarios
    #[arg(long)]
    pub(crate) test_defaults: bool,
    /// Continue this sweep from the progress saved under --out, or start from the beginning if there is none
    #[arg(long)]
    pub(crate) resume: bool,
    /// Number of threads; does not affect the results [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Skip the random scenarios
    #[arg(long)]
    pub(crate) no_swarm: bool,
    /// Cut a server's power at each file operation of the named scenarios, one per run; takes at most 100 seeds [default seeds: 1]
    #[arg(long, requires = "scenarios", conflicts_with = "swarm_seeds")]
    pub(crate) crash_points: bool,
    /// List the exchanges between services that your drivers or suite trigger, then make one run for each combination of exchange
    /// and fault
    #[arg(long, conflicts_with_all = ["scenarios", "seeds", "swarm_seeds", "crash_points"])]
    pub(crate) exchanges: bool,
    /// Run only shard K of N, to split the sweep across N machines
    #[arg(long, value_name = "K/N", value_parser = shard, allow_hyphen_values = true)]
    pub(crate) shard: Option<Shard>,
    #[command(flatten)]
    pub(crate) inject: InjectArguments,
    #[command(flatten)]
    pub(crate) known: KnownArguments,
    #[command(flatten)]
    pub(crate) outcome: OutcomeArguments,
    /// Write an HTML report to this file, with a page for each cause in a folder next to it
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Write the line coverage of a system file's programs to this file, in lcov format
    #[arg(long, value_name = "FILE")]
    pub(crate) lcov: Option<PathBuf>,
    /// Show what the runs reached: `protocol` for messages, roles, terms, logs and faults, or `code` for the code of a system
    /// file's programs. Without a value, show both
    #[arg(long, value_name = "KIND", num_args = 0..=1, require_equals = true, default_missing_value = "all")]
    #[arg(conflicts_with = "verify_determinism", hide_possible_values = true)]
    pub(crate) coverage: Option<CoverageKind>,
    /// Print the full report instead of one screen, with all tables, steps and gaps
    #[arg(long)]
    pub(crate) all_rows: bool,
    /// Print one line for each failure and go on, without saving it; `examples/yardstick/measure` counts these lines
    #[arg(long, hide = true, conflicts_with_all = ["resume", "shard", "max_failures"])]
    pub(crate) count_failures: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum CoverageKind {
    Protocol,
    Code,
    #[value(hide = true)]
    All,
}

impl CoverageKind {
    /// The option as a user would type it.
    pub(crate) fn option(self) -> &'static str {
        match self {
            Self::Protocol => "--coverage=protocol",
            Self::Code => "--coverage=code",
            Self::All => "--coverage",
        }
    }
}

impl SweepArguments {
    /// Whether the result is printed for a person, and must fit on one screen together with everything on stderr.
    pub(crate) fn fits_screen(&self) -> bool {
        matches!(self.outcome.format, Format::Human) && !self.all_rows
    }

    pub(crate) fn covers_protocol(&self) -> bool {
        self.coverage.is_some_and(|kind| kind != CoverageKind::Code)
    }

    pub(crate) fn covers_code(&self) -> bool {
        self.coverage.is_some_and(|kind| kind != CoverageKind::Protocol)
    }

    /// The name of an option that was given, and that would have no effect without code coverage.
    pub(crate) fn option_that_needs_code(&self) -> Option<&'static str> {
        if self.lcov.is_some() {
            Some("--lcov")
        } else if self.coverage == Some(CoverageKind::Code) {
            Some(CoverageKind::Code.option())
        } else {
            None
        }
    }

    /// Whether `--for` or `--runs` limits the sweep.
    pub(crate) fn has_budget(&self) -> bool {
        self.time_limit.is_some() || self.runs.is_some()
    }
}

#[derive(Debug, Args)]
#[command(after_help = MERGE_DETAILS)]
pub(crate) struct MergeArguments {
    /// JSON results of the shards: files, folders, or "-" for standard input
    #[arg(value_name = "FILE", required = true)]
    pub(crate) files: Vec<String>,
    #[command(flatten)]
    pub(crate) known: KnownArguments,
    /// Exit with code 1 instead of 3 if Seaworthy finds a new suspect (a probable bug)
    #[arg(long, help_heading = CHECKS)]
    pub(crate) fail_on_suspects: bool,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: Format,
    /// Write an HTML report to this file, with a page for each cause in a folder next to it
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Write the combined line coverage to this file, in lcov format; the shards must have run with --coverage
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) lcov: Option<PathBuf>,
    /// Print the full report instead of one screen, with all tables, steps and gaps
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) all_rows: bool,
}

#[derive(Debug, Args)]
pub(crate) struct KnownArguments {
    /// Count the failure causes listed in this file, but do not fail on them; each line gives a cause's id and a reason
    #[arg(long, value_name = "FILE", env = "SEAWORTHY_KNOWN", hide_env_values = true, help_heading = CHECKS)]
    known: Option<PathBuf>,
}

impl KnownArguments {
    pub(crate) fn read(&self) -> Result<KnownFile, String> {
        KnownFile::read(self.known.as_deref())
    }
}

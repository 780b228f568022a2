//! The commands and options of the command line, and their help.

pub(crate) mod values;
mod system_changes;
mod sweep;
mod shrink;
mod harm;
pub(crate) mod new;
#[cfg(feature = "cli")]
pub(crate) mod check;
#[cfg(feature = "process")]
pub(crate) mod process;
#[cfg(feature = "process")]
pub(crate) mod pack;
#[cfg(all(unix, feature = "process"))]
pub(crate) mod inspection;

use crate::base::time::Span;
use crate::output::artifact::DEFAULT_OUT;
use clap::builder::styling::{AnsiColor, Styles};
use clap::{Args, Parser, Subcommand, ValueEnum};
pub(crate) use harm::HarmArguments;
use seaworthy_core::types::NodeId;
pub(crate) use shrink::{KeepArguments, ShrinkArguments, ShrinkLimits};
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::Range;
use std::path::PathBuf;
pub(crate) use sweep::{MergeArguments, SweepArguments};
use system_changes::InjectArguments;
pub(crate) use system_changes::WithoutArguments;
use values::{node, positive, seed, seeds};

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Green.on_default().bold())
    .usage(AnsiColor::Green.on_default().bold())
    .literal(AnsiColor::Cyan.on_default().bold())
    .placeholder(AnsiColor::Cyan.on_default());

const AFTER_HELP: &str = "\
A scenario describes a cluster, its clients and its faults. Generators make
random scenarios from seeds. The same seed always gives the same run.

Examples:
  seaworthy sweep                           run the bundled and random scenarios
  seaworthy run elections/first-election    run one bundled scenario
  seaworthy new my.json                     start a scenario of your own
  seaworthy --system 'node raft.js' sweep   test your own Raft
  seaworthy --system redis.toml sweep       test any Linux program

Exit codes:
    0  all results as expected
    1  a property was violated, or an expectation was missed
    2  wrong usage or input
    3  undecided: a run exceeded a limit
    4  nothing was run
    5  two runs of the same seed differed
   70  internal error
  130  interrupted
  143  ended by SIGTERM";

const RUN_EXAMPLES: &str = "\
A failing run is saved below --out, with all that `seaworthy replay` needs.

Formats:
  human   text for people
  json    one JSON object per run, after one per line of the trace
  jsonl   the same as json
  junit   one XML document, with a test suite per scenario
  github  workflow commands of GitHub Actions: one error per failure, one notice
Each JSON object has a schema_version and a type: \"trace\", \"run\", or \"failure\"
for a run that panicked or was not deterministic. Fields named ..._seconds are
numbers; other times are texts such as \"3.39s\".

Examples:
  seaworthy run elections/first-election
  seaworthy run my.json --seed 7 --trace --until 3s --node 1
  seaworthy run my.json --html run.html
  seaworthy run swarm --seed 1234 --format json";

const BUGS_EXAMPLES: &str = "\
This tests the checkers. Each bug of the system is injected, and seed after seed
is run until a checker finds it. A run counts only if it passes without the bug.
The search is repeated with other seeds.
Each seed stands for about 100 random scenarios, from the generators of a sweep.
Most bugs are searched for in random scenarios. A bug that is too rare there has
a scenario of its own, and is marked with * in the table.

Columns of the table:
  found by  the property that was violated first
  first     the seed that found the bug in the first search
  median    number of runs until the bug was found, median of the searches
  worst     the same, for the worst search
  step      the step of the first search's run at which the bug was found
  cpu       CPU time until the bug was found, median of the searches
  first in  the generator to which the seed in `first` belongs
Exits with 1 if a bug is not found, or is found by the wrong checker.

With --study each search is made three times: with all checkers, without those
that see disks, and with only those that see what clients see. It prints a table
in Markdown, and exits with 1 if a run without an injected bug fails.

With --harm, the first run that finds each bug is given to `harm`, if it breaks
a rule. Each search gets 10s, or --for: CPU time, or real time with --system.

Formats:
  human   a table, and details of the bugs that are named
  json    one JSON object, of type \"bugs\", \"study\" or \"harms\"
For a system of your own, the run that finds each bug is saved and comes first,
in JSON as an object of type \"run\". A repeated command differs only in the CPU
times.

Examples:
  seaworthy bugs
  seaworthy bugs votes_twice commits_earlier_term
  seaworthy bugs --seeds 5000..6000 --searches 5 --format json
  seaworthy bugs --study --seeds 0..5 --searches 20";

const REPLAY_EXAMPLES: &str = "\
Exits with 1 if the run still fails, and with 0 if it does not. After a change,
a saved failure may pass by chance, so it must also be absent from similar runs.
The failure may be a file from `pack`, whose programs run with your rights.

Examples:
  seaworthy replay
  seaworthy replay seaworthy.out/9c1f0a3e00c0ffee
  seaworthy replay 9c1f --html run.html
  seaworthy replay my.json --seed 7 --trace
  seaworthy replay 'https://example.org/playground/#run=7.eNqr...'
  seaworthy replay fuzz/artifacts/message_orders/crash-0c0ffee";

/// Finds bugs in replicated systems: simulates faults, and checks every step.
#[derive(Debug, Parser)]
#[command(
    name = "seaworthy",
    version,
    styles = STYLES,
    after_help = AFTER_HELP,
    max_term_width = 80
)]
pub(crate) struct Arguments {
    #[cfg(feature = "process")]
    #[command(flatten)]
    pub(crate) system: process::SystemArguments,
    #[command(flatten)]
    pub(crate) without: WithoutArguments,
    /// Print only verdicts, failures and warnings
    #[arg(short, long, global = true, display_order = 100)]
    pub(crate) quiet: bool,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run each scenario once
    Run(RunArguments),
    /// Run scenarios with many seeds, and random scenarios
    Sweep(SweepArguments),
    /// Join the results of the shards of a sweep
    Merge(MergeArguments),
    /// Inject known bugs, and measure how soon the checkers find them
    Bugs(BugsArguments),
    /// Run a failure again, and report whether it still fails
    Replay(ReplayArguments),
    /// Reduce a failure to a small scenario
    Shrink(ShrinkArguments),
    /// Follow a broken rule to its harm: a wrong answer, lost data or a standstill
    Harm(HarmArguments),
    /// Keep a failure as a regression test: a scenario that fails until the bug is fixed
    Keep(KeepArguments),
    /// Pack a failure of a system file with its programs, to replay it elsewhere
    #[cfg(feature = "process")]
    Pack(pack::PackArguments),
    /// Check whether recorded histories of any system are linearizable
    #[cfg(feature = "cli")]
    Check(check::CheckArguments),
    /// Check or debug a system in another language, for --system
    #[cfg(feature = "process")]
    Process(process::ProcessArguments),
    /// Test ordinary Go: your package, a Raft lab or a Maelstrom solution
    #[cfg(all(unix, feature = "cli"))]
    #[command(disable_help_flag = true)]
    Go {
        /// See `go --help`
        #[arg(value_name = "ARGUMENT", trailing_var_arg = true, allow_hyphen_values = true)]
        _arguments: Vec<std::ffi::OsString>,
    },
    /// List scenarios, injected bugs and properties
    List(ListArguments),
    /// Explain an error code, a property, an excuse or an injected bug
    Explain {
        /// A code such as E0106, a name that `list` shows, or "excuses" [default: list the codes]
        name: Option<String>,
    },
    /// Print the JSON Schema of scenario files, for editors
    Schema {
        /// Print that of system files instead
        #[arg(long)]
        system: bool,
    },
    /// Create a scenario file, or a project to test your own protocol
    New(new::NewArguments),
    /// Print a completion script for your shell
    Completions(CompletionsArguments),
}

#[derive(Debug, Args)]
#[command(after_help = RUN_EXAMPLES)]
pub(crate) struct RunArguments {
    /// Scenario files, folders of them, "-" for standard input, or names and topics that `list` shows
    #[arg(value_name = "SCENARIO", required = true)]
    pub(crate) scenarios: Vec<String>,
    /// Random seed of the run [default: the first that the scenario lists, or 0]
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true, env = "SEAWORTHY_SEED", hide_env_values = true)]
    pub(crate) seed: Option<u64>,
    #[command(flatten)]
    pub(crate) inject: InjectArguments,
    #[command(flatten)]
    pub(crate) trace: TraceArguments,
    #[command(flatten)]
    pub(crate) outcome: OutcomeArguments,
}

/// What is shown of a run. These options do not change the run.
#[derive(Debug, Args)]
pub(crate) struct TraceArguments {
    /// Write an interactive timeline of the run to this HTML file
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Print the trace: every event of the run
    #[arg(long)]
    pub(crate) trace: bool,
    /// Print the trace only up to this virtual time, such as 2.5s
    #[arg(long, value_name = "T", requires = "trace")]
    pub(crate) until: Option<Span>,
    /// Print the trace of this node only, such as 1 or n1
    #[arg(long, value_name = "N", requires = "trace", value_parser = node)]
    pub(crate) node: Option<NodeId>,
    /// Also print each system call of the programs of a system file
    #[arg(long, requires = "trace")]
    #[cfg(feature = "process")]
    pub(crate) calls: bool,
    /// Do not shorten messages, writes and states in the trace and the HTML file
    #[arg(long)]
    pub(crate) whole_values: bool,
}

/// What is done with the results of runs. These options do not change a run.
#[derive(Debug, Args)]
pub(crate) struct OutcomeArguments {
    /// Run each seed twice, and compare the two runs
    #[arg(long)]
    pub(crate) verify_determinism: bool,
    /// Folder for failing runs
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT, env = "SEAWORTHY_OUT", hide_env_values = true)]
    pub(crate) out: PathBuf,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(crate) format: Format,
}

#[derive(Debug, Args)]
#[command(after_help = BUGS_EXAMPLES)]
pub(crate) struct BugsArguments {
    /// Names of injected bugs [default: all]
    #[arg(value_name = "NAME")]
    pub(crate) names: Vec<String>,
    /// Seeds for the first search, as A..B or N; each further search uses the next seeds [default: 1000, or no end with --for]
    #[arg(long, value_name = "SEEDS", value_parser = seeds)]
    pub(crate) seeds: Option<Range<u64>>,
    /// End each search after this real time, such as 15s
    #[arg(long = "for", value_name = "T", conflicts_with = "study")]
    pub(crate) time_limit: Option<Span>,
    /// Search only with these generators, such as staged,storms
    #[arg(long = "in", value_name = "NAMES", value_delimiter = ',', conflicts_with = "study")]
    pub(crate) kinds: Vec<String>,
    /// Number of searches for each bug
    #[arg(long, alias = "hunts", value_name = "N", default_value = "3", value_parser = positive::<NonZeroUsize>)]
    pub(crate) searches: NonZeroUsize,
    /// Search only in random scenarios, even for bugs that have a scenario of their own
    #[arg(long, alias = "by-chance")]
    pub(crate) swarm_only: bool,
    /// Compare three sets of checkers, and run the same seeds without a bug
    #[arg(long)]
    pub(crate) study: bool,
    /// Shrink the first run that finds each bug, and show how small it becomes
    #[arg(long, conflicts_with = "study")]
    pub(crate) shrink: bool,
    /// Follow each broken rule to its harm, and compare with a sweep by harms alone
    #[arg(long, conflicts_with_all = ["study", "shrink", "searches"])]
    pub(crate) harm: bool,
    /// Time limit for shrinking each run
    #[arg(long, value_name = "T", default_value = "60s", requires = "shrink")]
    pub(crate) budget: Span,
    /// Number of threads; only the times depend on it [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(crate) format: HumanOrJson,
}

#[derive(Debug, Args)]
#[command(after_help = REPLAY_EXAMPLES)]
pub(crate) struct ReplayArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// Stop for a debugger, right before the system's code handles this step
    #[arg(long = "break", value_name = "STEP", value_parser = positive::<NonZeroU64>)]
    pub(crate) break_at: Option<NonZeroU64>,
    /// Try so many similar runs if a saved failure passes
    #[arg(long, value_name = "N", default_value = "50")]
    pub(crate) similar: u64,
    /// Number of threads for these runs [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    pub(crate) jobs: Option<NonZeroUsize>,
    #[command(flatten)]
    pub(crate) trace: TraceArguments,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(crate) format: HumanOrJson,
    #[cfg(all(unix, feature = "process"))]
    #[command(flatten)]
    pub(crate) inspection: inspection::InspectionArguments,
}

impl ReplayArguments {
    /// Whether the user looks into this very run, so that no other one is made.
    pub(crate) fn stops(&self) -> bool {
        #[cfg(all(unix, feature = "process"))]
        if self.inspection.has_tool() {
            return true;
        }
        self.break_at.is_some()
    }
}

/// The run that failed.
#[derive(Debug, Args)]
pub(crate) struct FailureArguments {
    /// Folder of a saved failure, the beginning of its fingerprint, a fuzzer's artifact, or a scenario together with --seed [default: the last failure]
    #[arg(value_name = "FAILURE|SCENARIO")]
    pub(crate) target: Option<String>,
    /// Random seed of the run; a saved failure has its own
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true, requires = "target")]
    pub(crate) seed: Option<u64>,
    /// An input of a fuzz target, also one that the fuzzer has not named
    #[arg(long, value_name = "FILE", conflicts_with_all = ["target", "seed"])]
    pub(crate) fuzz_input: Option<PathBuf>,
    /// Folder of the saved failures
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT, env = "SEAWORTHY_OUT", hide_env_values = true)]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = "With --quiet, only the names are printed.")]
pub(crate) struct ListArguments {
    /// "scenarios", "bugs", "properties", a topic such as "disks", or a folder [default: the first three]
    #[arg(value_name = "LIST")]
    pub(crate) lists: Vec<String>,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(crate) format: HumanOrJson,
}

#[derive(Debug, Args)]
pub(crate) struct CompletionsArguments {
    /// Name of the shell
    #[arg(value_name = "SHELL")]
    pub(crate) shell: clap_complete::Shell,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Human,
    Json,
    Jsonl,
    Junit,
    Github,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum HumanOrJson {
    Human,
    Json,
}

impl From<HumanOrJson> for Format {
    fn from(format: HumanOrJson) -> Self {
        match format {
            HumanOrJson::Human => Self::Human,
            HumanOrJson::Json => Self::Json,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn clap_accepts_the_definitions() {
        Arguments::command().debug_assert();
    }
}

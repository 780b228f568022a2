//! The commands and options of the command line, and their help.

pub(crate) mod definition;
pub(crate) mod examples;
mod headings;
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
use headings::{AMOUNT, CHECKS, DEBUGGING, OUTPUT, SELECTION};
use seaworthy_core::types::NodeId;
pub(crate) use shrink::{KeepArguments, ShrinkArguments, ShrinkLimits};
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::Range;
use std::path::PathBuf;
pub(crate) use sweep::{MergeArguments, SweepArguments};
use system_changes::InjectArguments;
pub(crate) use system_changes::WithoutArguments;
use values::{node, positive, seed, seeds};

/// The system file that needs no `--system`.
pub(crate) const DEFAULT_FILE: &str = "seaworthy.toml";

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Green.on_default().bold())
    .usage(AnsiColor::Green.on_default().bold())
    .literal(AnsiColor::Cyan.on_default().bold())
    .placeholder(AnsiColor::Cyan.on_default());

const DETAILS: &str = "\
It runs a cluster in virtual time, injects network, disk and clock faults, and
shrinks each failure to a scenario that you can replay. A scenario describes a
cluster, its clients and its faults. Generators make random scenarios from
seeds. The same seed always gives the same run.

Exit codes:
    0  all results as expected
    1  a property was violated, or an expectation was missed
    2  wrong usage or input
    3  undecided: a run exceeded a limit
    4  nothing was run, or the runs checked nothing
    5  two runs of the same seed differed
   70  internal error
  130  interrupted
  143  ended by SIGTERM";

const RUN_DETAILS: &str = "\
A failing run is saved below --out, with all that `replay` needs.

Formats:
  human   text for people
  json    one JSON object per run, after one per line of the trace
  jsonl   the same as json
  junit   one XML document, with a test suite per scenario
  github  workflow commands of GitHub Actions: one error per failure, one notice
Each JSON object has a schema_version and a type: \"trace\", \"run\", or \"failure\"
for a run that panicked or was not deterministic. Fields named ..._seconds are
numbers; other times are texts such as \"3.39s\".";

const BUGS_DETAILS: &str = "\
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
times.";

const REPLAY_DETAILS: &str = "\
Exits with 1 if the run still fails, and with 0 if it does not. After a change,
a saved failure may pass by chance, so it must also be absent from similar runs.
The failure may be a file from `pack`, whose programs run with your rights.";

const LIST_DETAILS: &str = "\
A list has what applies to the system under test. In the format for people, the
generators and faults of other systems follow. With --quiet, only the names are
printed.";

/// Seaworthy is a deterministic simulation tester for distributed systems.
#[derive(Debug, Parser)]
#[command(
    name = "seaworthy",
    version,
    styles = STYLES,
    after_help = DETAILS,
    max_term_width = 80,
    disable_help_flag = true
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
    /// Create a project, a system file from a compose file, or a scenario
    New(new::NewArguments),
    /// Search for failures: run scenarios with many seeds, and random scenarios
    Sweep(SweepArguments),
    /// Run a failure again, and report whether it still fails
    Replay(ReplayArguments),
    /// Reduce a failure to a small scenario
    Shrink(ShrinkArguments),
    /// Keep a failure as a regression test, which fails until the bug is fixed
    Keep(KeepArguments),
    /// Run each scenario once
    Run(RunArguments),
    /// Check that a system file or a program works
    #[cfg(feature = "process")]
    Process(process::ProcessArguments),
    /// List scenarios, generators, faults, properties, rules or injected bugs
    List(ListArguments),
    /// Explain an error code, a fault, a property, a rule or another name
    Explain {
        /// A code such as E0106, a name such as crash or register.lost, or "excuses" [default: list the codes]
        name: Option<String>,
    },
    /// Follow a broken rule to its harm: a wrong answer, lost data or a standstill
    Harm(HarmArguments),
    /// Pack a failure of a system file with its programs, to replay it elsewhere
    #[cfg(feature = "process")]
    Pack(pack::PackArguments),
    /// Join the results of the shards of a sweep
    Merge(MergeArguments),
    /// Check recorded histories for linearizability, or by the rules of a workload such as a queue, a log or transactions
    #[cfg(feature = "cli")]
    Check(check::CheckArguments),
    /// Test ordinary Go: your package, a Raft lab or a Maelstrom solution
    #[cfg(all(unix, feature = "cli"))]
    Go {
        /// See `go --help`
        #[arg(value_name = "ARGUMENT", trailing_var_arg = true, allow_hyphen_values = true)]
        _arguments: Vec<std::ffi::OsString>,
    },
    /// Inject known bugs, and measure how soon the checkers find them
    Bugs(BugsArguments),
    /// Print the JSON Schema of scenarios or of system files, for editors
    Schema {
        /// Print the schema of system files
        #[arg(long)]
        system: bool,
    },
    /// Print a completion script for your shell
    Completions(CompletionsArguments),
}

#[derive(Debug, Args)]
#[command(after_help = RUN_DETAILS)]
pub(crate) struct RunArguments {
    /// Scenario files, folders of them, "-" for standard input, or names and topics that `list` shows
    #[arg(value_name = "SCENARIO", required = true)]
    pub(crate) scenarios: Vec<String>,
    /// Random seed of the run [default: the first that the scenario lists, or 0]
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true, env = "SEAWORTHY_SEED", hide_env_values = true)]
    #[arg(help_heading = SELECTION)]
    pub(crate) seed: Option<u64>,
    #[command(flatten)]
    pub(crate) inject: InjectArguments,
    #[command(flatten)]
    pub(crate) outcome: OutcomeArguments,
    #[command(flatten)]
    pub(crate) trace: TraceArguments,
}

/// What is shown of a run. These options do not change the run.
#[derive(Debug, Args)]
pub(crate) struct TraceArguments {
    /// Write an interactive timeline of the run to this HTML file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Print the trace: every event of the run
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) trace: bool,
    /// Print the trace only up to this virtual time, such as 2.5s
    #[arg(long, value_name = "T", requires = "trace", help_heading = OUTPUT)]
    pub(crate) until: Option<Span>,
    /// Print the trace of this node only, such as 1 or n1
    #[arg(long, value_name = "N", requires = "trace", value_parser = node, help_heading = OUTPUT)]
    pub(crate) node: Option<NodeId>,
    /// Also print each system call of the programs of a system file
    #[arg(long, requires = "trace", help_heading = OUTPUT)]
    #[cfg(feature = "process")]
    pub(crate) calls: bool,
    /// Do not shorten messages, writes and states in the trace and the HTML file
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) whole_values: bool,
}

/// What is done with the results of runs. These options do not change a run.
#[derive(Debug, Args)]
pub(crate) struct OutcomeArguments {
    /// Run each seed twice, and compare the two runs
    #[arg(long, help_heading = CHECKS)]
    pub(crate) verify_determinism: bool,
    /// Exit with 1 if there is a suspect: something that is probably a bug
    #[arg(long, help_heading = CHECKS)]
    pub(crate) fail_on_suspects: bool,
    /// Folder for failing runs
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT, env = "SEAWORTHY_OUT", hide_env_values = true)]
    #[arg(help_heading = OUTPUT)]
    pub(crate) out: PathBuf,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: Format,
}

#[derive(Debug, Args)]
#[command(after_help = BUGS_DETAILS)]
pub(crate) struct BugsArguments {
    /// Names of injected bugs [default: all]
    #[arg(value_name = "NAME")]
    pub(crate) names: Vec<String>,
    /// Seeds for the first search, as A..B or N; each further search uses the next seeds [default: 1000, or no end with --for]
    #[arg(long, value_name = "SEEDS", value_parser = seeds, help_heading = AMOUNT)]
    pub(crate) seeds: Option<Range<u64>>,
    /// End each search after this real time, such as 15s
    #[arg(long = "for", value_name = "T", conflicts_with = "study", help_heading = AMOUNT)]
    pub(crate) time_limit: Option<Span>,
    /// Number of searches for each bug
    #[arg(long, alias = "hunts", value_name = "N", default_value = "3", value_parser = positive::<NonZeroUsize>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) searches: NonZeroUsize,
    /// Time limit for shrinking each run
    #[arg(long, value_name = "T", default_value = "60s", requires = "shrink", help_heading = AMOUNT)]
    pub(crate) budget: Span,
    /// Number of threads; only the times depend on it [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Search only with these generators, such as staged,storms
    #[arg(long = "in", value_name = "NAMES", value_delimiter = ',', conflicts_with = "study")]
    #[arg(help_heading = SELECTION)]
    pub(crate) kinds: Vec<String>,
    /// Search only in random scenarios, even for bugs that have a scenario of their own
    #[arg(long, alias = "by-chance", help_heading = SELECTION)]
    pub(crate) swarm_only: bool,
    /// Compare three sets of checkers, and run the same seeds without a bug
    #[arg(long, help_heading = SELECTION)]
    pub(crate) study: bool,
    /// Shrink the first run that finds each bug, and show how small it becomes
    #[arg(long, conflicts_with = "study", help_heading = SELECTION)]
    pub(crate) shrink: bool,
    /// Follow each broken rule to its harm, and compare with a sweep by harms alone
    #[arg(long, conflicts_with_all = ["study", "shrink", "searches"], help_heading = SELECTION)]
    pub(crate) harm: bool,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: HumanOrJson,
}

#[derive(Debug, Args)]
#[command(after_help = REPLAY_DETAILS)]
pub(crate) struct ReplayArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// Number of similar runs to try if a saved failure passes
    #[arg(long, value_name = "N", default_value = "50", help_heading = AMOUNT)]
    pub(crate) similar: u64,
    /// Number of threads for the similar runs [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
    #[command(flatten)]
    pub(crate) trace: TraceArguments,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: HumanOrJson,
    /// Stop for a debugger, right before the system's code handles this step
    #[arg(long = "break", value_name = "STEP", value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = DEBUGGING)]
    pub(crate) break_at: Option<NonZeroU64>,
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
    #[arg(help_heading = SELECTION)]
    pub(crate) seed: Option<u64>,
    /// An input of a fuzz target, also one that the fuzzer has not named
    #[arg(long, value_name = "FILE", conflicts_with_all = ["target", "seed"], help_heading = SELECTION)]
    pub(crate) fuzz_input: Option<PathBuf>,
    /// Folder of the saved failures
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT, env = "SEAWORTHY_OUT", hide_env_values = true)]
    #[arg(help_heading = SELECTION)]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = LIST_DETAILS)]
pub(crate) struct ListArguments {
    /// scenarios, bugs, properties, rules, generators, faults, workloads, excuses, a topic such as disks, or a folder [default: the first three]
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

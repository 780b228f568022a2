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
#[cfg_attr(not(feature = "process"), path = "../without_programs/system_arguments.rs")]
pub(crate) mod process;
#[cfg(feature = "process")]
pub(crate) mod pack;
#[cfg_attr(not(all(unix, feature = "process")), path = "../without_programs/inspection_arguments.rs")]
pub(crate) mod inspection;

use clap::builder::styling::{AnsiColor, Styles};
use clap::{Args, Parser, Subcommand, ValueEnum};
pub(crate) use harm::HarmArguments;
use headings::{AMOUNT, CHECKS, DEBUGGING, OUTPUT, SELECTION};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Span;
use seaworthy_search::output::artifact::DEFAULT_OUT;
pub(crate) use shrink::{KeepArguments, ShrinkArguments, ShrinkLimits};
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::Range;
use std::path::PathBuf;
pub(crate) use sweep::{CoverageKind, MergeArguments, SweepArguments};
use system_changes::InjectArguments;
pub(crate) use system_changes::WithoutArguments;
use values::{node, positive, seed, seeds};

/// The system file that is used when `--system` is not given.
pub(crate) const DEFAULT_FILE: &str = "seaworthy.toml";

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Green.on_default().bold())
    .usage(AnsiColor::Green.on_default().bold())
    .literal(AnsiColor::Cyan.on_default().bold())
    .placeholder(AnsiColor::Cyan.on_default());

const DETAILS: &str = "\
Seaworthy runs a cluster in virtual time, injects network, disk and clock
faults, and shrinks each failure to a scenario that you can replay. A scenario
describes a cluster, its clients and its faults. Generators turn seeds into
random scenarios, and the same seed always produces the same run.

The manual is built in. Run `explain guides` to list its pages.

Exit codes:
    0  all results were as expected
    1  a property was violated, or an expectation was missed
    2  invalid usage or input
    3  undecided, for example because a run exceeded a limit
    4  nothing was run, or the runs checked nothing
    5  two runs with the same seed differed
   70  internal error
  130  interrupted
  143  stopped by SIGTERM";

const RUN_DETAILS: &str = "\
Failing runs are saved under --out, with everything that `replay` needs.

Formats:
  human   readable text
  json    one JSON object per run; --trace adds one per trace line before it
  jsonl   the same as json
  junit   one XML document, with a test suite per scenario
  github  GitHub Actions annotations: an error per failure, and one notice
Every JSON object includes a schema_version and a type, which is \"trace\", \"run\",
or \"failure\" for a run that panicked or was not deterministic. Fields named
..._seconds are numbers, and other times are strings such as \"3.39s\".";

const BUGS_DETAILS: &str = "\
Use this command to test the checkers. Seaworthy injects each of the system's
bugs, and runs one seed after another until a checker finds it. A run counts
only if it passes without the bug. The search is then repeated with new seeds.

Each seed produces about 100 random scenarios, using the same generators as a
sweep. Bugs that random scenarios trigger too rarely have a dedicated scenario
instead, and are marked with * in the table.

Columns:
  found by  the first property that was violated
  first     the seed that found the bug in the first search
  median    the median number of runs that a search needed to find the bug
  worst     the highest number of runs that a search needed
  step      the step at which the first search's run exposed the bug
  cpu       the median CPU time that a search needed
  first in  the generator that the seed in `first` belongs to
The exit code is 1 if a bug is not found, or is found by the wrong checker.

With --study, each search runs three times: with all checkers, without the ones
that inspect disks, and with only the ones that see what clients see. The result
is a Markdown table, and the exit code is 1 if a run fails without a bug.

With --harm, Seaworthy takes the first run that finds each bug, and passes it to
`harm` if it breaks a rule. Each search stops after --for, or 10s by default.
This limit counts CPU time, or real time if you use --system. Bugs that are not
found in time are listed, and do not change the exit code.

Formats:
  human   a table, followed by details of any bugs that you name
  json    one JSON object, of type \"bugs\", \"study\" or \"harms\"
For your own system, the run that finds each bug is saved and printed first. In
JSON, it is an object of type \"run\". If you repeat the command, only the CPU
times change.";

const REPLAY_DETAILS: &str = "\
The exit code is 1 if the run still fails, 0 if it is fixed, and 3 if Seaworthy
cannot tell. After you change your code, a saved failure can pass by luck, so
Seaworthy also checks that similar runs no longer show the failure.

You can also replay a file from `pack`. Note that the programs in a pack run
with your permissions.";

const LIST_DETAILS: &str = "\
Each list shows what applies to the system under test. The human format also
shows the generators and faults for other kinds of system. Use --quiet to print
only the names.";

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
    /// Create a starter project or a scenario, or convert a compose file
    New(new::NewArguments),
    /// Search for failures by running handwritten and random scenarios with many seeds
    Sweep(SweepArguments),
    /// Replay a failure, and report whether it still fails
    Replay(ReplayArguments),
    /// Reduce a failure to a small scenario
    Shrink(ShrinkArguments),
    /// Save a failure as a regression test that fails until the bug is fixed
    Keep(KeepArguments),
    /// Run each scenario once
    Run(RunArguments),
    /// Check that a system file or a program works with Seaworthy
    #[cfg(feature = "process")]
    Process(process::ProcessArguments),
    /// List scenarios, generators, faults, properties, rules or injected bugs
    List(ListArguments),
    /// Print a guide, or explain an error code, fault, property or rule
    Explain {
        /// What to explain: an error code such as E0106, a name such as crash or register.lost, or a guide such as suites. Pass
        /// "guides" or "excuses" to list those [default: list the codes]
        name: Option<String>,
    },
    /// Search for the harm that a broken rule can cause, such as a wrong answer, lost data or a stalled cluster
    Harm(HarmArguments),
    /// Bundle a failure with the programs that it ran, so that it replays on another machine; requires a system file
    #[cfg(feature = "process")]
    Pack(pack::PackArguments),
    /// Combine the results of a sharded sweep
    Merge(MergeArguments),
    /// Check recorded histories for linearizability, or against the rules of a workload such as a queue, a log or transactions
    #[cfg(feature = "cli")]
    Check(check::CheckArguments),
    /// Test ordinary Go code: your own package, a Raft lab or a Maelstrom solution
    #[cfg(all(unix, feature = "cli"))]
    Go {
        /// See `go --help`
        #[arg(value_name = "ARGUMENT", trailing_var_arg = true, allow_hyphen_values = true)]
        _arguments: Vec<std::ffi::OsString>,
    },
    /// Inject known bugs, and measure how quickly the checkers find them
    Bugs(BugsArguments),
    /// Print the JSON Schema for scenarios or system files, for use in an editor
    Schema {
        /// Print the schema for system files instead of scenarios
        #[arg(long)]
        system: bool,
    },
    /// Print a completion script for your shell
    Completions(CompletionsArguments),
}

#[derive(Debug, Args)]
#[command(after_help = RUN_DETAILS)]
#[command(mut_arg("known", |argument| argument.help("Accept the suspects listed in this file; each line gives an id and a reason")))]
pub(crate) struct RunArguments {
    /// Scenarios to run: files, folders, names or topics from `list`, or "-" for standard input
    #[arg(value_name = "SCENARIO", required = true)]
    pub(crate) scenarios: Vec<String>,
    /// Seed for the run [default: the scenario's first seed, or 0]
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true, env = "SEAWORTHY_SEED", hide_env_values = true)]
    #[arg(help_heading = SELECTION)]
    pub(crate) seed: Option<u64>,
    #[command(flatten)]
    pub(crate) inject: InjectArguments,
    #[command(flatten)]
    pub(crate) known: sweep::KnownArguments,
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
    /// Print every event of the run
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) trace: bool,
    /// Stop printing the trace at this virtual time, such as 2.5s
    #[arg(long, value_name = "T", requires = "trace", help_heading = OUTPUT)]
    pub(crate) until: Option<Span>,
    /// Show only this node in the trace, such as 1 or n1
    #[arg(long, value_name = "N", requires = "trace", value_parser = node, help_heading = OUTPUT)]
    pub(crate) node: Option<NodeId>,
    /// Include every system call in the trace; requires a system file
    #[arg(long, requires = "trace", help_heading = OUTPUT)]
    #[cfg(feature = "process")]
    pub(crate) calls: bool,
    /// Show messages, writes and states in full in the trace and the HTML file
    #[arg(long, help_heading = OUTPUT)]
    pub(crate) whole_values: bool,
}

/// What is done with the results of runs. These options do not change a run.
#[derive(Debug, Args)]
pub(crate) struct OutcomeArguments {
    /// Run each seed twice, and check that both runs are identical
    #[arg(long, help_heading = CHECKS)]
    pub(crate) verify_determinism: bool,
    /// Exit with code 1 instead of 3 if Seaworthy finds a new suspect (a probable bug)
    #[arg(long, help_heading = CHECKS)]
    pub(crate) fail_on_suspects: bool,
    /// Folder in which to save failing runs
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
    /// Bugs to inject, by name [default: all]
    #[arg(value_name = "NAME")]
    pub(crate) names: Vec<String>,
    /// Seeds for the first search, as A..B or N; later searches use the seeds that follow [default: 1000, or unlimited with --for]
    #[arg(long, value_name = "SEEDS", value_parser = seeds, help_heading = AMOUNT)]
    pub(crate) seeds: Option<Range<u64>>,
    /// Stop each search after this much real time, such as 15s
    #[arg(long = "for", value_name = "T", conflicts_with = "study", help_heading = AMOUNT)]
    pub(crate) time_limit: Option<Span>,
    /// Number of searches for each bug
    #[arg(long, value_name = "N", default_value = "3", value_parser = positive::<NonZeroUsize>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) searches: NonZeroUsize,
    /// Time limit for shrinking each run; requires --shrink
    #[arg(long, value_name = "T", default_value = "60s", requires = "shrink", help_heading = AMOUNT)]
    pub(crate) budget: Span,
    /// Number of threads; affects only the timings [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Search only with these generators, such as staged,storms
    #[arg(long = "in", value_name = "NAMES", value_delimiter = ',', conflicts_with = "study")]
    #[arg(help_heading = SELECTION)]
    pub(crate) kinds: Vec<String>,
    /// Use only random scenarios, even for bugs that have a dedicated scenario
    #[arg(long, help_heading = SELECTION)]
    pub(crate) swarm_only: bool,
    /// Compare three sets of checkers, and also run the same seeds without a bug
    #[arg(long, help_heading = SELECTION)]
    pub(crate) study: bool,
    /// Shrink the first run that finds each bug, and show the size of the result
    #[arg(long, conflicts_with = "study", help_heading = SELECTION)]
    pub(crate) shrink: bool,
    /// Search for the harm that each broken rule causes, and compare with a --harms-only sweep
    #[arg(long, conflicts_with_all = ["study", "shrink", "searches"], help_heading = SELECTION)]
    pub(crate) harm: bool,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: HumanOrJson,
}

#[derive(Debug, Args)]
#[command(after_help = REPLAY_DETAILS)]
#[command(mut_arg("known", |argument| argument.help("Accept the suspects listed in this file, and the listed failures of similar runs")))]
pub(crate) struct ReplayArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// Number of similar runs to try when a saved failure no longer fails
    #[arg(long, value_name = "N", default_value = "50", help_heading = AMOUNT)]
    pub(crate) similar: u64,
    /// Number of threads for the similar runs [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
    #[command(flatten)]
    pub(crate) known: sweep::KnownArguments,
    #[command(flatten)]
    pub(crate) trace: TraceArguments,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: HumanOrJson,
    /// Pause for a debugger just before your system handles this step
    #[arg(long = "break", value_name = "STEP", value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = DEBUGGING)]
    pub(crate) break_at: Option<NonZeroU64>,
    #[command(flatten)]
    pub(crate) inspection: inspection::InspectionArguments,
}

impl ReplayArguments {
    /// Whether the user wants to stop and inspect this run, in which case no other runs are made.
    pub(crate) fn stops(&self) -> bool {
        self.inspection.has_tool() || self.break_at.is_some()
    }
}

/// The run that failed.
#[derive(Debug, Args)]
pub(crate) struct FailureArguments {
    /// A saved failure's folder or fingerprint prefix, a fuzzer artifact, or a scenario to run with --seed [default: the last
    /// failure]
    #[arg(value_name = "FAILURE|SCENARIO")]
    pub(crate) target: Option<String>,
    /// Seed to run the scenario with; a saved failure already includes one
    #[arg(long, value_name = "N", value_parser = seed, allow_negative_numbers = true, requires = "target")]
    #[arg(help_heading = SELECTION)]
    pub(crate) seed: Option<u64>,
    /// Read this file as a fuzzer artifact, even if it is not named like one
    #[arg(long, value_name = "FILE", conflicts_with_all = ["target", "seed"], help_heading = SELECTION)]
    pub(crate) fuzz_input: Option<PathBuf>,
    /// Folder that contains the saved failures
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT, env = "SEAWORTHY_OUT", hide_env_values = true)]
    #[arg(help_heading = SELECTION)]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = LIST_DETAILS)]
pub(crate) struct ListArguments {
    /// What to list: scenarios, bugs, properties, rules, generators, faults, workloads, excuses, a topic such as disks, or a folder
    /// [default: the first three]
    #[arg(value_name = "LIST")]
    pub(crate) lists: Vec<String>,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(crate) format: HumanOrJson,
}

#[derive(Debug, Args)]
pub(crate) struct CompletionsArguments {
    /// Shell to generate completions for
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

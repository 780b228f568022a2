//! The options of `shrink` and `keep`, and their help.

use super::values::positive;
use super::{FailureArguments, HumanOrJson};
use crate::base::time::Span;
use crate::search::shrink::CANDIDATES;
use clap::Args;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

const SHRINK_EXAMPLES: &str = "\
Removes everything that is not needed to break the same rule: nodes,
faults, operations, delays. The result is a scenario that expects the violation,
to look at and to show: it passes as long as the bug exists. `seaworthy keep`
writes a regression test. The result does not depend on --jobs. If --budget or
Ctrl-C ends the command early, the smallest scenario so far is written.
The report of its run goes to standard error.

For a missed expectation, the result has the same cluster and still misses it.
A link of the playground can stand for a saved failure.

Examples:
  seaworthy shrink
  seaworthy shrink seaworthy.out/9c1f0a3e00c0ffee
  seaworthy shrink 9c1f -o small.json --html small.html
  seaworthy shrink my.json --seed 7 --budget 10s";

const KEEP_EXAMPLES: &str = "\
Shrinks the failure, and writes a scenario in which the property must hold. It
fails until the bug is fixed, and then guards against its return: run it with
`seaworthy sweep scenarios/regressions`, or in cargo test with Sweep::file.
If it fails only with some seeds, it lists them, and every sweep runs them.

Examples:
  seaworthy keep
  seaworthy keep seaworthy.out/9c1f0a3e00c0ffee
  seaworthy keep 9c1f -o tests/two-leaders.json
  seaworthy keep my.json --seed 7";

#[derive(Debug, Args)]
#[command(after_help = SHRINK_EXAMPLES)]
pub(crate) struct ShrinkArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// Write the scenario to this file instead of standard output
    #[arg(short, long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Write an interactive timeline of the small run to this HTML file
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Output format; json is one object with the scenario and its report
    #[arg(long, default_value = "human")]
    pub(crate) format: HumanOrJson,
    #[command(flatten)]
    pub(crate) limits: ShrinkLimits,
}

#[derive(Debug, Args)]
#[command(after_help = KEEP_EXAMPLES)]
pub(crate) struct KeepArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// File to create; it must not exist yet [default: scenarios/regressions/NAME.json]
    #[arg(short, long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) limits: ShrinkLimits,
}

/// When to stop looking for a smaller scenario.
#[derive(Debug, Args)]
pub(crate) struct ShrinkLimits {
    /// Time after which no further candidate is tried; the runs in progress and that of the result come on top
    #[arg(long, value_name = "T", default_value = "60s")]
    pub(crate) budget: Span,
    /// Maximum number of smaller scenarios to try; a multiple of the default also gives up later
    #[arg(long, value_name = "N", default_value_t = CANDIDATES, value_parser = positive::<NonZeroU64>)]
    pub(crate) candidates: NonZeroU64,
    /// Number of threads; the results do not depend on it [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    pub(crate) jobs: Option<NonZeroUsize>,
}

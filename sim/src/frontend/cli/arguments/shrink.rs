//! The options of `shrink` and `keep`, and their help.

use super::headings::{AMOUNT, OUTPUT};
use super::values::positive;
use super::{FailureArguments, HumanOrJson};
use crate::base::time::Span;
use crate::search::shrink::CANDIDATES;
use clap::Args;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

const SHRINK_DETAILS: &str = "\
Removes everything that is not needed to break the same rule: nodes,
faults, operations, delays. The result is a scenario that expects the violation,
to look at and to show: it passes as long as the bug exists. `keep`
writes a regression test. The result does not depend on --jobs. If --budget or
Ctrl-C ends the command early, the smallest scenario so far is written.
The report of its run goes to standard error.

For a missed expectation, the result has the same cluster and still misses it.
A link of the playground can stand for a saved failure.";

const KEEP_DETAILS: &str = "\
Shrinks the failure, and writes a scenario in which the property must hold. It
fails until the bug is fixed, and then guards against its return: run it with
`sweep scenarios/regressions`, or in cargo test with Sweep::file.
If it fails only with some seeds, it lists them, and every sweep runs them.";

#[derive(Debug, Args)]
#[command(after_help = SHRINK_DETAILS)]
pub(crate) struct ShrinkArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    #[command(flatten)]
    pub(crate) limits: ShrinkLimits,
    /// Write the scenario to this file instead of standard output
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
    /// Write an interactive timeline of the small run to this HTML file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Output format; json is one object with the scenario and its report
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: HumanOrJson,
}

#[derive(Debug, Args)]
#[command(after_help = KEEP_DETAILS)]
pub(crate) struct KeepArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    #[command(flatten)]
    pub(crate) limits: ShrinkLimits,
    /// File to create; it must not exist yet [default: scenarios/regressions/NAME.json]
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
}

/// When to stop looking for a smaller scenario.
#[derive(Debug, Args)]
pub(crate) struct ShrinkLimits {
    /// Time after which no further candidate is tried; the runs in progress and that of the result come on top
    #[arg(long, alias = "for", value_name = "T", default_value = "60s", help_heading = AMOUNT)]
    pub(crate) budget: Span,
    /// Maximum number of smaller scenarios to try. With twice the default, the search also goes on twice as long without a gain
    #[arg(long, value_name = "N", default_value_t = CANDIDATES, value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) candidates: NonZeroU64,
    /// Number of threads; the results do not depend on it [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
}

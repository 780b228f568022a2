//! The options of `shrink` and `keep`, and their help.

use super::headings::{AMOUNT, OUTPUT};
use super::values::positive;
use super::{FailureArguments, HumanOrJson};
use clap::Args;
use seaworthy_engine::base::time::Span;
use seaworthy_search::shrink::CANDIDATES;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

const SHRINK_DETAILS: &str = "\
Seaworthy removes every node, fault, operation and delay that the run does not
need in order to break the same rule. The result is a scenario for you to study
and share. That scenario expects the violation, so it passes for as long as the
bug exists. To create a regression test instead, use `keep`.

The report on the shrunk run goes to standard error. The result does not depend
on --jobs. If --budget or Ctrl-C stops the command early, it writes the smallest
scenario that it has found so far.

If the failure is a missed expectation, the shrunk scenario keeps the same
cluster and misses the same expectation.

You can also pass a playground link instead of a saved failure.";

const KEEP_DETAILS: &str = "\
Seaworthy shrinks the failure, and writes a scenario that requires the property
to hold. The scenario fails until you fix the bug, and then catches it if it
comes back. Run it with `sweep scenarios/regressions`, or with Sweep::file in
cargo test.

If only certain seeds trigger the failure, Seaworthy lists those seeds in the
scenario, so that every sweep runs them.";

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
    /// Write an interactive timeline of the shrunk run to this HTML file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Output format; json prints one object that contains the scenario and its report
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
    /// File to create, which must not exist yet [default: scenarios/regressions/NAME.json]
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
}

/// When to stop looking for a smaller scenario.
#[derive(Debug, Args)]
pub(crate) struct ShrinkLimits {
    /// Stop trying new candidates after this time; runs in progress and the final run still finish
    #[arg(long, value_name = "T", default_value = "60s", help_heading = AMOUNT)]
    pub(crate) budget: Span,
    /// Maximum number of smaller scenarios to try. The search gives up earlier if it stops making progress; pass a multiple of the
    /// default to make it try longer
    #[arg(long, value_name = "N", default_value_t = CANDIDATES, value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) candidates: NonZeroU64,
    /// Number of threads; does not affect the results [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
}

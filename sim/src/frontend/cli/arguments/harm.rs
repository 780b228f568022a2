//! The options of `harm`, and their help.

use super::headings::{AMOUNT, CHECKS, OUTPUT};
use super::values::positive;
use super::{FailureArguments, HumanOrJson};
use clap::Args;
use seaworthy_engine::base::time::Span;
use seaworthy_search::shrink::CANDIDATES;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

const HARM_DETAILS: &str = "\
Seaworthy replays the run up to the point where it breaks the rule, and tries
different faults and operations from there. It stops at the first run that does
harm: a wrong answer, lost data, a panic or a stalled cluster. It then shrinks
that run, making sure that it still breaks the same rule first. To search for a
different harm, disable the one that was found with --without.

The result does not depend on --jobs, unless --budget stops the command early.

The exit code is 1 if a harm is found, and 3 if none is found. Finding none does
not prove that the bug is harmless. The exit code is 2 if the original run
passes, or already does harm.";

#[derive(Debug, Args)]
#[command(after_help = HARM_DETAILS)]
pub(crate) struct HarmArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// Time limit for the search, and separately for shrinking the result
    #[arg(long, value_name = "T", default_value = "60s", help_heading = AMOUNT)]
    pub(crate) budget: Span,
    /// Maximum number of runs to try
    #[arg(long, value_name = "N", default_value = "20000", value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) runs: NonZeroU64,
    /// Maximum number of smaller scenarios to try when shrinking
    #[arg(long, value_name = "N", default_value_t = CANDIDATES, value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) candidates: NonZeroU64,
    /// Number of threads; does not affect the results [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Ignore runs that also break this rule, for example because of another bug
    #[arg(long, value_name = "RULE", help_heading = CHECKS)]
    pub(crate) avoid: Vec<String>,
    /// Write the scenario that causes the harm to this file [default: a new file in --out]
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
    /// Write an interactive timeline of the harmful run to this HTML file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Output format; json prints one object of type "harm"
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: HumanOrJson,
}

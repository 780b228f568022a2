//! The options of `harm`, and their help.

use super::headings::{AMOUNT, CHECKS, OUTPUT};
use super::values::positive;
use super::{FailureArguments, HumanOrJson};
use crate::base::time::Span;
use crate::search::shrink::CANDIDATES;
use clap::Args;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

const HARM_DETAILS: &str = "\
Keeps the run until it breaks its rule, and tries other faults and operations
from there on. It ends at the first run with a harm: a wrong answer, lost data,
a panic or a standstill. That run is shrunk, and still breaks the same rule
first. With --without, it looks past a harm for another one.
The result does not depend on --jobs, unless --budget ends the command early.

Exits with 1 if it finds a harm, and with 3 if it finds none: that proves
nothing. Exits with 2 if the run passes, or is a harm already.";

#[derive(Debug, Args)]
#[command(after_help = HARM_DETAILS)]
pub(crate) struct HarmArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// Time limit for the search, and again for shrinking
    #[arg(long, alias = "for", value_name = "T", default_value = "60s", help_heading = AMOUNT)]
    pub(crate) budget: Span,
    /// Maximum number of runs of the search
    #[arg(long, value_name = "N", default_value = "20000", value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) runs: NonZeroU64,
    /// Maximum number of smaller scenarios to try
    #[arg(long, value_name = "N", default_value_t = CANDIDATES, value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) candidates: NonZeroU64,
    /// Number of threads; the results do not depend on it [default: one per core]
    #[arg(short, long, value_name = "N", value_parser = positive::<NonZeroUsize>, env = "SEAWORTHY_JOBS", hide_env_values = true)]
    #[arg(help_heading = AMOUNT)]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Count no run that also breaks this rule, because another bug breaks it
    #[arg(long, value_name = "RULE", help_heading = CHECKS)]
    pub(crate) avoid: Vec<String>,
    /// Write the scenario with the harm to this file [default: a new file in --out]
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
    /// Write an interactive timeline of its run to this HTML file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Output format; json is one object, of type "harm"
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: HumanOrJson,
}

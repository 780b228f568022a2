//! The options of `seaworthy pack`.

use super::FailureArguments;
use super::headings::OUTPUT;
use clap::Args;
use std::path::PathBuf;

const DETAILS: &str = "\
The pack has each program and file that the run has read, so it may be private.
This command lists them. To replay the pack, a machine needs only Seaworthy.";

#[derive(Debug, Args)]
#[command(after_help = DETAILS)]
pub(crate) struct PackArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// The file to write [default: FINGERPRINT.pack in the folder of --out]
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
}

//! The options of `seaworthy pack`.

use super::FailureArguments;
use super::headings::OUTPUT;
use clap::Args;
use std::path::PathBuf;

const DETAILS: &str = "\
A pack contains every program and file that the run read, so it may include
private data. This command lists the contents for you to review. To replay the
pack, another machine needs only Seaworthy.";

#[derive(Debug, Args)]
#[command(after_help = DETAILS)]
pub(crate) struct PackArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// File to create, which must not exist yet [default: FINGERPRINT.pack in the folder of --out]
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
}

//! The options of `seaworthy pack`.

use super::FailureArguments;
use clap::Args;
use std::path::PathBuf;

const EXAMPLES: &str = "\
The pack has each program and file that the run has read, so it may be private.
This command lists them. To replay the pack, a machine needs only Seaworthy.

Examples:
  seaworthy pack
  seaworthy pack 9c1f -o lost-write.pack
  seaworthy replay lost-write.pack";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct PackArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// The file to write [default: FINGERPRINT.pack in the folder of --out]
    #[arg(short, long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
}

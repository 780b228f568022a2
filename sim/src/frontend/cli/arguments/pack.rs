//! The options of `seaworthy pack`.

use super::FailureArguments;
use super::headings::OUTPUT;
use super::system_changes::WithoutArguments;
use clap::Args;
use seaworthy_server_search::process::pack::Checks;
use std::path::PathBuf;

const DETAILS: &str = "\
A pack contains every program and file that the run read, and this command lists
them. If other users cannot read one of these files, you must name it with
--include. To replay the pack, another machine needs only Seaworthy.";

#[derive(Debug, Args)]
#[command(after_help = DETAILS)]
pub(crate) struct PackArguments {
    #[command(flatten)]
    pub(crate) failure: FailureArguments,
    /// File to create, which must not exist yet [default: FINGERPRINT.pack in the --out folder]
    #[arg(short, long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) output: Option<PathBuf>,
    /// Allow this private file, or the private files in this folder, to be packed; can be repeated
    #[arg(long, value_name = "PATH", help_heading = OUTPUT)]
    pub(crate) include: Vec<PathBuf>,
}

impl WithoutArguments {
    pub(in crate::frontend::cli) fn to_pack(&self) -> Checks {
        Checks { without: self.properties.clone(), harms_only: self.harms_only }
    }

    pub(in crate::frontend::cli) fn add_packed(&mut self, checks: &Checks) {
        self.properties.extend_from_slice(&checks.without);
        self.harms_only |= checks.harms_only;
    }
}

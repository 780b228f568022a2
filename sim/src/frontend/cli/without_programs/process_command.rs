//! Stands in for `commands::process` in a build without the feature `process`, which tests only the system that is linked into it.

use super::replay::Pack;
use super::sweep::FurtherProcesses;
use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::process::SystemArguments;
use crate::frontend::cli::arguments::{Arguments, Command};
use seaworthy_search::simulator::Simulator;

pub(crate) fn unpack(_: &mut Arguments) -> Result<Option<Pack>, Error> {
    Ok(None)
}

pub(crate) fn simulator_for(
    _: &SystemArguments,
    _: &Command,
) -> Result<Option<(Simulator, FurtherProcesses)>, Error> {
    Ok(None)
}

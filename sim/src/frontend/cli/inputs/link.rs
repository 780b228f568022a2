//! Reads the scenario and the seed from a playground link that is given as an argument.

use crate::frontend::cli::Error;
use crate::frontend::cli::terminal::output::{UNSURE, stderr_line};
use seaworthy_search::output::link::Link;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Source, SourceError};

/// Returns the scenario and the seed in `argument`, or `None` if it is not a link. Warns if they produce a different run
/// from the one that was shared.
pub(crate) fn open(simulator: &Simulator, argument: &str) -> Result<Option<(Source, u64)>, Error> {
    if !argument.contains("://") && !argument.contains("#run=") {
        return Ok(None);
    }
    let link = Link::parse(argument).map_err(|error| Error::Input(error.to_string()))?;
    let parsed = simulator.system().parse("link", &link.scenario).map_err(SourceError::from)?;
    if let Some(shared) = link.fingerprint
        && shared.0 != simulator.run(&parsed.0, link.seed).fingerprint
    {
        stderr_line!(
            "{UNSURE}warning:{UNSURE:#} the shared run had the fingerprint {shared}: it came from a different version or system"
        );
    }
    Ok(Some((Source::parsed(&link.fragment(), None, parsed), link.seed)))
}

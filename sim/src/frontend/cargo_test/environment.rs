//! Reads the environment variables that override a test's seeds, duration and number of threads.

use crate::frontend::seed_text;
use seaworthy_engine::base::time::Span;
use std::env::VarError;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::time::Duration;

#[derive(Clone, Debug, Default)]
pub(super) struct Environment {
    pub(super) seed: Option<u64>,
    pub(super) seeds: Option<MoreSeeds>,
    pub(super) time: Option<Duration>,
    pub(super) cores: Option<NonZeroUsize>,
}

#[derive(Clone, Debug)]
pub(super) enum MoreSeeds {
    AtLeast(u64),
    Instead(Range<u64>),
}

impl Environment {
    /// The variable `SEAWORTHY_SEED` makes a `Sweep` in `cargo test` run only this seed.
    ///
    /// The variable `SEAWORTHY_SEEDS` makes a `Sweep` run at least this many seeds, or a range such as `5000..6000` instead of its own.
    ///
    /// The variable `SEAWORTHY_FOR` makes each `Sweep` go on with further seeds until this time has passed, such as `10min`.
    ///
    /// The variable `SEAWORTHY_JOBS` sets the number of threads, which the sweeps of a test program share.
    pub(super) fn read() -> Result<Self, String> {
        let time = |text: &str| text.parse::<Span>().map(Duration::from).map_err(|error| error.to_string());
        let cores =
            |text: &str| text.parse().map_err(|_| "this must be a whole number, at least 1".to_owned());
        Ok(Self {
            seed: variable("SEAWORTHY_SEED", seed_text::seed)?,
            seeds: variable("SEAWORTHY_SEEDS", more_seeds)?,
            time: variable("SEAWORTHY_FOR", time)?,
            cores: variable("SEAWORTHY_JOBS", cores)?,
        })
    }
}

fn more_seeds(text: &str) -> Result<MoreSeeds, String> {
    let seeds = seed_text::seeds(text)?;
    Ok(if text.contains("..") { MoreSeeds::Instead(seeds) } else { MoreSeeds::AtLeast(seeds.end) })
}

/// An empty variable counts as unset, because that is what a CI job gets for a value that it leaves out.
fn variable<T>(name: &str, parse: impl Fn(&str) -> Result<T, String>) -> Result<Option<T>, String> {
    match std::env::var(name) {
        Err(VarError::NotPresent) => Ok(None),
        Err(VarError::NotUnicode(text)) => Err(format!("{name} is {text:?}, which is not valid Unicode")),
        Ok(text) if text.is_empty() => Ok(None),
        Ok(text) => parse(&text).map(Some).map_err(|problem| format!("{name} is {text:?}: {problem}")),
    }
}

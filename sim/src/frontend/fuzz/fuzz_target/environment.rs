//! The options of the fuzz target. They come from environment variables, because libFuzzer owns the command line.
#![allow(clippy::disallowed_methods, reason = "the environment selects runs, but does not influence them")]

use seaworthy_search::guided::Options;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::KnownFile;
use std::path::Path;

pub(super) struct Environment {
    pub(super) options: Options,
    pub(super) known: KnownFile,
    /// Whether some inputs are run twice, to check that the system is deterministic.
    pub(super) repeats: bool,
    pub(super) counts: Option<Counted>,
}

/// The search whose failures are counted instead of saved, for `examples/yardstick/measure`.
#[derive(Clone, Copy)]
pub(super) enum Counted {
    Fuzzer,
    Sweep { first_seed: u64 },
}

impl Environment {
    /// The variable `SEAWORTHY_KNOWN` names the file of known causes, for `sweep`, `cargo test` and `cargo fuzz`.
    pub(super) fn read(simulator: &Simulator) -> Result<Self, String> {
        let bugs = variable("SEAWORTHY_INJECT");
        let injected = Vec::from_iter(bugs.iter().flat_map(|bugs| bugs.split(',')).map(String::from));
        for name in &injected {
            simulator.system().find_bug(name).map_err(|error| format!("SEAWORTHY_INJECT: {error}"))?;
        }
        let starts_calm = match variable("SEAWORTHY_FUZZ_START").as_deref() {
            None | Some("random") => false,
            Some("calm") => true,
            Some(other) => {
                return Err(format!("SEAWORTHY_FUZZ_START must be \"random\" or \"calm\", not {other:?}"));
            }
        };
        let known = std::env::var_os("SEAWORTHY_KNOWN").filter(|path| !path.is_empty());
        Ok(Self {
            options: Options { injected, starts_calm },
            known: KnownFile::read(known.as_deref().map(Path::new))?,
            repeats: std::env::var_os("SEAWORTHY_FUZZ_NO_REPETITION").is_none(),
            counts: variable("SEAWORTHY_FUZZ_COUNT").as_deref().map(Counted::parse).transpose()?,
        })
    }
}

impl Counted {
    fn parse(text: &str) -> Result<Self, String> {
        match text.parse() {
            _ if text == "fuzzer" => Ok(Self::Fuzzer),
            Ok(first_seed) => Ok(Self::Sweep { first_seed }),
            Err(_) => Err(format!(
                "SEAWORTHY_FUZZ_COUNT must be \"fuzzer\" or the first seed of a plain sweep, not {text:?}"
            )),
        }
    }
}

/// An empty variable counts as unset.
fn variable(name: &str) -> Option<String> {
    std::env::var_os(name).filter(|value| !value.is_empty()).map(|value| value.to_string_lossy().into_owned())
}

//! The result of `shrink`, which is saved so that `keep` need not shrink again.

use crate::frontend::cli::arguments::{FailureArguments, ShrinkLimits};
use crate::frontend::cli::formats::shrink_output::ShownSize;
use crate::frontend::cli::inputs::NamedRun;
use crate::frontend::cli::output_file::{OutputFile, OutputKind};
use crate::frontend::cli::terminal::output::note;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::engine::report::{Fingerprint, RunReport};
use seaworthy_search::output::artifact::{RESULT, find_artifact};
use seaworthy_search::shrink::{CANDIDATES, ShrunkScenario};
use seaworthy_search::simulator::Simulator;
use std::fs;
use std::path::{Path, PathBuf};

const SHRUNK: &str = "shrink-result.json";

/// Saves the result of a search that has ended by itself. Returns the file.
pub(crate) fn save(
    simulator: &Simulator,
    arguments: &FailureArguments,
    failure: &NamedRun,
    shrunk: &ShrunkScenario,
    limits: &ShrinkLimits,
) -> Option<PathBuf> {
    let had_too_few = limits.candidates < CANDIDATES && limits.candidates.get() <= shrunk.candidates;
    // Needless bugs are removed before the search, which then has another run.
    let known = shrunk.given_fingerprint.filter(|_| shrunk.scenario.injected == failure.scenario.injected);
    let repeated = || catch_panic(|| simulator.run(&failure.scenario, failure.seed).fingerprint).ok();
    if !shrunk.stopped
        && !had_too_few
        && let Some(path) = known.or_else(repeated).map(|fingerprint| path(arguments, fingerprint))
        && fs::create_dir_all(path.with_file_name("")).is_ok()
        && OutputKind::ShrunkScenario.check(&path, arguments.target.as_slice()).is_ok()
    {
        // The folder may be read-only. Then `keep` shrinks again.
        return OutputKind::ShrunkScenario.write(&path, &shrunk.scenario.to_short_json()).ok().map(|()| path);
    }
    None
}

/// The failure itself if it is a result of `shrink`, or else the saved result if that still fails in the same way.
/// `report` is that of the failure.
pub(crate) fn find(
    simulator: &Simulator,
    arguments: &FailureArguments,
    failure: &NamedRun,
    report: &RunReport,
) -> Option<ShrunkScenario> {
    let saved = || {
        let (scenario, _) = simulator.system().load(&path(arguments, report.fingerprint)).ok()?;
        // A result that lists no seed fails with any, but its claim describes one run, usually the one with seed 0.
        let seeds = [scenario.seeds.first().copied().unwrap_or(0), failure.seed];
        let shrunk =
            seeds.into_iter().find_map(|seed| ShrunkScenario::recognize(simulator, &scenario, seed))?;
        // Shrinking leaves out the injected bugs if the failure doesn't need them.
        (simulator.run(&scenario, shrunk.seed).cause() == report.cause()
            && scenario.injected.iter().all(|bug| failure.scenario.injected.contains(bug)))
        .then_some(shrunk)
    };
    let shrunk = ShrunkScenario::recognize(simulator, &failure.scenario, failure.seed).or_else(saved)?;
    note(format_args!("already shrunk to {}", ShownSize::of(&shrunk)));
    Some(shrunk)
}

/// The file is in the failure's folder, unless the run was only named by its scenario and seed.
fn path(arguments: &FailureArguments, fingerprint: u64) -> PathBuf {
    let named = arguments.target.as_ref().and_then(|target| find_artifact(Path::new(target)));
    let mut folders = named.into_iter().chain([arguments.out.join(Fingerprint(fingerprint).to_string())]);
    match folders.find(|folder| folder.join(RESULT).is_file()) {
        Some(folder) => folder.join(SHRUNK),
        None => arguments.out.join(format!("shrunk-{}.json", Fingerprint(fingerprint))),
    }
}

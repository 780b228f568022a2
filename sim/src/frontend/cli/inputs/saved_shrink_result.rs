//! Saves the result of `shrink` next to its failure, so that `keep` doesn't have to shrink it again.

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

/// Saves the result, unless the search was cut short. Returns the file.
pub(crate) fn save(
    simulator: &Simulator,
    arguments: &FailureArguments,
    failure: &NamedRun,
    shrunk: &ShrunkScenario,
    limits: &ShrinkLimits,
) -> Option<PathBuf> {
    let hit_lowered_limit = limits.candidates < CANDIDATES && limits.candidates.get() <= shrunk.candidates;
    if shrunk.stopped || hit_lowered_limit {
        return None;
    }
    // Needless bugs are removed before the search, which then starts from a run with a different fingerprint.
    let has_same_bugs = shrunk.scenario.injected == failure.scenario.injected;
    let fingerprint = match shrunk.given_fingerprint {
        Some(fingerprint) if has_same_bugs => fingerprint,
        _ => catch_panic(|| simulator.run(&failure.scenario, failure.seed).fingerprint).ok()?,
    };
    let path = path(arguments, fingerprint);
    // Errors are ignored, because the folder may be read-only. `keep` then shrinks the failure again.
    fs::create_dir_all(path.with_file_name("")).ok()?;
    OutputKind::ShrunkScenario.check(&path, arguments.target.as_slice()).ok()?;
    OutputKind::ShrunkScenario.write(&path, &shrunk.scenario.to_short_json()).ok()?;
    Some(path)
}

/// Returns the failure itself if it is a result of `shrink`, or else the saved result if that still fails in the same
/// way. `report` is the failure's report.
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
        let has_same_cause = simulator.run(&scenario, shrunk.seed).cause() == report.cause();
        // Shrinking may have removed injected bugs that the failure doesn't need, but it never adds any.
        let has_no_new_bugs = scenario.injected.iter().all(|bug| failure.scenario.injected.contains(bug));
        (has_same_cause && has_no_new_bugs).then_some(shrunk)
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

//! Finds out whether a failure of a run with two versions also shows with one of them alone.

use crate::simulator::{RunRequest, Simulator};
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;

/// Runs a failing scenario with each version alone, and adds the results to its recording. Does nothing unless the old version has
/// run.
pub(crate) fn compare_with_one_version(
    simulator: &Simulator,
    scenario: &Scenario,
    report: &RunReport,
    recording: &mut Recording,
) {
    let has_run = |version| recording.starts.iter().any(|start| start.version == version);
    if has_run(Version::Old) && (report.violation.is_some() || report.missed.is_some()) {
        let result = |version: Version| {
            if version == Version::Old && !has_run(Version::New) {
                return "No node had run the new version, so the old version fails on its own.".to_owned();
            }
            let result = result_of(simulator, &scenario.with_only(version), report);
            format!("With {version} alone and the same restarts, {result}.")
        };
        recording.with_one_version = [Version::Old, Version::New].map(result).into();
    }
}

/// How many seeds to try with each version alone. A version that behaves a little differently turns the same seed into
/// another run, so further seeds are tried where that is cheap.
fn seeds_to_try(system: &Declaration) -> u64 {
    match system.server {
        Some(_) => 1,
        None if system.has_cheap_steps() => 20,
        None => 5,
    }
}

/// Runs `scenario` with a few seeds, and says whether any of them fails in the same way as `failed`.
fn result_of(simulator: &Simulator, scenario: &Scenario, failed: &RunReport) -> String {
    let count = seeds_to_try(&simulator.system().declaration);
    let mut other_result = None;
    for seed in (0..count).map(|offset| failed.seed.wrapping_add(offset)) {
        let report = match catch_panic(|| simulator.execute(RunRequest::new(scenario, seed)).0) {
            Ok(report) => report,
            Err(panic) => return format!("seed {seed} panics: {panic}"),
        };
        let what = match (&report.violation, &report.missed, report.cutoff) {
            (Some(found), ..) if failed.violated() == Some(found.property) => {
                return format!("seed {seed} also violates {}", found.property);
            }
            (None, Some(_), _) if failed.violation.is_none() => {
                return format!("seed {seed} also misses an expectation");
            }
            (Some(found), ..) => format!("violates {} instead", found.property),
            (None, _, Some(cutoff)) => format!("is undecided: {}", report.reached.why_undecided(cutoff)),
            // A missed expectation does not count, because it may be the one that expects the violation.
            (None, _, None) => continue,
        };
        other_result.get_or_insert(format!("seed {seed} {what}"));
    }
    other_result.unwrap_or_else(|| match count {
        1 => "this seed does not fail (but that is only one run)".to_owned(),
        _ => format!("this seed and {} others do not fail", count - 1),
    })
}

//! Builds the message of a failing test, and saves the files that the message points to.

use super::crash_notice::CrashNotice;
use seaworthy_engine::base::property::Unchecked;
use seaworthy_engine::base::text::program::test_command;
use seaworthy_engine::base::text::safe_text::{path_argument, shell_quoted};
use seaworthy_engine::engine::report::{Verdict, headline, run_identity};
use seaworthy_engine::engine::trace::{Recording, RecordingLimit};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::files::OutputKind;
use seaworthy_search::output::artifact::long_runs::WHOLE_HISTORY;
use seaworthy_search::output::explanation::explain;
use seaworthy_search::output::viewer;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::shrink;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{ExaminedRun, Failure, Outcome, Source, compare_with_controls, explanation};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long a failing test looks for a smaller scenario.
const SHRINK_TIME: Duration = Duration::from_secs(10);

/// Records, saves, shrinks and explains a run that did not pass. That takes a while, so it calls `announce` first.
pub(super) fn failure_message(
    simulator: &Simulator,
    (source, seed, outcome): (&Source, u64, Outcome),
    out: &Path,
    announce: &mut dyn FnMut(&str),
) -> String {
    let notice = CrashNotice::new();
    let _listed_in_notice = notice.begin(source.name(), seed);
    if let Some(failure) = Failure::of(source.name(), source.argument(), seed, &outcome) {
        announce(&failure.notice());
    }
    let mut run = ExaminedRun::new(simulator, (source, seed), outcome, Some(WHOLE_HISTORY));
    run.save(out);
    let folder = absolute_folder(&run);
    let mut lines = Vec::new();
    if let Outcome::Finished(report) = &run.outcome {
        let (word, rest) = headline(report);
        lines.extend([format!("{word} {rest}"), run_identity(report)]);
    }
    if let (Outcome::Finished(report), Some(recording)) = (&run.outcome, &run.recording) {
        let violation_folder = if report.verdict == Verdict::Violation { folder.as_ref() } else { None };
        // Explain the shrunk run if there is one, and otherwise the original.
        if let Some(folder) = violation_folder
            && let Some(shrunk) = save_shrunk(simulator, &source.scenario(seed), seed, recording, folder)
        {
            lines.extend(shrunk);
        } else if let Some(original) = run.explained() {
            lines.extend(explanation(Some(source), original, recording));
        }
        let breaks_rule = report.evidence().can_be_followed();
        if breaks_rule && let Some(folder) = violation_folder {
            lines.push(harm_line(simulator.system(), folder));
        }
    }
    lines.extend(cause_line(&run));
    lines.extend(run.advice());
    if let (Some(program), Some(folder)) = (simulator.system().program, folder) {
        lines.push(format!("Replay:  {program} replay {}", path_argument(folder)));
    }
    lines.join("\n")
}

pub(super) fn cause_line(run: &ExaminedRun<'_>) -> Option<String> {
    let failure = run.failure()?;
    Some(format!("Cause:   {}", failure.cause_id()?))
}

/// The absolute path of the saved run, because the test's working directory may differ from the user's.
pub(super) fn absolute_folder(run: &ExaminedRun<'_>) -> Option<PathBuf> {
    run.folder().map(absolute)
}

/// On Windows, `canonicalize` would add the prefix `\\?\`, which cmd and browsers do not understand.
pub(super) fn absolute(folder: &Path) -> PathBuf {
    let absolute = if cfg!(windows) { std::path::absolute(folder) } else { folder.canonicalize() };
    absolute.unwrap_or_else(|_| folder.to_owned())
}

/// Suggests a `harm` command for the saved run, with the same checks disabled as in this test.
fn harm_line(system: &SystemDescription, folder: &Path) -> String {
    let Unchecked { by_user, rules, .. } = &system.declaration.unchecked;
    let names = by_user.iter().map(|property| property.name()).chain(rules.iter().map(|rule| rule.name));
    let without = String::from_iter(names.map(|name| format!(" --without {}", shell_quoted(name))));
    let arguments = format!("{without} harm {}", path_argument(folder));
    format!("Harm:    {}", command_line(system, arguments.trim_start()))
}

/// A shell command that runs the system's command-line program with these arguments.
pub(super) fn command_line(system: &SystemDescription, arguments: &str) -> String {
    match system.program {
        Some(program) => format!("{program} {arguments}"),
        None => format!("cargo run -- {arguments}  # needs System::main"),
    }
}

/// Shrinks a failure, and saves it as a regression test and as a page. Returns its explanation; `None` if it cannot be
/// shrunk or saved.
#[allow(clippy::disallowed_types, reason = "the clock ends the search, and no run sees it")]
fn save_shrunk(
    simulator: &Simulator,
    scenario: &Scenario,
    seed: u64,
    original: &Recording,
    dir: &Path,
) -> Option<Vec<String>> {
    let started = std::time::Instant::now();
    let options = shrink::Options {
        simulator,
        jobs: NonZeroUsize::MIN,
        candidates: shrink::CANDIDATES.get(),
        stop: &|| SHRINK_TIME <= started.elapsed(),
        progress: &|_| {},
    };
    let shrunk = shrink::shrink(scenario, seed, &options).ok()?;
    // The search for more failing seeds gets as much time again.
    let regression = shrunk.regression(simulator, &|| 2 * SHRINK_TIME <= started.elapsed());
    let (report, mut recording) = simulator
        .execute(RunRequest::new(&regression, shrunk.seed).recorded_within(RecordingLimit::END_ONLY));
    // Keep the original run's single-version comparison, in case shrinking has removed the old version.
    recording.with_one_version.clone_from(&original.with_one_version);
    compare_with_controls(simulator, &regression, &report, &mut recording);
    let save = |name: &str, kind: OutputKind, text: String| {
        kind.save(&dir.join(name), &text).ok().map(path_argument)
    };
    let mut lines = vec![
        String::new(),
        format!("Shrunk to {}:", shrunk.size.text(shrunk.injected_faults)),
        report.violation.as_ref()?.to_string(),
    ];
    lines.extend(explain(&report, &recording));
    if shrunk.stopped {
        lines.push(
            "Shrinking stopped at its limit. The command `shrink --budget 5m` may find a smaller run."
                .to_owned(),
        );
    }
    // The test may have checks of its own, so only the test is sure to find the failure again.
    let origin = viewer::Origin { commands: Vec::from_iter(test_command(seed)), sweep: None };
    let page = viewer::page(&regression, &report, &recording, origin);
    lines.push(format!("View:    {}", save("shrunk.html", OutputKind::Page, page)?));
    lines.push(format!(
        "Keep:    copy {}, and test it with Sweep::file",
        save("shrunk.json", OutputKind::ShrunkScenario, regression.to_short_json())?
    ));
    Some(lines)
}

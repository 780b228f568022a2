//! `seaworthy shrink`: finds a small scenario that still fails in the same way.

use super::run_page::RunPage;
use crate::frontend::cli::arguments::{HumanOrJson, ShrinkArguments, ShrinkLimits};
use crate::frontend::cli::formats::failure::{announce_controls, print_explanation};
use crate::frontend::cli::formats::human_output::verdict_and_identity;
use crate::frontend::cli::formats::json_output::{self, RunObject, ShrinkObject};
use crate::frontend::cli::formats::progress::Spinner;
use crate::frontend::cli::formats::shrink_output::{
    advice_on_budget, needed_settings, reason_for_size, summary,
};
use crate::frontend::cli::inputs::{NamedRun, find_failure, saved_shrink_result};
use crate::frontend::cli::output_file::{OutputFile, OutputKind};
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{UNSURE, stderr_line};
use crate::frontend::cli::{Error, Exit, Output, threads};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::execution::interruption::sparing_runs;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::{Fingerprint, RunReport, Verdict};
use seaworthy_engine::engine::trace::{Recording, RecordingLimit};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::files;
use seaworthy_search::output::explanation::Explanation;
use seaworthy_search::shrink::{
    Options, Premise, Progress, ShrinkError, ShrunkScenario, shrink_with_premise, without_long_tail,
};
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{compare_with_controls, has_slow_runs};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use xxhash_rust::xxh3::xxh3_64;

/// If shrinking was stopped early, a longer result than this is not explained, because recording it takes seconds.
const EXPLAINED_STEPS_MAX: u64 = 100_000;

/// Shrinks a saved failure, or the run of a scenario with a seed.
pub(crate) fn shrink(
    simulator: &Simulator,
    arguments: &ShrinkArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let failure = find_failure(simulator, "shrink", &arguments.failure)?;
    let interrupted = interrupt::watch_and_end_long_runs();
    let shrunk = match shrink_failure(simulator, &failure, &arguments.limits, interrupted) {
        Ok(shrunk) => shrunk,
        Err(ShrinkError::Stopped) if interrupted.load(Ordering::Relaxed) => return Ok(without_result()),
        Err(ShrinkError::FailsWithoutBug { .. }) => {
            return Err(other_failure(&arguments.failure.out, &failure));
        }
        Err(error) => return Err(error.into()),
    };
    let saved =
        saved_shrink_result::save(simulator, &arguments.failure, &failure, &shrunk, &arguments.limits);
    write(simulator, arguments, &shrunk, saved, output)?;
    output.flush()?;
    Ok(if interrupted.load(Ordering::Relaxed) { Exit::Interrupted } else { Exit::Ok })
}

/// Reports an interruption that came before the failure was reproduced, so that the user doesn't mistake a file from an
/// earlier command for the result.
pub(super) fn without_result() -> Exit {
    stderr_line!("{UNSURE}INTERRUPTED{UNSURE:#} before the failure was reproduced: nothing was written");
    Exit::Interrupted
}

/// Looks for a smaller scenario, and shows the progress.
pub(crate) fn shrink_failure(
    simulator: &Simulator,
    failure: &NamedRun,
    limits: &ShrinkLimits,
    interrupted: &AtomicBool,
) -> Result<ShrunkScenario, ShrinkError> {
    let without_bugs = without_needless_bugs(simulator, failure);
    if without_bugs.is_some() {
        stderr_line!(
            "{UNSURE}note:{UNSURE:#} the run fails in the same way without the injected bugs, so the result leaves them out"
        );
    }
    let scenario = without_bugs.unwrap_or_else(|| failure.scenario.clone());
    let no_premise = |_: &_, _| true;
    shrink_within(simulator, &NamedRun { scenario, seed: failure.seed }, &no_premise, limits, interrupted)
}

/// Like `shrink_failure`, but keeps all the injected bugs, and only considers scenarios that satisfy `premise`.
pub(super) fn shrink_within(
    simulator: &Simulator,
    failure: &NamedRun,
    premise: Premise<'_>,
    limits: &ShrinkLimits,
    interrupted: &AtomicBool,
) -> Result<ShrunkScenario, ShrinkError> {
    let started = Instant::now();
    let budget = Duration::from(limits.budget);
    let spinner = Mutex::new(Spinner::new());
    let options = Options {
        simulator,
        jobs: threads(limits.jobs),
        candidates: limits.candidates.get(),
        stop: &|| {
            spinner.lock().expect("no update panics").tick();
            interrupted.load(Ordering::Relaxed) || budget <= started.elapsed()
        },
        progress: &|progress| spinner.lock().expect("no update panics").update(&progress_line(progress)),
    };
    let shrunk = shrink_with_premise(&failure.scenario, failure.seed, &options, premise);
    spinner.into_inner().expect("no update panics").finish();
    let shrunk = shrunk?;
    let has_hit_limit = shrunk.stopped && !interrupted.load(Ordering::Relaxed);
    if has_hit_limit && simulator.system().declaration.server.is_some() {
        stderr_line!("{UNSURE}note:{UNSURE:#} {}", advice_on_budget(&shrunk, started.elapsed()));
    }
    if let Some(text) = needed_settings(&failure.scenario, &shrunk) {
        stderr_line!("{UNSURE}note:{UNSURE:#} {text}");
    }
    Ok(shrunk)
}

fn progress_line(progress: &Progress) -> String {
    format!("{}: {} after {} candidates", progress.stage, progress.size, grouped(progress.candidates))
}

/// Returns the scenario without its injected bugs, if it still fails for the same cause without them.
pub(super) fn without_needless_bugs(
    simulator: &Simulator,
    NamedRun { scenario, seed }: &NamedRun,
) -> Option<Scenario> {
    if scenario.injected.is_empty() {
        return None;
    }
    let run = |scenario: &Scenario| catch_panic(|| simulator.run(scenario, *seed)).ok();
    let original = run(scenario)?;
    let cause = original.cause()?;
    let without_bugs = scenario.without_bugs();
    let shortened = without_long_tail(simulator, &without_bugs, &original);
    let control = run(&shortened)?;
    // The shortened scenario only stands for the whole one if its run ends before the two differ.
    let is_same_run = shortened == without_bugs || control.virtual_time <= shortened.duration;
    (is_same_run && control.cause()? == cause).then_some(without_bugs)
}

/// The error for a run that fails differently without its injected bugs. It suggests shrinking that failure first.
fn other_failure(out: &Path, NamedRun { scenario, seed }: &NamedRun) -> Error {
    let offer = save_in(out, &scenario.without_bugs()).map(|path| {
        format!("; shrink that failure first: {} shrink {} --seed {seed}", program(), path_argument(path))
    });
    Error::Input(format!(
        "the run does not pass without the injected bugs either{}",
        offer.unwrap_or_default()
    ))
}

/// Saves a scenario for a suggested command, or warns that it cannot.
pub(super) fn save_in(out: &Path, scenario: &Scenario) -> Option<PathBuf> {
    let text = scenario.to_short_json();
    let path = out.join(format!("scenario-{}.json", Fingerprint(xxh3_64(text.as_bytes()))));
    match files::save_once(&path, text.as_bytes()) {
        Ok(saved) => Some(saved),
        Err(error) => {
            stderr_line!("{UNSURE}warning:{UNSURE:#} cannot write {}: {error}", path.display());
            None
        }
    }
}

/// Writes the scenario to `--output` or to stdout, and then reports on its run. `saved` is a file that already contains
/// the scenario, if there is one.
fn write(
    simulator: &Simulator,
    arguments: &ShrinkArguments,
    shrunk: &ShrunkScenario,
    saved: Option<PathBuf>,
    output: &mut Output,
) -> Result<(), Error> {
    let ShrunkScenario { scenario, seed, .. } = shrunk;
    let is_json = arguments.format == HumanOrJson::Json;
    let output_file = arguments.output.as_ref().filter(|path| *path != "-");
    match output_file {
        Some(path) => write_result(path, scenario, output)?,
        None if is_json => {}
        None => output.text(scenario.to_short_json().as_bytes())?,
    }
    output.flush()?;
    let file = output_file.cloned().or(saved).or_else(|| save_in(&arguments.failure.out, scenario));
    let file = file.as_deref().map(Path::to_string_lossy);
    let stderr = &mut Output::stderr();
    let needs_recording = is_json || arguments.html.is_some();
    let is_explained = needs_recording || !shrunk.stopped || shrunk.size.steps <= EXPLAINED_STEPS_MAX;
    let run = is_explained.then(|| ShrunkRun::of(simulator, shrunk));
    if let Some(run) = &run {
        run.print_size(stderr)?;
        if is_json {
            json_output::shrink(output, &run.object(&run.as_failure(), file.as_deref()))?;
        } else {
            run.print_report(stderr)?;
        }
        stderr.flush()?;
        RunPage { argument: file.as_deref(), ..RunPage::new(scenario, &run.report, &run.recording) }
            .write(arguments.html.as_deref())?;
    } else {
        stderr.line(summary(shrunk))?;
        stderr.line(format_args!(
            "{UNSURE}note:{UNSURE:#} the run is still long; replay it to see its report, or raise --budget"
        ))?;
        stderr.flush()?;
    }
    let Some(file) = file.as_deref().map(path_argument) else { return Ok(()) };
    let is_stdout_free = output_file.is_some() && !is_json;
    let stream = if is_stdout_free { output } else { &mut *stderr };
    for line in next_commands(program(), &file, *seed) {
        stream.line(line)?;
    }
    stream.flush()?;
    let Some(run) = run else { return Ok(()) };
    if run.report.evidence().can_be_followed() {
        stderr.line(format_args!("Harm:    {} harm {file} --seed {seed}", program()))?;
    }
    if let Some(line) = run.explained.debug_line(&format!("{} replay {file} --seed {seed}", program())) {
        stderr.line(line)?;
    }
    Ok(stderr.flush()?)
}

/// Writes the `--output` file. If that fails, for example on a full disk, this prints the scenario to stdout instead,
/// because it may have taken minutes to find.
pub(super) fn write_result(path: &Path, scenario: &Scenario, output: &mut Output) -> Result<(), Error> {
    let text = scenario.to_short_json();
    let Err(error) = OutputKind::ShrunkScenario.write(path, &text) else { return Ok(()) };
    match output.text(text.as_bytes()).and_then(|()| output.flush()) {
        Ok(()) => Err(Error::Input(format!("{error}; the scenario is on standard output instead"))),
        Err(_) => Err(error),
    }
}

/// The commands to suggest for a shrunk scenario that was saved in `file`.
pub(super) fn next_commands(program: &str, file: &str, seed: u64) -> [String; 3] {
    [
        format!("Replay:  {program} replay {file} --seed {seed}"),
        format!("View:    {program} replay {file} --seed {seed} --html run.html"),
        format!("Keep:    {program} keep {file} --seed {seed}"),
    ]
}

/// The recorded run of a shrunk scenario.
pub(super) struct ShrunkRun<'a> {
    shrunk: &'a ShrunkScenario,
    pub(super) report: RunReport,
    pub(super) recording: Recording,
    pub(super) explained: Explanation,
}

impl<'a> ShrunkRun<'a> {
    /// Records the run. Signals don't interrupt this, because the report and the page would then cover only part of it.
    pub(super) fn of(simulator: &Simulator, shrunk: &'a ShrunkScenario) -> Self {
        let (report, recording) = sparing_runs(|| {
            let (report, mut recording) = simulator.execute(
                RunRequest::new(&shrunk.scenario, shrunk.seed).recorded_within(RecordingLimit::END_ONLY),
            );
            recording.is_shrunk = true;
            // Skip slow control runs if the budget has already run out.
            if !(shrunk.stopped && has_slow_runs(simulator)) {
                announce_controls(simulator, &shrunk.scenario, &report);
                compare_with_controls(simulator, &shrunk.scenario, &report, &mut recording);
            }
            (report, recording)
        });
        Self { shrunk, explained: Explanation::new(&report, &recording), report, recording }
    }

    /// The report, with any violation marked as a failure. The scenario expects the violation, so it technically passes.
    pub(super) fn as_failure(&self) -> RunReport {
        let verdict = if self.report.violation.is_some() { Verdict::Violation } else { self.report.verdict };
        RunReport { verdict, ..self.report.clone() }
    }

    pub(super) fn print_size(&self, output: &mut Output) -> io::Result<()> {
        output.line(summary(self.shrunk))?;
        if let Some(reason) = reason_for_size(self.shrunk, &self.report, &self.recording) {
            output.line(format_args!("{UNSURE}note:{UNSURE:#} {reason}"))?;
        }
        Ok(())
    }

    pub(super) fn print_report(&self, output: &mut Output) -> io::Result<()> {
        verdict_and_identity(output, &self.as_failure())?;
        print_explanation(output, None, &self.explained, &self.recording)
    }

    /// The JSON object for the result. `failed` must be the report from [`Self::as_failure`].
    pub(super) fn object<'b>(&self, failed: &'b RunReport, file: Option<&'b str>) -> ShrinkObject<'b> {
        let has_failed = failed.violation.is_some() || failed.missed.is_some();
        let run = RunObject::new(failed, has_failed.then(|| self.explained.text_lines().join("\n")), None);
        ShrinkObject::new(self.shrunk, file, run)
    }
}

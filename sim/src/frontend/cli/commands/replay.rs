//! `seaworthy replay`: repeats a run, and compares it with the saved one.

use super::replay_similar::{Likeness, SimilarRuns};
use super::replayed_run::{ReplayedRun, make_control_runs, panicked, record, show};
use super::run::sources_to_run;
use super::run_page::{RunPage, lasting_argument};
use crate::frontend::cli::arguments::{HumanOrJson, ReplayArguments};
use crate::frontend::cli::formats::human_output;
use crate::frontend::cli::formats::json_output::RunObject;
use crate::frontend::cli::formats::kept_tests::note_single_run;
use crate::frontend::cli::inputs::saved_failures::full_target;
use crate::frontend::cli::inputs::{NamedRun, fuzz_input, link};
use crate::frontend::cli::terminal::interrupt::is_interrupted;
use crate::frontend::cli::terminal::output::{BAD, GOOD, UNSURE, is_quiet, stderr_line};
use crate::frontend::cli::{Error, Exit, Output, no_failure};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{Conclusion, Gap, RunReport, Verdict};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_log_parsers::printable;
use seaworthy_search::output::artifact::{
    Artifact, Difference, ReplayOutcome, SCENARIO, find_artifact, read, write,
};
use seaworthy_search::output::explanation::explanation_text;
use seaworthy_search::scenarios::journal;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{KnownFile, Source, Summary};
use std::ops::ControlFlow::{Break, Continue};
use std::path::{Path, PathBuf};

/// A saved failure's message is shortened to this length in the summary.
const MESSAGE_LENGTH_MAX: usize = 300;

/// A pack that is being used as the system under test.
pub(crate) struct Pack {
    pub(crate) argument: String,
    /// The folder of the pack's saved failure.
    pub(crate) folder: PathBuf,
}

/// Runs a saved failure, a scenario with a seed, or the input of a fuzz target.
pub(crate) fn replay(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    pack: Option<&Pack>,
    output: &mut Output,
) -> Result<Exit, Error> {
    let replayed_pack = pack.filter(|pack| arguments.failure.target.as_ref() == Some(&pack.argument));
    let exit = if let Some(replayed_pack) = replayed_pack {
        let scenario = replayed_pack.folder.join(SCENARIO);
        replay_target(simulator, arguments, &scenario.to_string_lossy(), pack, output)?
    } else if let Some(path) = fuzz_input::named_by(&arguments.failure) {
        if arguments.inspection.has_tool() {
            return Err(Error::Input(
                "replay the fuzzer's input first, then inspect the failure that the replay saves".into(),
            ));
        }
        super::replay_fuzz_input::replay(simulator, arguments, path, output)?
    } else {
        let target = full_target(simulator.system(), &arguments.failure)?;
        replay_target(simulator, arguments, &target, pack, output)?
    };
    output.flush()?;
    Ok(if is_interrupted() { Exit::Interrupted } else { exit })
}

/// Replays a playground link, a scenario with `--seed`, or a saved failure.
fn replay_target(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    target: &str,
    pack: Option<&Pack>,
    output: &mut Output,
) -> Result<Exit, Error> {
    if let Some((source, seed)) = link::open(simulator, target)? {
        return replay_seed(simulator, arguments, &source, arguments.failure.seed.unwrap_or(seed), output);
    }
    match (arguments.failure.seed, find_artifact(Path::new(target))) {
        (Some(seed), _) => {
            let mut exit = Exit::Ok;
            for source in sources_to_run(simulator, &[target.to_owned()], &arguments.trace)? {
                exit = exit.max(replay_seed(simulator, arguments, &source, seed, output)?);
            }
            Ok(exit)
        }
        (None, Some(dir)) => replay_saved_failure(simulator, arguments, &dir, pack, output),
        (None, None) => Err(no_failure(simulator, "replay", target)),
    }
}

fn replay_seed(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    source: &Source,
    seed: u64,
    output: &mut Output,
) -> Result<Exit, Error> {
    let known = arguments.known.read().map_err(Error::Input)?;
    let journal_entry = journal::begin_named(source.argument(), seed);
    let scenario = match catch_panic(|| source.scenario(seed)) {
        Ok(scenario) => scenario,
        Err(panic) => return panicked(arguments, source, seed, panic, output),
    };
    let mut run = match catch_panic(|| ReplayedRun::repeat(simulator, arguments, &scenario, seed, None)) {
        Ok(Continue(run)) => run,
        Ok(Break(end)) => return end,
        Err(panic) => return panicked(arguments, source, seed, panic, output),
    };
    drop(journal_entry);
    Summary::of_system(simulator.system(), &[], &known).conclude(source, &mut run.report);
    let awaits_comparison = false;
    run.show(Some(source), awaits_comparison, output)?;
    if arguments.format == HumanOrJson::Json {
        RunObject::new(&run.report, run.explanation(), None).print(output)?;
    }
    run.write_page(None, lasting_argument(source))?;
    output.flush()?;
    note_single_run(source, &run.report);
    Ok(Exit::from(&run.report))
}

/// Reads a saved failure. It is an error if the check that found it is disabled.
fn open(simulator: &Simulator, dir: &Path) -> Result<Artifact, Error> {
    let artifact = read(dir, simulator.system())?;
    if let Some(warning) = artifact.warning() {
        stderr_line!("{UNSURE}warning:{UNSURE:#} {warning}");
    }
    // Without its checker, the failure would look fixed.
    let unchecked = &simulator.system().declaration.unchecked;
    let violated = artifact.result.run.violation.as_ref().map(|violation| violation.property);
    if let Some(property) = violated.filter(|property| unchecked.by_user.contains(property)) {
        return Err(Error::Input(format!("this run violates {property}, which is switched off")));
    }
    if let Some(rule) = artifact.evidence().rule.filter(|rule| unchecked.names(rule)) {
        return Err(Error::Input(format!("this run violates {}, which is switched off", rule.name)));
    }
    Ok(artifact)
}

/// Repeats a saved failure and compares the two runs. If the failure is gone, this also tries similar runs.
fn replay_saved_failure(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    dir: &Path,
    pack: Option<&Pack>,
    output: &mut Output,
) -> Result<Exit, Error> {
    let known = arguments.known.read().map_err(Error::Input)?;
    let artifact = open(simulator, dir)?;
    let seed = artifact.result.run.seed;
    let fingerprint = artifact.result.run.fingerprint.0;
    let repeat = || ReplayedRun::repeat(simulator, arguments, &artifact.scenario, seed, Some(fingerprint));
    let mut run = match catch_panic(repeat) {
        Ok(Continue(run)) => run,
        Ok(Break(end)) => return end,
        Err(panic) => {
            let source = Source::fixed(&dir.join(SCENARIO).to_string_lossy(), artifact.scenario.clone());
            return panicked(arguments, &source, seed, panic, output);
        }
    };
    // A pack brings its own inputs, so there are no local files to compare.
    let local_recording = if pack.is_none() { run.recording.as_ref() } else { None };
    let changed_inputs = super::programs::changed_inputs(&artifact, run.report.fingerprint, local_recording)?;
    let warn_of_changes =
        || changed_inputs.iter().for_each(|text| stderr_line!("{UNSURE}warning:{UNSURE:#} {text}"));
    let mut outcome = artifact.outcome_of(&run.report);
    let mut difference = first_difference(&artifact, arguments, &run)?;

    let tries_similar_runs = 0 < arguments.similar
        && !arguments.stops()
        && may_have_passed_by_chance(&artifact, outcome, &run.report);
    let similar = if tries_similar_runs {
        Some(SimilarRuns::search(simulator, &artifact, &known, arguments)?)
    } else {
        None
    };
    if is_interrupted() {
        return Ok(Exit::Interrupted);
    }
    if let Some(similar) = &similar {
        if let Some(NamedRun { scenario, seed }) = &similar.found {
            let exit = show_similar(simulator, arguments, similar, scenario, *seed, output)?;
            warn_of_changes();
            return Ok(exit);
        }
        if outcome == ReplayOutcome::Fixed {
            outcome = similar.outcome();
        }
    }
    conclude(simulator, &artifact, &known, outcome, similar.as_ref(), &mut run.report);

    let source = Source::find(&dir.join(SCENARIO).to_string_lossy(), simulator.system()).ok();
    // Comparing the two runs needs a recording. If this one has none yet, `show` makes it.
    let awaits_comparison = run.recording.is_none() && run.report.fingerprint != fingerprint && !is_quiet();
    run.show(source.as_ref(), awaits_comparison, output)?;
    if awaits_comparison {
        difference = first_difference(&artifact, arguments, &run)?;
    }
    let dir = shown_path(dir, pack);
    if arguments.format == HumanOrJson::Json {
        let mut object = RunObject::new(&run.report, run.explanation(), Some(dir));
        object.similar_runs = similar.map(|similar| serde_json::json!(similar));
        object.replay = Some(outcome_name(outcome));
        object.print(output)?;
    } else {
        if let Some(difference) = difference {
            human_output::difference(output, &difference)?;
        }
        if let Some(similar) = similar {
            similar.print(output)?;
        }
        output.line(replay_summary(&artifact, outcome, &run.report))?;
    }
    output.flush()?;
    warn_of_changes();
    run.write_page(Some(dir), None)?;
    Ok(Exit::from(&run.report))
}

/// The path by which the user knows a saved failure. For a pack, that is the pack itself, not the folder it was unpacked into.
fn shown_path<'a>(dir: &'a Path, pack: Option<&'a Pack>) -> &'a Path {
    match pack {
        Some(pack) if pack.folder == dir => Path::new(&pack.argument),
        _ => dir,
    }
}

/// Where the run first differs from the saved one, if both traces can show that.
fn first_difference(
    artifact: &Artifact,
    arguments: &ReplayArguments,
    run: &ReplayedRun<'_>,
) -> Result<Option<Difference>, Error> {
    let Some(recording) = &run.recording else { return Ok(None) };
    // The difference may not be the true first one if a long run's trace omits a part. With `--whole-values`, it may
    // only be due to the saved values being shortened.
    let is_first = |found: &Difference| {
        let begins_late = found.event == 1 && found.before.as_ref().is_some_and(|line| 0 < line.at.0);
        recording.omitted.until.is_none() && !begins_late && !arguments.trace.whole_values
    };
    Ok(artifact.difference_from(&run.report, &recording.trace)?.filter(is_first))
}

/// Stores the findings of the whole replay in `report`. They come from the repeated run, from the similar runs, and from
/// comparing these with the saved failure.
fn conclude(
    simulator: &Simulator,
    artifact: &Artifact,
    known: &KnownFile,
    outcome: ReplayOutcome,
    similar: Option<&SimilarRuns>,
    report: &mut RunReport,
) {
    // Don't complain that nothing was checked if the saved failure is a crash or a suspect. Those are detected without any
    // of the user's checks, and the saved failure shows that this scenario can cause one.
    let saved = artifact.result.run.violation.as_ref().map(|found| found.property);
    if saved == Some(Property::NoPanic) || saved == Some(Property::SUSPECT) {
        report.reached.nothing_checked = report.reached.nothing_checked.and(Some(false));
    }
    let source = Source::fixed(SCENARIO, artifact.scenario.clone());
    Summary::of_system(simulator.system(), &[], known).conclude(&source, report);
    let mut findings = report.findings();
    if let Some(similar) = similar {
        findings.add(similar.findings());
    }
    if matches!(outcome, ReplayOutcome::NotJudged | ReplayOutcome::NotRepeated | ReplayOutcome::Undecided) {
        findings.doubts.push(Gap::new("the fix is not confirmed", "Sweep to look for the saved failure."));
    }
    report.reached.findings_of_command = Some(Box::new(findings));
}

/// Whether the saved failure is missing from the repeated run, possibly by chance. A different failure only counts if
/// another version of Seaworthy saved this one. After the user's own change, it is reported instead.
fn may_have_passed_by_chance(artifact: &Artifact, outcome: ReplayOutcome, report: &RunReport) -> bool {
    let saved = &artifact.result.run;
    let is_other_run = saved.fingerprint.0 != report.fingerprint;
    let was_failure = matches!(saved.verdict, Verdict::Violation | Verdict::Expectation);
    let differs_by_version = || {
        artifact.is_of_another_version() && is_other_run && Likeness::of(artifact, report) != Likeness::Rule
    };
    was_failure && (outcome == ReplayOutcome::Fixed || differs_by_version())
}

/// Prints and saves the similar run that has the saved failure.
fn show_similar(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    similar: &SimilarRuns,
    scenario: &Scenario,
    seed: u64,
    output: &mut Output,
) -> Result<Exit, Error> {
    let (report, mut recording) = record(simulator, arguments, RunRequest::new(scenario, seed));
    if is_interrupted() {
        return Ok(Exit::Interrupted);
    }
    make_control_runs(simulator, arguments, scenario, &report, &mut recording);
    let folder = write(&arguments.failure.out, scenario, &report, &recording)
        .inspect_err(|error| stderr_line!("{BAD}warning:{BAD:#} the failing run could not be saved: {error}"))
        .ok();
    show(arguments, None, &report, &recording, output)?;
    if arguments.format == HumanOrJson::Json {
        let mut object = RunObject::new(&report, explanation_text(&report, &recording), folder.as_deref());
        object.replay = Some(outcome_name(ReplayOutcome::SameFailure));
        object.similar_runs = Some(serde_json::json!(similar));
        object.print(output)?;
    } else {
        let what = kind_of_failure(report.verdict);
        let tried = human_output::counted(similar.tried, "similar run");
        output.line(format_args!(
            "{BAD}same {what}{BAD:#}, found in {tried}: the saved run no longer shows it"
        ))?;
        if let Some(folder) = &folder {
            output.line(format_args!("Replay:  {} replay {}", program(), path_argument(folder)))?;
        }
    }
    output.flush()?;
    RunPage { saved: folder.as_deref(), ..RunPage::new(scenario, &report, &recording) }
        .write(arguments.trace.html.as_deref())?;
    Ok(Exit::Failed)
}

fn kind_of_failure(verdict: Verdict) -> &'static str {
    if verdict == Verdict::Expectation { "missed expectation" } else { "violation" }
}

fn outcome_name(outcome: ReplayOutcome) -> &'static str {
    match outcome {
        ReplayOutcome::Same => "same",
        ReplayOutcome::SameFailure => "same_failure",
        ReplayOutcome::OtherFailure => "other_failure",
        ReplayOutcome::Fixed => "fixed",
        ReplayOutcome::NotRepeated => "not_repeated",
        ReplayOutcome::NotJudged => "not_judged",
        ReplayOutcome::Undecided => "undecided",
    }
}

/// How the run compares with the saved one, as one line.
fn replay_summary(artifact: &Artifact, outcome: ReplayOutcome, report: &RunReport) -> String {
    let saved = &artifact.result.run;
    let what = kind_of_failure(saved.verdict);
    let before = match (&saved.missed, &saved.violation) {
        (Some(missed), _) => missed.text.clone(),
        (None, Some(violation)) => violation.property.to_string(),
        (None, None) => "nothing".to_owned(),
    };
    let findings = report.findings();
    match outcome {
        ReplayOutcome::Same if report.verdict == Verdict::Ok => {
            format!("{GOOD}same run{GOOD:#}, same fingerprint")
        }
        ReplayOutcome::Same => format!("{BAD}same {what}{BAD:#}, same fingerprint"),
        ReplayOutcome::SameFailure => {
            format!(
                "{BAD}same {what}{BAD:#}, but in a different run: the fingerprint was {}",
                saved.fingerprint
            )
        }
        _ if !report.fails() && findings.conclusion() == Conclusion::Failed => {
            format!(
                "{BAD}FAILED{BAD:#}: this run has no {what}, but similar runs fail in another way; the saved failure is {before}"
            )
        }
        ReplayOutcome::OtherFailure if let Some(message) = &artifact.evidence().message => {
            format!(
                "{BAD}different failure{BAD:#}: the saved one is {before}: {}",
                printable(message, MESSAGE_LENGTH_MAX)
            )
        }
        ReplayOutcome::OtherFailure => format!("{BAD}different failure{BAD:#}: the saved one is {before}"),
        ReplayOutcome::Fixed if let Some(reason) = findings.reasons().first() => {
            format!(
                "{UNSURE}{}{UNSURE:#}: the saved {what} is gone, but {reason}",
                findings.conclusion().word()
            )
        }
        ReplayOutcome::Fixed => format!(
            "{GOOD}passes{GOOD:#}: this run has no {what}; the saved one is {before}. Sweep to check other runs."
        ),
        ReplayOutcome::NotRepeated if artifact.is_of_another_version() => format!(
            "{UNSURE}not repeated{UNSURE:#}: another version saved this failure, so the bug may still be there: sweep {} \
             to look for {before}",
            path_argument(artifact.dir.join(SCENARIO))
        ),
        ReplayOutcome::NotRepeated => format!(
            "{UNSURE}not this time{UNSURE:#}: {before} does not occur in every run: sweep to see whether it is fixed"
        ),
        ReplayOutcome::NotJudged => format!(
            "{UNSURE}not judged{UNSURE:#}: it is the same run, but {before} is not checked here: run the test that saved it \
             again, with SEAWORTHY_SEED={}",
            saved.seed
        ),
        ReplayOutcome::Undecided => format!("{UNSURE}undecided{UNSURE:#}: the saved failure is {before}"),
    }
}

//! Examines a failing run, both on the command line and in a test: repeats it with recording, saves it, explains it,
//! and lists the commands for investigating it.

use crate::generators::has_fault_in_first_start;
use crate::output::artifact::long_runs::WHOLE_HISTORY;
use crate::output::artifact::{ArtifactError, is_repetition, next_commands, write_or_renew};
use crate::output::explanation::{Brief, Explanation, explanation_text};
use crate::scenarios::journal;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::determinism::repetition::{
    difference_of_traces, explain_difference, is_linked_state_machine,
};
use crate::sweep::{
    Failure, Outcome, Source, changed_files_text, compare_with_controls, difference, replay_command,
    verify_command,
};
use seaworthy_engine::base::execution::catch_panic::{Panic, catch_panic};
use seaworthy_engine::base::text::program::{program, test_command};
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{RunReport, headline, run_identity};
use seaworthy_engine::engine::trace::{Recording, RecordingLimit};
use seaworthy_engine::engine::world::ProcessUse;
use seaworthy_engine::scenarios::Scenario;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The outcome of a run, together with what was learned by repeating it.
pub struct ExaminedRun<'a> {
    pub simulator: &'a Simulator,
    pub source: &'a Source,
    pub seed: u64,
    /// The run's outcome. If the repeat differed or panicked, that replaces the outcome, unless `has_differed` is set.
    pub outcome: Outcome,
    /// Trace and history of the run, if it was repeated.
    pub recording: Option<Recording>,
    /// The folder of a failing run, or why it could not be saved.
    pub artifact: Option<Result<PathBuf, ArtifactError>>,
    failure: Option<Failure>,
    /// Whether the repetition differed, and the failure was kept because the system [shares state](shares_state).
    has_differed: bool,
    /// Whether the recording lacks what [`add_controls`](Self::add_controls) adds.
    awaits_controls: bool,
    explained: OnceLock<Explanation>,
}

impl<'a> ExaminedRun<'a> {
    /// Repeats a failing run with recording. With `record`, any other run is repeated, too.
    pub fn new(
        simulator: &'a Simulator,
        (source, seed): (&'a Source, u64),
        outcome: Outcome,
        record: Option<RecordingLimit>,
    ) -> Self {
        let mut run = Self::without_controls(simulator, (source, seed), outcome, record);
        run.add_controls();
        run
    }

    /// Like [`new`](Self::new), but stops once the trace is complete, before the control runs.
    pub fn without_controls(
        simulator: &'a Simulator,
        (source, seed): (&'a Source, u64),
        outcome: Outcome,
        record: Option<RecordingLimit>,
    ) -> Self {
        let mut run = Self::unrecorded(simulator, (source, seed), outcome);
        let is_requested = record.is_some() && !run.outcome.is_interrupted();
        if run.failure.is_some() || is_requested {
            run.record(ProcessUse::NewToRecord, record.unwrap_or(WHOLE_HISTORY));
        }
        run
    }

    /// Wraps a run's outcome without repeating the run.
    pub fn unrecorded(simulator: &'a Simulator, (source, seed): (&'a Source, u64), outcome: Outcome) -> Self {
        let failure = Failure::of_run(source, seed, &outcome);
        Self {
            simulator,
            source,
            seed,
            outcome,
            recording: None,
            artifact: None,
            failure,
            has_differed: false,
            awaits_controls: false,
            explained: OnceLock::new(),
        }
    }

    /// Repeats the run with recording, if it has a report.
    pub fn record(&mut self, process_use: ProcessUse, limit: RecordingLimit) {
        let Outcome::Finished(report) = &self.outcome else { return };
        let _journal_entry = journal::begin_named(self.source.argument(), self.seed);
        let repeat = catch_panic(|| {
            let scenario = self.source.scenario(self.seed);
            let request = RunRequest::new(&scenario, self.seed).recorded_within(limit).using(process_use);
            self.simulator.execute(request)
        });
        let (second, recording) = match repeat {
            Ok(repeated) => repeated,
            Err(panic) => return self.replace_outcome(Outcome::Panicked(panic)),
        };
        if second == *report || (report.fails() && is_repetition(report, &second)) {
            // A run with kept outputs only adds to a cause that another run explains, so it needs no controls.
            self.awaits_controls = !matches!(process_use, ProcessUse::KeptOutputs { .. });
            self.recording = Some(recording);
            self.explained = OnceLock::new();
            return;
        }
        if second.is_interrupted() {
            return;
        }
        // The two runs differ. If they share state, that is expected, so the failure stands.
        if report.fails() && shares_state(self.simulator) {
            let fails_alike = second.verdict == report.verdict && second.violated() == report.violated();
            if fails_alike {
                self.replace_outcome(Outcome::Finished(second));
                self.recording = Some(recording);
            }
            self.has_differed = true;
        } else if let Some(settled) = report.settled_with(&second) {
            let is_recorded = settled.fingerprint == second.fingerprint && settled.steps == second.steps;
            self.replace_outcome(Outcome::Finished(settled));
            self.recording = is_recorded.then_some(recording);
        } else {
            let first = Box::new(report.clone());
            self.replace_outcome(Outcome::Differed { first, second: Box::new(second) });
        }
    }

    /// Makes the control runs that the explanation of a recorded run needs. For a server, they take several times as
    /// long as the run.
    pub fn add_controls(&mut self) {
        if std::mem::take(&mut self.awaits_controls)
            && let Outcome::Finished(report) = &self.outcome
            && let Some(recording) = &mut self.recording
        {
            let _journal_entry = journal::begin_named(self.source.argument(), self.seed);
            compare_with_controls(self.simulator, &self.source.scenario(self.seed), report, recording);
            self.explained = OnceLock::new();
        }
    }

    /// Whether the run still needs control runs that are slow enough that it should be saved and reported without them
    /// first.
    pub fn awaits_slow_controls(&self) -> bool {
        let Outcome::Finished(report) = &self.outcome else { return false };
        self.awaits_controls
            && self.recording.is_some()
            && crate::sweep::has_slow_runs(self.simulator)
            && crate::sweep::has_slow_controls(self.simulator, &self.source.scenario(self.seed), report)
    }

    /// Makes the control runs, and returns the sentences that they add to the explanation. A control run that was cut
    /// short proves nothing, so these sentences are dropped after an interruption.
    pub fn add_late_controls(&mut self, is_interrupted: fn() -> bool) -> Vec<String> {
        let notes = |run: &Self| run.explained().map(|explained| explained.notes.clone()).unwrap_or_default();
        let earlier_notes = notes(self);
        self.add_controls();
        let Some(recording) = self.recording.as_mut() else { return Vec::new() };
        if is_interrupted() {
            recording.without_bugs = None;
            recording.with_one_version.clear();
            recording.needed_faults.clear();
        }
        notes(self).into_iter().filter(|note| !earlier_notes.contains(note)).collect()
    }

    /// Saves a failing run below `out`, even if it has not been recorded. This computes its explanation, which takes
    /// time, so print the verdict first.
    pub fn save(&mut self, out: &Path) {
        let Outcome::Finished(report) = &self.outcome else { return };
        let Some(failure) = &mut self.failure else { return };
        let recording = self.recording.as_ref();
        match catch_panic(|| write_or_renew(out, &self.source.scenario(self.seed), report, recording)) {
            Ok(artifact) => {
                failure.artifact = artifact.as_ref().ok().cloned();
                self.artifact = Some(artifact);
            }
            Err(panic) => self.replace_outcome(Outcome::Panicked(panic)),
        }
    }

    fn replace_outcome(&mut self, outcome: Outcome) {
        *self = Self::unrecorded(self.simulator, (self.source, self.seed), outcome);
    }

    /// How the run failed; `None` if it did not.
    pub fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    /// See [`explanation_text`]; `None` also if the run was not recorded.
    pub fn explanation(&self) -> Option<String> {
        let Outcome::Finished(report) = &self.outcome else { return None };
        explanation_text(report, self.recording.as_ref()?)
    }

    /// The explanation of a recorded run, which its report and its advice share.
    pub fn explained(&self) -> Option<&Explanation> {
        let Outcome::Finished(report) = &self.outcome else { return None };
        let recording = self.recording.as_ref()?;
        Some(self.explained.get_or_init(|| Explanation::new(report, recording)))
    }

    /// What a short report says about the failure, below its headline.
    pub fn brief(&self) -> Brief {
        let mut brief = match (&self.outcome, self.explained().zip(self.recording.as_ref())) {
            (Outcome::Finished(report), Some((explained, recording))) => {
                let mut brief = explained.brief(report, recording);
                let place = recording.missed.as_ref().and_then(|missed| self.source.place_of(missed));
                if let Some((place, expectation)) = place.zip(brief.lead.last_mut()) {
                    expectation.insert_str(0, &format!("{place}: "));
                }
                brief
            }
            (Outcome::Differed { first, second }, _) => {
                let lines = differences(self.simulator, self.source, first, second);
                let lead = lines.iter().flat_map(|text| text.lines()).map(str::to_owned).collect();
                Brief { lead, ..Brief::default() }
            }
            _ => Brief::default(),
        };
        brief.notes.splice(..0, self.warnings());
        brief
    }

    /// What the reader must know about this run before they trust its explanation.
    fn warnings(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if self.has_differed {
            lines.push(format!("This run does not repeat, so a replay may differ. {SHARED_STATE}"));
        }
        if matches!((self.source, &self.outcome), (Source::Generated(_), Outcome::Finished(_)))
            && has_fault_in_first_start(self.simulator.system(), &self.source.scenario(self.seed))
        {
            lines.push(
                "This run has a fault during the first start, when the cluster may not be ready yet.".into(),
            );
        }
        lines
    }

    /// The name of the fault window that a failing generated run aimed at, if any.
    pub fn window(&self) -> Option<&'static str> {
        match (self.source, &self.outcome) {
            (Source::Generated(random), Outcome::Finished(report)) if report.fails() => {
                random.window_of(self.seed)
            }
            _ => None,
        }
    }

    /// The folder in which the run was saved.
    pub fn folder(&self) -> Option<&Path> {
        self.artifact.as_ref()?.as_deref().ok()
    }

    /// The commands for examining the failure. If the run panicked or was not deterministic, the lines say so first.
    pub fn advice(&self) -> Vec<String> {
        let simulator = self.simulator;
        let source = self.source;
        let mut lines = match (&self.outcome, self.folder()) {
            (Outcome::Finished(report), Some(folder)) => {
                let commands = next_commands(folder, report).into_iter();
                let replay = format!("{} replay {}", program(), path_argument(folder));
                let explained = if test_command(self.seed).is_none() { self.explained() } else { None };
                let debug = explained.and_then(|explained| explained.debug_line(&replay));
                commands.map(|(what, command)| format!("{what:8} {command}")).chain(debug).collect()
            }
            (Outcome::Finished(_), None) => vec![replay_line(source, self.seed)],
            (Outcome::Differed { first, second }, _) => not_deterministic(simulator, source, first, second),
            (Outcome::Panicked(panic), _) => panic_report(source, self.seed, panic),
        };
        if let Some(window) = self.window() {
            lines.insert(
                0,
                format!("This is a run of `{window}`. To run only these, pass that name to `sweep`."),
            );
        }
        lines.splice(..0, self.warnings());
        lines
    }
}

const DOES_NOT_REPLAY: &str =
    "This failure does not replay, so it cannot be shrunk or explained until the runs are the same.";

const SHARED_STATE: &str =
    "All runs share state that cannot be reset, such as each `static` and the seeds of hashbrown and ahash.";

/// Whether runs share global state. This applies to a server that is linked into this process, since its libraries were
/// not written for a simulator.
pub fn shares_state(simulator: &Simulator) -> bool {
    let declaration = &simulator.system().declaration;
    declaration.is_linked && declaration.server.is_some()
}

/// The explanation of a failing run, preceded by the location of the expectation that it missed.
pub fn explanation(source: Option<&Source>, explained: &Explanation, recording: &Recording) -> Vec<String> {
    let place = recording.missed.as_ref().and_then(|missed| source?.place_of(missed));
    let mut lines = explained.text_lines();
    if let Some(place) = place {
        lines.insert(0, format!("  {place}:"));
    }
    lines
}

/// The report for a panic that happened outside a node's step.
pub fn panic_report(source: &Source, seed: u64, panic: &Panic) -> Vec<String> {
    vec![
        format!("PANIC in the simulator or the core: {panic}"),
        format!("seed {seed} · scenario {}", source.name()),
        replay_line(source, seed),
    ]
}

fn replay_line(source: &Source, seed: u64) -> String {
    format!("Replay:  {}", test_command(seed).unwrap_or_else(|| replay_command(source.argument(), seed)))
}

/// The report for two runs that differ, including the first output or event in which they do.
fn not_deterministic(
    simulator: &Simulator,
    source: &Source,
    first: &RunReport,
    second: &RunReport,
) -> Vec<String> {
    let seed = first.seed;
    let mut lines = vec![format!("NOT DETERMINISTIC: {}", difference(first, second)), run_identity(first)];
    lines.extend(differences(simulator, source, first, second));
    let repeat = test_command(seed).unwrap_or_else(|| verify_command(source.argument(), seed));
    lines.push(format!("Repeat:  {repeat}"));
    lines
}

/// Investigates why two runs of the same seed differ.
fn differences(simulator: &Simulator, source: &Source, first: &RunReport, second: &RunReport) -> Vec<String> {
    let seed = first.seed;
    let mut lines = Vec::new();
    let failed = [first, second].into_iter().find(|report| report.fails());
    let failure = failed.map(headline).map(|(word, rest)| format!("{word} {rest}"));
    let scenario = source.scenario(seed);
    let panicked = |panic| format!("a recorded run panicked: {panic}");
    if is_linked_state_machine(simulator) {
        lines.extend(failure.map(|failure| format!("{failure}\n{DOES_NOT_REPLAY}")));
        let explained = catch_panic(|| explain_difference(simulator, &scenario, seed));
        lines.extend(explained.unwrap_or_else(|panic| vec![panicked(panic)]));
        return lines;
    }
    if shares_state(simulator) {
        lines.extend(failure);
        lines.push(SHARED_STATE.to_owned());
    }
    lines.extend(simulator.determinism_check().and_then(|check| check.disturbance()).map(str::to_owned));
    let changed = simulator.system().blame_files();
    let reason = if !changed.is_empty() {
        format!("{} between the runs", changed_files_text(&changed))
    } else if let Some(differing_output) = simulator.first_difference(&scenario, seed) {
        differing_output
    } else {
        catch_panic(|| compare_two_recordings(simulator, &scenario, seed)).unwrap_or_else(panicked)
    };
    lines.push(reason);
    lines
}

/// Records a run twice, and describes how the two traces differ.
fn compare_two_recordings(simulator: &Simulator, scenario: &Scenario, seed: u64) -> String {
    let request = || RunRequest::new(scenario, seed).recorded_within(RecordingLimit::END_ONLY);
    let (_, first) = simulator.execute(request());
    let (_, second) = simulator.execute(request());
    difference_of_traces(&first, &second)
}

//! Sweeps as tests. A failure prints its seed and the command that replays it.
//!
//! ```
//! use seaworthy_sim::prelude::*;
//!
//! # /*
//! #[test]
//! # */
//! fn a_leader_is_elected() {
//!     Sweep::<Raft>::bundled("elections/first-election").seeds(0..20).assert_holds();
//! }
//! # a_leader_is_elected();
//! ```
//!
//! `SEAWORTHY_SEED=7 cargo test NAME` runs a single seed, which need not be in the range. The recording of a failed run
//! is written to `seaworthy.out/`, or to the directory in `SEAWORTHY_OUT`. The test shrinks a violation, and saves a
//! regression test and a picture there.
#![allow(clippy::disallowed_methods, reason = "the environment selects runs, but does not influence them")]

use crate::base::property::Property;
use crate::engine::report::{FoundViolation, RunReport, Verdict, headline, run_identity};
use crate::engine::run::Simulator;
use crate::frontend::demanded_marks::DemandedMarks;
use crate::frontend::system::{Simulated, System};
use crate::interface::custom_property::{Cluster, PropertyResult};
use crate::output::artifact::{out_of_environment, shell_quoted};
use crate::output::explanation::explain;
use crate::output::viewer;
use crate::scenario::Scenario;
use crate::search::shrink;
use crate::search::sweep::{
    Batch, ExaminedRun, Mix, Options, Outcome, Seeds, Source, Summary, bundled_sources, explanation,
    find_sources, runs, sweep,
};
use std::fs;
use std::io::{self, Write};
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

/// How long a failing test looks for a smaller scenario.
const SHRINK_TIME: Duration = Duration::from_secs(10);

/// A test that runs scenarios on the system `S` with many seeds. `S` is `Raft` for the key-value store, `Raft<A>` for the
/// application `A`, or a [`Replica`](crate::Replica).
#[must_use = "a sweep only runs when `assert_holds` is called"]
pub struct Sweep<S: Simulated> {
    system: System<S>,
    scenarios: Scenarios,
    seeds: Range<u64>,
    marks: DemandedMarks,
}

/// The scenarios of a sweep. They are read when the system is complete.
enum Scenarios {
    Mix,
    Random(Source),
    InCode(Box<Scenario>),
    /// A file, a folder, or a bundled scenario.
    Named(String),
    AllBundled,
    Corpus(std::path::PathBuf),
}

impl<S: Simulated> Sweep<S> {
    /// A sweep of all kinds of random scenarios, as `sweep` and `bugs` run them: each seed stands for about a hundred runs.
    pub fn random() -> Self {
        Self::of(Scenarios::Mix)
    }

    /// A sweep of the swarm: each seed generates its own scenario.
    pub fn swarm() -> Self {
        Self::of(Scenarios::Random(Source::SWARM))
    }

    /// A sweep of small random scenarios, in which messages arrive in any order.
    pub fn message_orders() -> Self {
        Self::of(Scenarios::Random(Source::MESSAGE_ORDERS))
    }

    /// A sweep of small random scenarios, with faults while a node catches up or the leader changes.
    pub fn transitions() -> Self {
        Self::of(Scenarios::Random(Source::TRANSITIONS))
    }

    /// A sweep of a scenario that was built in code.
    pub fn scenario(scenario: Scenario) -> Self {
        Self::of(Scenarios::InCode(Box::new(scenario)))
    }

    /// A sweep of a scenario file, or of all in a folder.
    pub fn file(path: impl AsRef<Path>) -> Self {
        Self::of(Scenarios::Named(path.as_ref().to_string_lossy().into_owned()))
    }

    /// A sweep of a scenario that is bundled with this crate, such as `"elections/first-election"`, or of a topic.
    pub fn bundled(name: &str) -> Self {
        Self::of(Scenarios::Named(name.to_owned()))
    }

    /// A sweep of all bundled scenarios that hold for the system.
    pub fn all_bundled() -> Self {
        Self::of(Scenarios::AllBundled)
    }

    /// The runs of a fuzzer's inputs: of all in a folder, or of one file. They are those of
    /// [`fuzz_message_orders!`](crate::fuzz_message_orders), and each has its own seed.
    pub fn corpus(path: impl AsRef<Path>) -> Self {
        Self::of(Scenarios::Corpus(path.as_ref().to_owned()))
    }

    fn of(scenarios: Scenarios) -> Self {
        Self { system: System::new(), scenarios, seeds: 0..10, marks: DemandedMarks::default() }
    }

    /// Sets the seeds. The default is 0..10. Seeds that the scenario itself lists are run as well.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        Self { seeds, ..self }
    }

    /// Uses the commands and the model of `system`, and adds its properties.
    pub fn system(mut self, mut system: System<S>) -> Self {
        system.specification.properties.append(&mut self.system.specification.properties);
        system.specification.unchecked.append(&mut self.system.specification.unchecked);
        Self { system, ..self }
    }

    /// See [`System::always`].
    pub fn always<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { system: self.system.always(name, check), ..self }
    }

    /// See [`System::eventually`].
    pub fn eventually<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { system: self.system.eventually(name, check), ..self }
    }

    /// See [`System::at_end`].
    pub fn at_end<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { system: self.system.at_end(name, check), ..self }
    }

    /// See [`System::without`].
    #[track_caller]
    pub fn without(self, property: Property) -> Self {
        Self { system: self.system.without(property), ..self }
    }

    /// Demands of [`assert_holds`](Self::assert_holds) that at least one run reaches a [mark](crate::replica::Effects::mark).
    pub fn reaches(mut self, mark: &str) -> Self {
        self.marks.names.push(mark.to_owned());
        self
    }

    /// The same for each mark in [`Replica::MARKS`](crate::Replica::MARKS).
    pub fn reaches_all_marks(mut self) -> Self {
        self.marks.all = true;
        self
    }

    /// Runs all seeds.
    ///
    /// # Panics
    /// If a property does not hold, an expectation is missed, a run is undecided, a scenario is not valid, or there are no
    /// seeds. The message contains the seed, an explanation, and the command that replays the run. Also if no run reaches a
    /// demanded mark, unless `SEAWORTHY_SEED` selects a single seed.
    #[track_caller]
    pub fn assert_holds(self) {
        let simulator = self.system.simulator();
        let batches = batches(&simulator, self.scenarios, &self.seeds);
        let marks = if seed_of_environment().is_none() { self.marks } else { DemandedMarks::default() };
        if let Err(failure) =
            batches.and_then(|batches| check(&simulator, &batches, &marks, &out_of_environment()))
        {
            panic!("{failure}");
        }
    }

    /// Runs seeds until one violates `property`, and returns the violation: a test that a known bug is found.
    ///
    /// # Panics
    /// If no seed does, or a scenario is not valid.
    #[track_caller]
    pub fn assert_violates(self, property: Property) -> FoundViolation {
        let simulator = self.system.simulator();
        let batches = batches(&simulator, self.scenarios, &self.seeds);
        match batches.and_then(|batches| find_violation(&simulator, &batches, property)) {
            Ok(found) => found,
            Err(failure) => panic!("{failure}"),
        }
    }
}

fn batches(simulator: &Simulator, scenarios: Scenarios, seeds: &Range<u64>) -> Result<Vec<Batch>, String> {
    let system = simulator.system();
    let batch = |(source, seeds): (Source, Range<u64>)| match seed_of_environment() {
        Some(seed) => Batch { source, seeds: Seeds::only(seed) },
        None => Batch::new(source, &seeds, None),
    };
    let sources = match scenarios {
        Scenarios::Mix => return Ok(Mix::random(system).into_parts(seeds.clone()).map(batch).collect()),
        Scenarios::Corpus(path) => {
            let mut batches = super::fuzz::fuzz_target::corpus::batches(&path, system)?;
            batches.retain(|batch| seed_of_environment().is_none_or(|seed| batch.seeds.at(0) == seed));
            return Ok(batches);
        }
        Scenarios::Random(source) => Ok(vec![source.for_system(system)]),
        Scenarios::Named(name) => find_sources(&name, system),
        Scenarios::AllBundled => bundled_sources(system),
        Scenarios::InCode(scenario) => {
            system
                .validate(&scenario)
                .map_err(|all| format!("{}: {}; {}", all[0].path, all[0].message, all[0].help))?;
            Ok(vec![Source::fixed(&scenario.name.clone(), *scenario)])
        }
    };
    Ok(sources
        .map_err(|error| error.to_string())?
        .into_iter()
        .map(|source| batch((source, seeds.clone())))
        .collect())
}

/// The first run whose report is `wanted` or that has none, with its source and seed. `wanted` also gets the
/// position of the batch.
fn first_run<'a>(
    simulator: &Simulator,
    batches: &'a [Batch],
    mut wanted: impl FnMut(usize, &RunReport) -> bool,
) -> Result<Option<(&'a Source, u64, Outcome)>, String> {
    if runs(batches) == 0 {
        return Err("no seed to run: the range is empty".to_owned());
    }
    let interrupt = AtomicBool::new(false);
    // The tests of a crate already run in parallel.
    let options = Options { jobs: NonZeroUsize::MIN, second_run: None, interrupt: &interrupt };
    let mut first = None;
    sweep(batches, options, &|scenario, seed| simulator.run(scenario, seed), &mut |batch, seed, outcome| {
        if matches!(&outcome, Outcome::Finished(report) if !wanted(batch, report)) {
            return ControlFlow::Continue(());
        }
        first = Some((&batches[batch].source, seed, outcome));
        ControlFlow::Break(())
    });
    Ok(first)
}

fn find_violation(
    simulator: &Simulator,
    batches: &[Batch],
    property: Property,
) -> Result<FoundViolation, String> {
    let mut other = String::new();
    let first = first_run(simulator, batches, |_, report| {
        if let Some(found) = &report.violation {
            other = format!("; seed {} violates {found}", report.seed);
        }
        report.violated() == Some(property)
    })?;
    match first {
        Some((_, _, Outcome::Finished(RunReport { violation: Some(found), .. }))) => Ok(found),
        Some(run) => Err(failure_message(simulator, run, &out_of_environment(), &mut print_now)),
        None => Err(format!("no run violates {property}{other}")),
    }
}

/// Runs all seeds until one fails. The error is the message for the test.
fn check(simulator: &Simulator, batches: &[Batch], marks: &DemandedMarks, out: &Path) -> Result<(), String> {
    let mut summary = Summary::new(batches);
    let first = first_run(simulator, batches, |position, report| {
        summary.count_reached(position, report);
        report.verdict != Verdict::Ok
    })?;
    for (position, batch) in batches.iter().enumerate() {
        if let Some(warnings) = summary.unused_warnings(position, &batch.source) {
            print_now(&warnings.to_string());
        }
    }
    match first {
        Some(run) => Err(failure_message(simulator, run, out, &mut print_now)),
        None => marks.check(simulator.system().marks, &summary.reached),
    }
}

/// Prints a line at once. The test harness would hold back that of `eprintln!` until the test has ended.
fn print_now(line: &str) {
    // The message of the test repeats it, so nothing is lost if this fails.
    let _ = writeln!(io::stderr(), "{line}");
}

/// Announces the verdict of a run that is not ok. Then saves and shrinks the run, and explains it.
fn failure_message(
    simulator: &Simulator,
    (source, seed, outcome): (&Source, u64, Outcome),
    out: &Path,
    announce: &mut dyn FnMut(&str),
) -> String {
    let mut run = ExaminedRun::new(simulator, (source, seed), outcome, true);
    if let Outcome::Finished(report) = &run.outcome {
        let (word, rest) = headline(report);
        announce(&format!(
            "{} seed {seed}: {word} {}",
            source.argument(),
            rest.lines().next().unwrap_or_default()
        ));
    }
    run.save(source, out);
    // A test may run in another folder than its reader.
    let folder = run.folder().map(|folder| folder.canonicalize().unwrap_or_else(|_| folder.to_owned()));
    let mut lines = Vec::new();
    if let (Outcome::Finished(report), Some(recording)) = (&run.outcome, &run.recording) {
        let (word, rest) = headline(report);
        lines.extend([format!("{word} {rest}"), run_identity(report)]);
        let violated = folder.as_ref().filter(|_| report.verdict == Verdict::Violation);
        let shrunk = violated.and_then(|folder| save_shrunk(simulator, &source.scenario(seed), seed, folder));
        lines.extend(shrunk.unwrap_or_else(|| explanation(Some(source), report, recording)));
    }
    lines.extend(run.advice(simulator, source));
    if let (Some(program), Some(folder)) = (simulator.system().program, folder) {
        lines.push(format!("Replay:  {program} replay {}", shell_quoted(&folder.to_string_lossy())));
    }
    lines.join("\n")
}

/// Shrinks a failure, and saves it as a regression test and as a page. Returns its explanation; `None` if it cannot be
/// shrunk or saved.
#[allow(clippy::disallowed_types, reason = "the clock ends the search, and no run sees it")]
fn save_shrunk(simulator: &Simulator, scenario: &Scenario, seed: u64, dir: &Path) -> Option<Vec<String>> {
    let started = std::time::Instant::now();
    let options = shrink::Options {
        simulator,
        jobs: NonZeroUsize::MIN,
        candidates: shrink::CANDIDATES.get(),
        stop: &|| SHRINK_TIME <= started.elapsed(),
        progress: &|_| {},
    };
    let shrunk = shrink::shrink(scenario, seed, &options).ok()?;
    let regression = shrunk.regression(simulator);
    let (report, recording) = simulator.run_recorded(&regression, shrunk.seed);
    let save = |name: &str, text: String| {
        fs::write(dir.join(name), text).ok().map(|()| shell_quoted(&dir.join(name).to_string_lossy()))
    };
    let mut lines =
        vec![String::new(), format!("Shrunk to {}:", shrunk.size), report.violation.as_ref()?.to_string()];
    lines.extend(explain(&report, &recording));
    lines.push(format!("View:    {}", save("shrunk.html", viewer::page(&regression, &report, &recording))?));
    lines.push(format!(
        "Keep:    copy {}, and test it with Sweep::file",
        save("shrunk.json", regression.to_short_json())?
    ));
    Some(lines)
}

fn seed_of_environment() -> Option<u64> {
    let text = std::env::var("SEAWORTHY_SEED").ok()?;
    let seed = text.parse();
    Some(
        seed.unwrap_or_else(|_| {
            panic!("SEAWORTHY_SEED must be a number, as in SEAWORTHY_SEED=7, not {text:?}")
        }),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::report::tests::{line, sample};
    use crate::engine::trace::Recording;
    use crate::scenario::parse;

    fn check(simulator: &Simulator, batches: &[Batch], out: &Path) -> Result<(), String> {
        super::check(simulator, batches, &DemandedMarks::default(), out)
    }

    fn scenario() -> Scenario {
        parse("sample.json", r#"{"name": "sample", "claim": "The result is that of the runner."}"#).unwrap()
    }

    fn batch(seeds: Range<u64>) -> Batch {
        Batch::new(Source::fixed("sample", scenario()), &seeds, None)
    }

    /// A system whose runs all end with this verdict.
    fn stub(verdict: Verdict) -> Simulator {
        Simulator::new(Default::default(), move |_, _, _| {
            let trace = vec![line(11, Some(2), "n2@3 ⇨ leader"), line(12, Some(1), "n1@3 ⇨ leader")];
            (sample(5, verdict), Recording { trace, ..Recording::default() })
        })
    }

    #[test]
    fn a_failure_names_the_property_the_seed_and_the_command() {
        let out = tempfile::tempdir().unwrap();
        let failure = check(&stub(Verdict::Violation), &[batch(5..9)], out.path()).unwrap_err();
        let shown = failure.replace(&*out.path().canonicalize().unwrap().to_string_lossy(), "OUT");
        insta::assert_snapshot!(shown, @r#"
            VIOLATION election_safety at 3.39s (step 12): n1@3 and n2@3 both lead
            seed 5 · scenario sample · fingerprint 00c0ffee00000005 · seaworthy 0.1.2

            Shrunk to 1 node, 0 faults, 0 operations, 0 events:
            election_safety at 3.39s (step 12): n1@3 and n2@3 both lead
              Property: At most one leader is ever elected in a term (Raft §5.2).
               0.011000s      11  n2@3 ⇨ leader
               0.012000s      12  n1@3 ⇨ leader
            View:    OUT/00c0ffee00000005/shrunk.html
            Keep:    copy OUT/00c0ffee00000005/shrunk.json, and test it with Sweep::file
            Replay:  SEAWORTHY_SEED=5 cargo test frontend::cargo_test::tests::a_failure_names_the_property_the_seed_and_the_command
            Replay:  seaworthy replay OUT/00c0ffee00000005
        "#);
        assert!(out.path().join("00c0ffee00000005/trace.jsonl.zst").is_file());
    }

    #[test]
    fn the_verdict_is_announced_before_the_run_is_saved_and_explained() {
        let (out, source, mut announced) = (tempfile::tempdir().unwrap(), batch(0..1).source, Vec::new());
        let saved = || fs::read_dir(out.path()).unwrap().count();
        let run = (&source, 5, Outcome::Finished(sample(5, Verdict::Expectation)));
        let mut announce = |line: &str| announced.push((line.to_owned(), saved()));
        failure_message(&stub(Verdict::Expectation), run, out.path(), &mut announce);
        assert_eq!(announced, [("sample seed 5: EXPECTATION missed: at 5s: a leader exists".to_owned(), 0)]);
        assert_eq!(saved(), 1);
    }

    #[test]
    fn without_an_artifact_the_command_names_the_seed() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let failure = check(&stub(Verdict::Violation), &[batch(5..9)], file.path()).unwrap_err();
        let last = failure.lines().last().unwrap();
        assert!(
            last.starts_with(
                "Replay:  SEAWORTHY_SEED=5 cargo test frontend::cargo_test::tests::without_an_artifact"
            ),
            "{last}"
        );
    }

    #[test]
    fn a_panic_before_the_run_is_reported_with_its_seed() {
        let out = tempfile::tempdir().unwrap();
        let runner = Simulator::new(Default::default(), |_, _, _| panic!("no disk"));
        let failure = check(&runner, &[batch(0..10)], out.path()).unwrap_err();
        assert!(
            failure.starts_with("PANIC in the simulator or the core: no disk")
                && failure.contains("\nseed 0 ")
        );
    }

    #[test]
    fn a_random_sweep_runs_the_mix() {
        let batches = batches(&stub(Verdict::Ok), Scenarios::Mix, &(1..3)).unwrap();
        let parts =
            batches.iter().map(|batch| (batch.source.argument(), batch.seeds.at(0), batch.seeds.len()));
        assert_eq!(
            Vec::from_iter(parts),
            [
                ("swarm", 1, 2),
                ("message-orders", 5, 10),
                ("transitions", 6, 12),
                ("staged", 56, 112),
                ("leader-changes", 12, 24),
                ("reconfigurations", 17, 34),
                ("aftermaths", 2, 4),
                ("storms", 1, 2)
            ]
        );
    }

    #[test]
    fn an_empty_sweep_is_an_error() {
        let out = tempfile::tempdir().unwrap();
        let check = |seeds| check(&stub(Verdict::Ok), &[batch(seeds)], out.path());
        assert_eq!(check(0..5), Ok(()));
        assert_eq!(check(3..3), Err("no seed to run: the range is empty".to_owned()));
        assert_eq!(std::fs::read_dir(out.path()).unwrap().count(), 0);
    }
}

//! Handles the suspects of a sweep, which are events that may be bugs but violate no property. It finds the new ones,
//! and saves a run for each.
//!
//! A suspect's run has passed, so there is no failure to save. Instead we repeat the run with the suspect's id in the scenario's
//! `fail_on_suspects`. That run fails at the suspect, so `replay`, `shrink` and `keep` treat it like any other saved failure.

use super::controls::compare_with_controls;
use super::known_runs::listed_id;
use crate::output::artifact::long_runs::WHOLE_HISTORY;
use crate::output::artifact::{self, SUSPECTS};
use crate::output::explanation::{Brief, Explanation};
use crate::scenarios::journal;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::{Source, Summary};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::safe_text::{path_argument, portable_path};
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::{RunReport, Suspect};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

impl Summary {
    /// The suspects that are not listed as known, the most likely bug first.
    pub fn new_suspects(&self) -> impl Iterator<Item = &Suspect> + Clone {
        self.suspects().iter().filter(|suspect| suspect.known.is_none())
    }

    pub fn suspects(&self) -> &[Suspect] {
        &self.reached.suspects.ranked
    }

    /// What happened in the saved run of a suspect; `None` if this process has not saved one.
    pub fn brief_of(&self, suspect: &Suspect) -> Option<&Brief> {
        self.briefs_of_suspects.get(&suspect.id)
    }

    /// Whether the user asked to fail for suspects, and there is a new one.
    pub(crate) fn fails_for_suspects(&self) -> bool {
        self.fail_on_suspects && self.new_suspects().next().is_some()
    }

    /// Marks the suspects that are listed as known causes. Their ids are removed from the known causes, which would
    /// otherwise report that they did not appear.
    pub fn mark_known_suspects(&mut self) {
        let mut listed = BTreeSet::new();
        for suspect in &mut self.reached.suspects.ranked {
            let Some(id) = listed_id(&self.known_causes, &suspect.id, suspect.former_id.as_slice()) else {
                continue;
            };
            suspect.known = Some(self.known_causes[&id].reason.clone());
            suspect.is_known_by_former_id = suspect.former_id.as_ref() == Some(&id);
            listed.insert(id);
        }
        self.known_causes.retain(|id, cause| 0 < cause.runs || !listed.contains(id));
    }

    /// The suspects of a run that this summary has not counted yet, and that the user has not listed.
    pub fn unseen_suspects<'r>(&self, report: &'r RunReport) -> impl Iterator<Item = &'r Suspect> {
        report.reached.suspects.ranked.iter().filter(|suspect| {
            self.suspects().iter().all(|seen| seen.id != suspect.id)
                && listed_id(&self.known_causes, &suspect.id, suspect.former_id.as_slice()).is_none()
        })
    }
}

/// Formats a suspect, for all text output formats.
pub struct SuspectText<'a> {
    pub suspect: &'a Suspect,
    /// The program name that the commands start with.
    pub program: &'a str,
    /// The number of runs in the sweep.
    pub runs: u64,
}

impl SuspectText<'_> {
    /// For example, `in 3 of 100 runs`.
    pub fn frequency(&self) -> String {
        let noun = if self.runs == 1 { "run" } else { "runs" };
        format!("in {} of {} {noun}", grouped(self.suspect.runs), grouped(self.runs))
    }

    /// Each command with its label. Without a saved run, the only command repeats the seed.
    pub fn commands(&self) -> Vec<(&'static str, String)> {
        let Self { suspect, program, .. } = self;
        match (&suspect.artifact, &suspect.argument, suspect.seed) {
            (Some(folder), ..) => vec![
                ("Replay:", format!("{program} replay {}", path_argument(folder))),
                ("Shrink:", format!("{program} shrink {}", path_argument(folder))),
            ],
            (None, Some(argument), Some(seed)) => {
                vec![("Run:", format!("{program} run {} --seed {seed}", path_argument(argument)))]
            }
            (None, ..) => Vec::new(),
        }
    }

    /// The headline, then the commands and the id on lines of their own.
    pub fn whole(&self) -> String {
        let commands = self.commands().into_iter().map(|(label, command)| format!("\n{label:8} {command}"));
        let Suspect { headline, id, .. } = self.suspect;
        format!("{headline} ({}){}\nSuspect: {id}", self.frequency(), String::from_iter(commands))
    }
}

/// Saves the runs that show suspects.
#[derive(Default)]
pub struct SuspectSources {
    /// The scenarios of those runs, by their arguments.
    sources: BTreeMap<String, Source>,
    /// The folder and brief of each run that was saved during the sweep, keyed by suspect id, argument and seed.
    saved_early: BTreeMap<(String, String, u64), (String, Brief)>,
    /// The first run that was saved. The report usually needs it again, and a server's run takes seconds to repeat.
    first_recorded: OnceCell<RecordedRun>,
}

struct RecordedRun {
    scenario: Scenario,
    report: RunReport,
    recording: Recording,
}

impl SuspectSources {
    /// Remembers a run's source if the run has a suspect.
    pub fn note(&mut self, source: &Source, report: &RunReport) {
        if !report.reached.suspects.ranked.is_empty() && !self.sources.contains_key(source.argument()) {
            self.sources.insert(source.argument().to_owned(), source.clone());
        }
    }

    /// Saves a noted run before the sweep ends, and returns its folder. [`save`](Self::save) tries again if that fails.
    pub fn save_early(
        &mut self,
        simulator: &Simulator,
        suspect: &Suspect,
        (argument, seed): (&str, u64),
        out: &Path,
    ) -> Option<String> {
        let wants_controls = || false;
        let (folder, brief) =
            self.save_one(simulator, suspect, (argument, seed), &out.join(SUSPECTS), &wants_controls).ok()?;
        self.saved_early.insert((suspect.id.clone(), argument.to_owned(), seed), (folder.clone(), brief));
        Some(folder)
    }

    /// Restores the suspects' sources for a resumed `summary`. Returns `None` if a suspect that this version found
    /// belongs to no batch.
    pub fn restored(summary: &Summary, batches: &[crate::sweep::Batch]) -> Option<Self> {
        let mut sources = Self::default();
        let examples =
            summary.suspects().iter().filter_map(|suspect| suspect.argument.as_ref().zip(suspect.seed));
        for (argument, seed) in examples {
            if let Some(source) = crate::sweep::source_in(batches, argument) {
                sources.sources.insert(argument.clone(), source.clone());
            } else if summary.earlier_version_of(argument, seed).is_none() {
                return None;
            }
        }
        Some(sources)
    }

    /// Saves a run for each new suspect below `out`, until `must_stop` returns true. Returns a warning for each that
    /// could not be saved.
    pub fn save(
        &self,
        simulator: &Simulator,
        summary: &mut Summary,
        out: &Path,
        must_stop: &dyn Fn() -> bool,
    ) -> Vec<String> {
        let mut warnings = Vec::new();
        let out = out.join(SUSPECTS);
        for position in 0..summary.suspects().len() {
            let suspect = &summary.suspects()[position];
            if suspect.known.is_some() {
                continue;
            }
            let (argument, seed) =
                suspect.argument.as_ref().zip(suspect.seed).expect("a sweep names each example");
            // Control runs are slow, so they are made only for the one suspect that the sweep's output explains in
            // full.
            let is_explained = summary.failures.is_empty() && summary.briefs_of_suspects.is_empty();
            let wants_controls = || is_explained && !must_stop();
            let mut saved = match self.saved_early.get(&(suspect.id.clone(), argument.clone(), seed)) {
                Some(saved) if !wants_controls() => Ok(saved.clone()),
                None if must_stop() => continue,
                _ => self.save_one(simulator, suspect, (argument, seed), &out, &wants_controls),
            };
            if saved.is_err()
                && let Some(version) = summary.earlier_version_of(argument, seed)
            {
                saved = match find_saved(simulator, suspect, &out) {
                    Some(folder) => Ok((folder, Brief::default())),
                    None => Err(format!("Seaworthy {version} made it, and this version does not repeat it")),
                };
            }
            match saved {
                Ok((folder, brief)) => {
                    summary.briefs_of_suspects.insert(suspect.id.clone(), brief);
                    summary.reached.suspects.ranked[position].artifact = Some(folder);
                }
                Err(why) => warnings.push(format!("the run of {} could not be saved: {why}", suspect.id)),
            }
        }
        warnings
    }

    /// Repeats a run so that it fails at the suspect, and saves it. Returns its folder and its brief.
    fn save_one(
        &self,
        simulator: &Simulator,
        suspect: &Suspect,
        (argument, seed): (&str, u64),
        out: &Path,
        wants_controls: &dyn Fn() -> bool,
    ) -> Result<(String, Brief), String> {
        let source = self.sources.get(argument).ok_or("its scenario no longer exists")?;
        let _journal_entry = journal::begin_named(source.argument(), seed);
        let mut scenario = source.scenario(seed).into_owned();
        scenario.fail_on_suspects.push(suspect.id.clone());
        let save = || {
            let (report, mut recording) = self.record(simulator, &scenario, seed);
            if report.violated() != Some(Property::SUSPECT) {
                return Err("repeating the run did not show it again".to_owned());
            }
            let folder =
                artifact::write(out, &scenario, &report, &recording).map_err(|error| error.to_string())?;
            let brief_of =
                |recording: &Recording| Explanation::new(&report, recording).brief(&report, recording);
            let brief_without_controls = brief_of(&recording);
            if wants_controls() {
                compare_with_controls(simulator, &scenario, &report, &mut recording);
            }
            // Ask again, because the sweep may have been stopped meanwhile. A control run that was cut short proves nothing.
            let brief = if wants_controls() { brief_of(&recording) } else { brief_without_controls };
            Ok((portable_path(folder), brief))
        };
        catch_panic(save).map_err(|panic| panic.to_string())?
    }

    /// Makes a recorded run, or returns the first one again if it has the same scenario and seed.
    fn record(&self, simulator: &Simulator, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
        if let Some(first) = self.first_recorded.get()
            && first.report.seed == seed
            && first.scenario == *scenario
        {
            return (first.report.clone(), first.recording.clone());
        }
        let (report, recording) =
            simulator.execute(RunRequest::new(scenario, seed).recorded_within(WHOLE_HISTORY));
        if report.violated() == Some(Property::SUSPECT) {
            self.first_recorded.get_or_init(|| RecordedRun {
                scenario: scenario.clone(),
                report: report.clone(),
                recording: recording.clone(),
            });
        }
        (report, recording)
    }
}

/// Searches `out` for the folder with the suspect's run, since a sweep's saved progress does not name it.
fn find_saved(simulator: &Simulator, suspect: &Suspect, out: &Path) -> Option<String> {
    let has_run = |folder: &PathBuf| {
        artifact::read(folder, simulator.system()).is_ok_and(|saved| {
            Some(saved.result.run.seed) == suspect.seed
                && saved.scenario.fail_on_suspects.contains(&suspect.id)
        })
    };
    out.read_dir().ok()?.flatten().map(|entry| entry.path()).filter(has_run).min().map(portable_path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::engine::report::Verdict;
    use seaworthy_engine::testing::{line, sample};
    use std::sync::atomic::{AtomicU64, Ordering};

    #[test]
    fn only_the_first_run_that_fails_at_a_suspect_is_reused() {
        let runs = AtomicU64::new(0);
        let simulator = Simulator::new(Default::default(), move |scenario, _, _| {
            let number = runs.fetch_add(1, Ordering::Relaxed) + 1;
            let mut report = sample(0, Verdict::Violation);
            if !scenario.fail_on_suspects.is_empty() {
                report.violation.as_mut().unwrap().property = Property::SUSPECT;
            }
            (report, Recording { trace: vec![line(number, None, "a step")], ..Recording::default() })
        });
        let sources = SuspectSources::default();
        // Each run writes its own number into its trace.
        let number_of_run = |suspects: &[&str], seed| {
            let fail_on_suspects = suspects.iter().map(ToString::to_string).collect();
            let scenario = Scenario { fail_on_suspects, ..Scenario::named("a", "It holds.") };
            let (report, recording) = sources.record(&simulator, &scenario, seed);
            assert_eq!(report.seed, seed);
            recording.trace[0].step
        };

        assert_eq!(number_of_run(&[], 7), 1);
        assert_eq!(number_of_run(&[], 7), 2, "a run without a suspect is not kept");
        assert_eq!(number_of_run(&["one"], 7), 3);
        assert_eq!(number_of_run(&["one"], 7), 3, "the first run with a suspect is reused");
        assert_eq!(number_of_run(&["one"], 8), 4, "another seed is another run");
        assert_eq!(number_of_run(&["other"], 7), 5, "another suspect is another run");
        assert_eq!(number_of_run(&["one"], 7), 3, "later runs don't replace the first");
    }
}

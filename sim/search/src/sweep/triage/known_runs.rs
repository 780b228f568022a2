//! Counts the runs that have failed for a known cause. Such a run is neither ok nor one of the failures of a [`Summary`], so that the
//! summary stays small however frequent the cause is.

use super::causes::with_lasting_error;
use crate::sweep::failures::cause_id::{EXACT, is_wordless};
use crate::sweep::failures::known_cause::{Form, KnownCause, KnownRun};
use crate::sweep::results::checks::violated_names;
use crate::sweep::{Failure, KnownFile, Outcome, Source, Summary, Tally};
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::engine::report::{Gap, RunReport};
use seaworthy_shared_types::server_counts::HiddenFailure;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the report as it was before its failure was withdrawn. A suite that also fails without faults leaves its run
/// undecided, but a user can still accept that failure by listing its id.
fn with_withdrawn_failure(report: &RunReport) -> Cow<'_, RunReport> {
    match report.reached.withdrawn_failure.as_deref() {
        Some(failed) => {
            Cow::Owned(RunReport { seed: report.seed, system: report.system.clone(), ..failed.clone() })
        }
        None => Cow::Borrowed(report),
    }
}

/// The id under which a user can list the failure that has left this run undecided.
pub(crate) fn id_of_withdrawn_failure(report: &RunReport) -> Option<String> {
    let outcome = Outcome::Finished(*report.reached.withdrawn_failure.clone()?);
    Failure::of(&report.scenario, "", report.seed, &outcome)?.cause_id()
}

impl KnownFile {
    /// Turns an undecided run back into a failure if the file lists that failure.
    pub fn restore_listed_failure(&self, outcome: Outcome) -> Outcome {
        match outcome {
            Outcome::Finished(report) if !report.fails() && self.covers(&report) => {
                Outcome::Finished(with_withdrawn_failure(&report).into_owned())
            }
            other => other,
        }
    }

    /// Whether a run has failed for a listed cause.
    pub fn covers(&self, report: &RunReport) -> bool {
        self.id_for(report).is_some()
    }

    /// The listed id that covers the failure of a run, as the file spells it.
    pub fn id_for(&self, report: &RunReport) -> Option<String> {
        let report = &*with_withdrawn_failure(report);
        if self.0.is_empty() || !report.fails() {
            return None;
        }
        let outcome = Outcome::Finished(report.clone());
        Failure::of(&report.scenario, "", report.seed, &outcome)?.id_in(&self.0)
    }

    /// A warning for each listed id that no longer matches anything, with the ids of the `failures` that it matched in
    /// 0.1.5.
    pub fn warnings(&self, failures: &[Failure]) -> Vec<String> {
        let warning = |id: &String| {
            let matched = failures.iter().filter(|failure| failure.older_ids().contains(id));
            let new = BTreeSet::from_iter(matched.filter_map(Failure::cause_id));
            let advice = match new.len() {
                0 => "Delete its line".to_owned(),
                1 => format!("If the failure is the bug that you know, replace it with {}", listed(new)),
                _ => format!("Replace it with the ids of the bugs that you know, among {}", listed(new)),
            };
            format!(
                "the known cause {id} matches nothing: 0.1.5 made it from an exit code alone, so it covered unrelated bugs. {advice}"
            )
        };
        self.0.keys().filter(|id| is_wordless(id)).map(warning).collect()
    }
}

impl Failure {
    /// The listed id that covers this failure. See [`listed_id`].
    fn id_in<T>(&self, listed: &BTreeMap<String, T>) -> Option<String> {
        listed_id(listed, &self.cause_id()?, &self.older_ids())
    }

    /// Describes how the run failed, in words that all runs of one form share.
    fn form_text(&self) -> String {
        let evidence = self.evidence();
        let mut text = if let Some(printed) = evidence.printed() {
            printed
        } else if let Some(message) = &evidence.message {
            message.clone()
        } else if evidence.templates.0.is_some() {
            "nothing is printed".to_owned()
        } else if let Some(found) = self.cause.violation() {
            evidence.rule_name(found.property).to_owned()
        } else {
            self.short_name()
        };
        if let Some(circumstances) = evidence.circumstances() {
            text = format!("{text} {circumstances}");
        }
        with_lasting_error(text, evidence.lasting_cause().as_deref())
    }
}

/// The most specific `listed` id that covers a failure with this current `id` and these `older` ones.
pub(crate) fn listed_id<T>(listed: &BTreeMap<String, T>, id: &str, older: &[String]) -> Option<String> {
    let mut spellings = [format!("{EXACT}{id}"), id.to_owned()].into_iter().chain(older.iter().cloned());
    spellings.find(|id| listed.contains_key(id) && !is_wordless(id))
}

impl KnownCause {
    fn of_run(failure: &Failure, steps: u64) -> Self {
        let names = failure.cause.violation().into_iter().flat_map(violated_names);
        let shortest = KnownRun {
            steps,
            argument: failure.argument.clone(),
            seed: failure.seed,
            artifact: failure.artifact.clone(),
        };
        let mut cause = Self { runs: 1, shortest: Some(shortest.clone()), ..Self::default() };
        cause.violated.extend(names.map(|name| (name.to_owned(), 1)));
        cause.places.extend(failure.evidence().place.clone());
        cause.forms.extend(failure.cause_id().map(|id| Form {
            id,
            text: failure.form_text(),
            from_rule_alone: failure.has_id_of_rule_alone(),
            runs: 1,
            shortest,
        }));
        cause
    }
}

impl Tally {
    /// The runs that have failed for a known cause.
    pub fn known(&self) -> u64 {
        self.runs.saturating_sub(self.ok + self.cutoffs + self.failed())
    }
}

impl Summary {
    /// Adds the causes of a file, and takes the runs of all known causes out of the failures.
    pub fn add_known(&mut self, file: &KnownFile) {
        for (id, reason) in &file.0 {
            self.known_causes.entry(id.clone()).or_default().reason.clone_from(reason);
        }
        // The failures are in the order of the scenarios, so each scenario takes the next ones. Those that are not known
        // are put back, along with their run numbers.
        let mut failures = std::mem::take(&mut self.failures).into_iter();
        for position in 0..self.scenarios.len() {
            let mut numbers = std::mem::take(&mut self.scenarios[position].failed_runs).into_iter();
            for failure in failures.by_ref().take(self.scenarios[position].tally.failed() as usize) {
                let number = numbers.next();
                let is_known = self.move_to_known(position, &failure);
                if !is_known {
                    self.scenarios[position].failed_runs.extend(number);
                    self.failures.push(failure);
                }
            }
        }
    }

    /// Counts a run of the batch at `position` that the added file [covers](KnownFile::covers).
    pub fn count_known_run(&mut self, position: usize, source: &Source, report: &RunReport) {
        let outcome = Outcome::Finished(with_withdrawn_failure(report).into_owned());
        self.count_run(position, (source.argument(), report.seed), &outcome);
        let failure =
            Failure::of(source.name(), source.argument(), report.seed, &outcome).expect("the run has failed");
        let is_known = self.move_to_known(position, &failure);
        assert!(is_known, "its cause is listed");
        // `count_run` has just listed it as a failed run.
        self.scenarios[position].failed_runs.pop();
    }

    /// The hidden failures that aren't known causes, each with its id.
    pub fn hidden_failures(&self) -> impl Iterator<Item = (&String, &HiddenFailure)> {
        let all = self.reached.sdk.iter().flat_map(|sdk| &sdk.hidden_failures);
        all.filter(|(id, hidden)| {
            let older = Vec::from_iter(hidden.older_ids.iter().chain(&hidden.former_id).cloned());
            listed_id(&self.known_causes, id, &older).is_none()
        })
    }

    /// Warns about each listed id that covers several current ids, because it may hide a bug that the user has never
    /// seen.
    pub fn doubts_of_coarse_ids(&self) -> impl Iterator<Item = Gap> {
        let of_failures = self
            .known_causes
            .iter()
            .flat_map(|(id, cause)| cause.forms.iter().map(move |form| (id, &form.id)));
        let of_suspects =
            self.suspects().iter().filter_map(|suspect| Some((suspect.outdated_id()?, &suspect.id)));
        let mut covered = BTreeMap::<_, BTreeSet<_>>::new();
        for (id, current) in of_failures.chain(of_suspects) {
            covered.entry(id).or_default().insert(current.clone());
        }
        covered.into_iter().filter(|(_, ids)| 1 < ids.len()).map(|(id, ids)| Gap {
            what: format!("the known cause {id} covers {} different ones", ids.len()),
            remedy: format!("Replace it with the ids of those that you know, among {}.", listed(ids)),
        })
    }

    /// If a counted failure has a known cause, moves it from the failure counts to that cause. Returns whether it did.
    fn move_to_known(&mut self, position: usize, failure: &Failure) -> bool {
        let Some(id) = failure.id_in(&self.known_causes) else { return false };
        let run = KnownCause::of_run(failure, self.size_of(failure));
        self.known_causes.entry(id).or_default().add(&run);
        // The failure proves that something was checked.
        self.reached.nothing_checked = self.reached.nothing_checked.and(Some(false));
        for tally in [&mut self.tally, &mut self.scenarios[position].tally] {
            let runs = if failure.cause.violation().is_some() {
                &mut tally.violations
            } else {
                &mut tally.expectations
            };
            *runs = runs.saturating_sub(1);
        }
        self.scenarios[position].note_unexercised();
        true
    }
}

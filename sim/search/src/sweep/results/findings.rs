//! Turns a summary into the findings that decide a command's verdict. To what the runs found, it adds what only the
//! whole command can know, such as an interruption.

use super::checks::Checks;
use super::unexercised::unexercised_in_search;
use crate::generators::{EACH_EXCHANGE, Generator};
use crate::scenarios::SystemDescription;
use crate::sweep::{Batch, KnownFile, Seeds, Source, Summary};
use seaworthy_engine::base::fault::counted_faults::injected_faults;
use seaworthy_engine::engine::report::{Extent, Findings, Gap, RunReport, gap_of_undecided_runs};

/// If at least this many random runs all stop at a known cause, that is no longer chance.
const KNOWN_RUNS_MIN: u64 = 5;

impl Summary {
    /// An empty summary of runs that are not part of a sweep's report.
    pub fn of_system(system: &SystemDescription, batches: &[Batch], known: &KnownFile) -> Self {
        let mut summary = Self::of(batches);
        summary.checks = Some(Checks::of(system));
        summary.add_known(known);
        summary
    }

    /// Stores in `report` the findings of a command that made just this run. Known causes apply only to its suspects,
    /// because a user who asks for a failing run wants to see it fail.
    pub fn conclude(&self, source: &Source, report: &mut RunReport) {
        let alone = self.of_one_run(source, report);
        for (suspect, marked) in report.reached.suspects.ranked.iter_mut().zip(alone.suspects()) {
            suspect.known.clone_from(&marked.known);
            suspect.is_known_by_former_id = marked.is_known_by_former_id;
        }
        report.reached.findings_of_command = Some(Box::new(alone.findings()));
    }

    /// The summary of a command with the same options that had made only this run.
    pub fn of_one_run(&self, source: &Source, report: &RunReport) -> Self {
        let mut alone = Self::of(&[Batch { source: source.clone(), seeds: Seeds::only(report.seed) }]);
        alone.checks = self.checks.clone().map(|checks| Checks { expected_violations: [].into(), ..checks });
        alone.known_causes.clone_from(&self.known_causes);
        alone.fail_on_suspects = self.fail_on_suspects;
        alone.count_report(0, source.argument(), report);
        alone.mark_known_suspects();
        alone
    }

    /// The new failures, the reasons to doubt the result, and what the runs left unexercised.
    pub fn findings(&self) -> Findings {
        let extent = self.extent();
        let mut findings = self.reached.findings();
        if let Extent::Search { runs } = extent {
            findings.unexercised = unexercised_in_search(&self.reached, runs);
        }
        findings.has_new_failure =
            0 < self.tally.failed() || self.hidden_failures().next().is_some() || self.fails_for_suspects();
        if 0 < self.tally.cutoffs {
            findings.doubts.insert(0, gap_of_undecided_runs(self.tally.cutoffs));
        }
        // A regression test that still shows its violation has checked what it was written for.
        if extent == Extent::Selection && self.has_accepted_violation() {
            findings.unexercised.clear();
        }
        findings.doubts.extend(self.doubts_of_coarse_ids());
        findings.doubts.extend(self.doubt_of_changed_files());
        if self.tally.runs < self.planned && self.interrupted {
            findings
                .doubts
                .push(Gap::new("the sweep was interrupted", "Run it again, with --resume to keep its runs."));
        }
        if self.tally.runs == 0 {
            findings.unexercised.push(Gap::new(
                "nothing was run",
                "Give the sweep at least one seed, and time for a whole run.",
            ));
        }
        // What one shard leaves out, another may exercise, so only `merge` can tell.
        if self.shard.is_none() {
            let of_sweep = self.ends_at_known_causes().into_iter().chain(self.unexercised_in_scenarios());
            findings.unexercised.splice(..0, of_sweep);
        }
        findings
    }

    /// Whether the runs amount to a random search. A single random run only repeats one seed, and `--exchanges` starts
    /// only the commands that it interrupts, so neither counts.
    fn extent(&self) -> Extent {
        let is_random =
            |name: &str| Generator::named(name).is_some_and(|generator| generator.name != EACH_EXCHANGE.name);
        let random = self.scenarios.iter().filter(|figures| is_random(&figures.argument));
        let runs = random.map(|figures| figures.tally.runs).sum();
        if 1 < runs && self.shard.is_none() { Extent::Search { runs } } else { Extent::Selection }
    }

    fn has_accepted_violation(&self) -> bool {
        0 < self.tally.known()
            || self.checks.as_ref().is_some_and(|checks| !checks.expected_violations.is_empty())
    }

    /// The gap for a search in which every run stopped at a known cause.
    pub(crate) fn ends_at_known_causes(&self) -> Option<Gap> {
        let Extent::Search { runs } = self.extent() else { return None };
        let is_certain = KNOWN_RUNS_MIN <= runs || injected_faults(&self.tally.faults) == 0;
        (self.tally.known() == self.tally.runs && is_certain).then(|| {
            Gap::new(
                "every run stopped at a known cause, which hides any later failure",
                "Fix that cause, or switch off its rule with --without.",
            )
        })
    }

    fn unexercised_in_scenarios(&self) -> impl Iterator<Item = Gap> {
        self.scenarios.iter().flat_map(|figures| figures.unexercised.iter().cloned())
    }
}

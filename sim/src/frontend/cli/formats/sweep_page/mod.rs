//! The result of a sweep as one HTML page, without a script and without a request to a network.
//!
//! It contains everything that `--all-rows` prints. Apart from the section on cost, it depends only on the runs. All text
//! from the user is escaped with [`Text`], and each list has a size limit, so that the page stays under 5 MB.

mod markup;
mod sections;
mod causes;
mod plot;

#[cfg(test)]
mod tests;

use crate::frontend::cli::description::sections::{
    application, checks, cost, coverage, faults, gaps, marks, problems, programs, scenarios, situations,
};
#[cfg(feature = "process")]
use crate::frontend::cli::description::sections::{code, log_lines};
use crate::frontend::cli::description::{Description, VerdictLine, counted, short_duration};
pub(crate) use causes::{CAUSES_MAX, Link, address_of_cause};
use markup::{LINE_MAX, NAME_MAX, Text, class_of, document};
use seaworthy_search::sweep::{CauseGroup, Summary};
use sections::Sections;

/// Everything that the page needs to know about a sweep.
pub(crate) struct SweepPage<'a> {
    /// The name of the system under test.
    pub(crate) system: &'a str,
    /// The version of the simulator that executed the runs.
    pub(crate) version: &'a str,
    /// The program name that suggested commands begin with.
    pub(crate) program: &'a str,
    pub(crate) summary: &'a Summary,
    /// The causes. The first failure of each is the one that explains it.
    pub(crate) causes: &'a [CauseGroup],
}

impl SweepPage<'_> {
    /// Renders the page. `links` point to the pages of the first causes.
    pub(crate) fn text(&self, links: &[Link]) -> String {
        let summary = self.summary;
        let description = &Description::with_program(summary, self.program);
        let runs_before = self.runs_before_failures();
        let (causes, shown) = causes::section(self, links, runs_before.as_deref());
        let mut sections = Sections::new();
        let findings = sections.markup(&[
            problems::hidden_failures(description),
            problems::suspects(description),
            gaps::of_sweep(summary),
            problems::known_causes(description),
        ]);
        let plot = runs_before
            .map_or_else(String::new, |runs_before| plot::section(self, description, &runs_before, shown));
        let details = sections.markup(&[
            problems::undecided(description),
            application::tests_of_sweep(summary),
            checks::of_sweep(description, &self.causes[..shown]),
            gaps::missing_checks(summary.missing_checks()),
            #[cfg(feature = "process")]
            log_lines::of_sweep(description),
            #[cfg(feature = "process")]
            code::of_sweep(summary),
            application::faults_of_services(&summary.reached),
            application::excused_exits(&summary.reached),
            situations::of_sweep(summary),
            coverage::of_sweep(description),
            scenarios::of_sweep(description),
            programs::of_sweep(summary, self.system),
            faults::of_sweep(description),
            marks::of_sweep(&summary.reached),
            cost::of_sweep(summary),
        ]);
        let title = format!("{}, {}", description.verdict.word, Text(self.system, NAME_MAX));
        document(
            &title,
            &[self.header(description), self.old_shards_notice(), causes, findings, plot, details].concat(),
        )
    }

    /// The page of the cause at this position, for a run that has no timeline. It links to the address `sweep`.
    pub(crate) fn text_of_cause(&self, position: usize, sweep: &str) -> String {
        document(&format!("cause {}", position + 1), &causes::report(self, position, sweep))
    }

    /// For each failure, the number of runs before it. Returns `None` for shards from a release that didn't record this.
    fn runs_before_failures(&self) -> Option<Vec<u64>> {
        let runs_before =
            Vec::from_iter(self.summary.scenarios.iter().flat_map(|figures| &figures.failed_runs).copied());
        (runs_before.len() == self.summary.failures.len()).then_some(runs_before)
    }

    fn header(&self, description: &Description<'_>) -> String {
        let Self { summary, causes, .. } = self;
        let VerdictLine { tone, word, rest } = &description.verdict;
        let class = class_of(*tone);
        let causes = if causes.is_empty() {
            String::new()
        } else {
            let noun = if summary.known_causes.is_empty() { "cause" } else { "new cause" };
            format!("; {}", counted(causes.len() as u64, noun))
        };
        let answers = match (summary.tally.operations.ok, summary.reached.test_counts()) {
            (0, Some(_)) => String::new(),
            (answers, _) => format!(" and {}", counted(answers, "answer")),
        };
        let reasons = description.doubt.iter().map(ToString::to_string).chain(summary.early_stop());
        let reasons = String::from_iter(reasons.map(|text| format!("<p>{}</p>\n", Text(&text, LINE_MAX))));
        format!(
            "<header><h1>Sweep of {}</h1>\n<p id=\"verdict\"><b class=\"{class}\">{word}</b>{}{causes}</p>\n{reasons}\
             <p class=\"faint\">{}{answers} in {} of virtual time · fingerprint {} · seaworthy {}</p></header>\n",
            Text(self.system, LINE_MAX),
            Text(rest, LINE_MAX),
            counted(summary.tally.steps, "step"),
            short_duration(summary.tally.virtual_time),
            summary.fingerprint,
            Text(self.version, NAME_MAX),
        )
    }

    /// Explains what the page is missing if the shards come from an older release. It is empty otherwise.
    fn old_shards_notice(&self) -> String {
        if self.summary.checks.is_some() {
            return String::new();
        }
        let excuses = if self.summary.reached.not_judged.is_counted() {
            "A violation that a scenario expects counts as held."
        } else {
            "They also do not say what was judged, so no check is shown as held."
        };
        format!(
            "<p id=\"lacks\">These shards were written by seaworthy {}. They do not record the \
             order of the runs, so failures are not plotted. They do not list the checks, so any check that held in \
             every run is missing. {excuses} \
             To run the commands, use that version with the same program or <code>--system</code> as the shards.</p>\n",
            Text(self.version, NAME_MAX)
        )
    }
}

//! The result of a sweep as one HTML page, without a script and without a request to a network.
//!
//! It contains everything that `--all-rows` prints. Apart from the section on its cost, it is a function of the runs. Each text of
//! a user goes through [`Text`], and each list has a limit in bytes, so that the page stays under 5 MB.

mod markup;
mod causes;
mod problems;
mod caveats;
mod plot;
mod application;
mod situations;
mod checks;
mod lists;
mod scenarios;
mod coverage;
#[cfg_attr(not(feature = "process"), path = "../../without_programs/page_features.rs")]
mod features;

#[cfg(test)]
mod tests;

use super::cpu_time_output;
use super::human_output::{counted, short_duration, speed};
use crate::frontend::cli::description::{Description, VerdictLine};
use crate::search::sweep::{CauseGroup, Summary};
pub(crate) use causes::{CAUSES_MAX, Link, address_of_cause};
use markup::{LINE_MAX, NAME_MAX, Prose, Text, class_of, document};

/// A sweep, with what its summary does not know.
pub(crate) struct SweepPage<'a> {
    /// The name of the system under test.
    pub(crate) system: &'a str,
    /// The version of the simulator that executed the runs.
    pub(crate) version: &'a str,
    /// What the commands begin with.
    pub(crate) program: &'a str,
    pub(crate) summary: &'a Summary,
    /// The first failure of each is the one that explains it.
    pub(crate) causes: &'a [CauseGroup],
}

impl SweepPage<'_> {
    /// The page. `links` lead to the pages of the first causes.
    pub(crate) fn text(&self, links: &[Link]) -> String {
        let description = &Description::with_program(self.summary, self.program);
        let numbers = self.numbers_of_failures();
        let (causes, shown) = causes::section(self, links, numbers.as_deref());
        let sections = [
            self.header(description),
            self.lacks(),
            causes,
            problems::hidden_failures(description),
            problems::suspects(description),
            caveats::not_tested(self),
            problems::known_causes(description),
            numbers.map_or_else(String::new, |numbers| plot::section(self, &numbers, shown)),
            problems::undecided(description),
            application::test_commands(self),
            checks::section(self, shown),
            features::log_lines(self),
            features::code(self),
            application::faults_of_services(self),
            application::excused_exits(self),
            situations::section(self),
            coverage::section(self),
            scenarios::section(self),
            lists::programs(self),
            lists::faults(self),
            lists::marks(self.summary),
            self.cost(),
        ];
        document(
            &format!("{}, {}", description.verdict.word, Text(self.system, NAME_MAX)),
            &sections.concat(),
        )
    }

    /// The page of the cause at this position, for a run that has no timeline. It links to the address `sweep`.
    pub(crate) fn text_of_cause(&self, position: usize, sweep: &str) -> String {
        document(&format!("cause {}", position + 1), &causes::report(self, position, sweep))
    }

    /// For each failure, the number of runs before it; `None` for the shards of a release that has not noted that.
    fn numbers_of_failures(&self) -> Option<Vec<u64>> {
        let numbers =
            Vec::from_iter(self.summary.scenarios.iter().flat_map(|figures| &figures.failed_runs).copied());
        (numbers.len() == self.summary.failures.len()).then_some(numbers)
    }

    fn is_raft(&self) -> bool {
        self.summary.checks.as_ref().is_none_or(|checks| checks.is_raft)
    }

    fn header(&self, description: &Description<'_>) -> String {
        let Self { summary, causes, .. } = self;
        let VerdictLine { tone, word, rest } = &description.verdict;
        let class = class_of(*tone);
        let causes = if causes.is_empty() {
            String::new()
        } else {
            format!(
                "; {}",
                counted(
                    causes.len() as u64,
                    if summary.known_causes.is_empty() { "cause" } else { "new cause" }
                )
            )
        };
        let answers = match (summary.tally.operations.ok, application::test_counts(self)) {
            (0, Some(_)) => String::new(),
            (answers, _) => format!(" and {}", counted(answers, "answer")),
        };
        let reasons = description.doubt.iter().map(ToString::to_string).chain(summary.early_stop());
        let reasons = String::from_iter(reasons.map(|text| format!("<p>{}</p>\n", Prose(&text, LINE_MAX))));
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

    /// The only section that depends on the machine.
    fn cost(&self) -> String {
        let cpu_time = cpu_time_output::rows(&self.summary.cpu_seconds).into_iter().map(|(title, parts)| {
            format!("<p>{} {}</p>\n", title.trim_start(), Prose(&parts.join(" "), LINE_MAX))
        });
        format!(
            "<section id=\"cost\"><h2>Cost</h2>\n<p>Simulated {}</p>\n{}</section>\n",
            speed(self.summary),
            String::from_iter(cpu_time),
        )
    }

    fn lacks(&self) -> String {
        if self.summary.checks.is_some() {
            return String::new();
        }
        let excuses = match self.summary.reached.not_judged.is_counted() {
            true => "A violation that a scenario expects counts as held.",
            false => "They also do not say what was judged, so no check is shown as held.",
        };
        format!(
            "<p id=\"lacks\" class=\"warnings\">These shards were written by seaworthy {}. They do not record the \
             order of the runs, so failures are not plotted. They do not list the checks, so any check that held in \
             every run is missing. {excuses} \
             To run the commands, use that version with the same program or <code>--system</code> as the shards.</p>\n",
            Text(self.version, NAME_MAX)
        )
    }
}

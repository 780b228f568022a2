//! The tables of the properties, assertions and rules, with the runs in which each has held, was violated or was not judged.

use super::SweepPage;
use super::application::test_counts;
use super::markup::{NAME_MAX, Prose, Text, list_within};
use crate::base::missing_checks::MissingChecks;
use crate::base::property::TABLE;
use crate::base::serialized_name::serialized_name;
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::grouped;
use crate::frontend::cli::formats::human_output::counted;
use crate::output::explanation::statement_for;
use crate::search::sweep::CheckResult;

/// Of each table.
const BYTES_MAX: usize = 400_000;
/// The most causes to which a row links.
const LINKS_MAX: usize = 10;

const HEAD: &str = "<table><thead><tr><th>Name</th><th>Result</th><th class=\"number\">Held</th><th class=\"number\">Violated</th>\
                    <th class=\"number\">Not judged</th><th class=\"remarks\">Remarks</th></tr></thead><tbody>";

/// The result over all runs, in the order of the rows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Violated,
    NotJudged,
    Held,
}

impl Verdict {
    fn of(result: &CheckResult<'_>) -> Self {
        match result.held {
            _ if 0 < result.violated => Self::Violated,
            Some(0) if 0 < result.expected => Self::Violated,
            None | Some(0) => Self::NotJudged,
            Some(_) => Self::Held,
        }
    }
}

/// The first `shown` causes are on the page.
pub(super) fn section(page: &SweepPage<'_>, shown: usize) -> String {
    let mut results = page.summary.check_results();
    if let Some(tests) = test_counts(page) {
        // Test commands have a table of their own, and an application that has them need not state facts.
        let is_unused = |result: &CheckResult<'_>| {
            result.name == "facts_agree" && Verdict::of(result) == Verdict::NotJudged
        };
        results.retain(|result| !tests.commands.contains_key(result.name) && !is_unused(result));
    }
    // The user's own checks come before the built-in ones.
    results.sort_shared_by_key(|result| (Verdict::of(result), statement(page, result).is_some()));
    let (rules, properties): (Vec<_>, Vec<_>) = results.iter().partition(|result| result.rule.is_some());
    let table = |results: &[&CheckResult<'_>]| {
        list_within(
            BYTES_MAX,
            HEAD,
            results.iter().map(|result| row(page, result, shown)),
            "</tbody></table>",
        )
    };
    let tally = &page.summary.tally;
    let without_verdict = match tally.panics + tally.not_deterministic {
        0 => String::new(),
        runs => format!(
            " They exclude {} that panicked in the simulator or could not be reproduced.",
            counted(runs, "run")
        ),
    };
    let rules = match rules.is_empty() {
        true => String::new(),
        false => format!(
            "<details id=\"rules\"><summary>Their rules: {}</summary>\n<p class=\"faint\">A rule counts as held in \
             every run that judged its property without breaking the rule, even if the situation it covers never \
             came up.</p>\n{}</details>\n",
            totals(&rules),
            table(&rules)
        ),
    };
    let missing = page
        .summary
        .missing_checks()
        .iter()
        .map(|group| format!("<li>{}</li>\n", Prose(&group.text(), usize::MAX)));
    let head = format!("<p>The {}:</p>\n<ul id=\"missing\">", MissingChecks::TITLE);
    let missing = list_within(BYTES_MAX, &head, missing, "</ul>");
    format!(
        "<section id=\"checks\"><h2>Properties and assertions</h2>\n<p>{}. <span class=\"faint\">The columns count runs.\
         {without_verdict} A run judges a check only if something in it could have violated the check.</span></p>\n{}{rules}{missing}</section>\n",
        totals(&properties),
        table(&properties),
    )
}

fn totals(results: &[&CheckResult<'_>]) -> String {
    let count =
        |verdict| grouped(results.iter().filter(|result| Verdict::of(result) == verdict).count() as u64);
    let [violated, not_judged, held] = [Verdict::Violated, Verdict::NotJudged, Verdict::Held].map(count);
    format!("{violated} violated, {not_judged} not judged, {held} held")
}

/// `None` for a custom property or an assertion.
fn statement(page: &SweepPage<'_>, result: &CheckResult<'_>) -> Option<String> {
    let property = || {
        TABLE
            .iter()
            .find(|row| row.name == result.name)
            .map(|row| statement_for(row.property, page.is_raft()))
    };
    result.rule.map(|rule| rule.statement.to_owned()).or_else(property)
}

fn row(page: &SweepPage<'_>, result: &CheckResult<'_>, shown: usize) -> String {
    let (class, word) = match Verdict::of(result) {
        Verdict::Violated if result.violated == 0 => ("unsure", "violated on purpose"),
        Verdict::Violated => ("bad", "violated"),
        Verdict::NotJudged => ("unsure", "not judged"),
        Verdict::Held => ("good", "held"),
    };
    let statement = statement(page, result).unwrap_or_else(|| "A check defined by the system.".to_owned());
    // Most checks hold, and their rows should be short.
    let below = if Verdict::of(result) == Verdict::Held {
        String::new()
    } else {
        format!("<small>{}</small>", Prose(&statement, usize::MAX))
    };
    let is_counted = page.summary.reached.not_judged.is_counted();
    let counts =
        [result.held, Some(result.violated), is_counted.then(|| result.not_judged())].map(
            |runs| match runs {
                None => "<td class=\"number faint\">unknown</td>".to_owned(),
                Some(0) => "<td class=\"number faint\">0</td>".to_owned(),
                Some(runs) => format!("<td class=\"number\">{}</td>", grouped(runs)),
            },
        );
    format!(
        "<tr><th><span class=\"name\" title=\"{}\">{}</span>{below}</th><td class=\"{class}\">{word}</td>{}<td class=\"remarks\">{}</td></tr>\n",
        tooltip(&statement),
        Text(result.name, NAME_MAX),
        counts.concat(),
        remarks(page, result, shown).join(", "),
    )
}

/// A tooltip cannot set a name as code.
fn tooltip(text: &str) -> String {
    Text(&text.replace('`', ""), usize::MAX).to_string()
}

/// The causes that violate a check, its expected violations, and its excuses.
fn remarks(page: &SweepPage<'_>, result: &CheckResult<'_>, shown: usize) -> Vec<String> {
    let violates = |position: &usize| {
        let cause = &page.causes[*position];
        let found = page.summary.failures[cause.failures[0]].cause.violation();
        cause.rule == Some(result.name) || found.is_some_and(|found| found.property.name() == result.name)
    };
    let link = |position: usize| format!("<a href=\"#cause-{0}\">cause {0}</a>", position + 1);
    let mut remarks =
        Vec::from_iter((0..shown).filter(|_| 0 < result.violated).filter(violates).take(LINKS_MAX).map(link));
    if 0 < result.expected {
        remarks.push(format!("violated on purpose ({})", grouped(result.expected)));
    }
    remarks.extend(result.excuses.iter().map(|(excuse, runs)| {
        let hint = format!("{}: {} {}", serialized_name(excuse), excuse.meaning(), excuse.advice());

        format!(
            "<span title=\"{}\">{} ({})</span>",
            tooltip(&hint),
            Text(excuse.words(), usize::MAX),
            grouped(*runs)
        )
    }));
    remarks
}

//! The report section that lists each property, assertion and rule, with the number of runs in which it held, was
//! violated or was not judged.

use crate::frontend::cli::description::{Block, Cell, Column, Description, Section, Table, Tone, counted};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::property::TABLE;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_search::output::explanation::statement_for;
use seaworthy_search::sweep::{CauseGroup, CheckResult, Summary, Tally};

/// The maximum number of causes that a row links to.
const LINKS_MAX: usize = 10;

const COLUMNS: [(&str, Column); 6] = [
    ("name", Column::Name),
    ("result", Column::Words),
    ("held", Column::Figure),
    ("violated", Column::Figure),
    ("not judged", Column::Figure),
    ("remarks", Column::Remarks),
];

const LEGEND_OF_RULES: &str = "A rule counts as held in every run that judged its property without breaking the rule, even if \
                               the situation it covers never came up.";

/// A check's result over all runs. The table's rows are sorted in this order.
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

/// Builds the section. Each row links to the `causes` that violate its check.
pub(crate) fn of_sweep(description: &Description<'_>, causes: &[CauseGroup]) -> Section {
    let summary = description.summary;
    let mut results = summary.check_results();
    if let Some(tests) = summary.reached.test_counts() {
        // Test commands have a table of their own, and an application that has them need not state facts.
        let is_unused = |result: &CheckResult<'_>| {
            result.name == "facts_agree" && Verdict::of(result) == Verdict::NotJudged
        };
        results.retain(|result| !tests.commands.contains_key(result.name) && !is_unused(result));
    }
    // Among checks with the same verdict, the user's own come before the built-in ones.
    let is_built_in = |result: &CheckResult<'_>| statement(description, result).is_some();
    results.sort_shared_by_key(|result| (Verdict::of(result), is_built_in(result)));
    let (rules, properties): (Vec<_>, Vec<_>) = results.iter().partition(|result| result.rule.is_some());
    let table = |results: &[&CheckResult<'_>]| {
        Block::table(Table::new(COLUMNS, results.iter().map(|result| row(description, result, causes))))
    };
    let blocks = [
        table(&properties).title(totals(&properties)).legend(legend(&summary.tally)),
        table(&rules)
            .id("rules")
            .folded_under(format!("Their rules: {}", totals(&rules)))
            .legend(LEGEND_OF_RULES),
    ];
    Section::new("checks", "Properties and assertions", blocks)
}

fn legend(tally: &Tally) -> String {
    let without_verdict = match tally.panics + tally.not_deterministic {
        0 => String::new(),
        runs => format!(
            " They exclude {} that panicked in the simulator or could not be reproduced.",
            counted(runs, "run")
        ),
    };
    format!(
        "The columns count runs.{without_verdict} A run judges a check only if something in it could have violated the check."
    )
}

fn totals(results: &[&CheckResult<'_>]) -> String {
    let count =
        |verdict| grouped(results.iter().filter(|result| Verdict::of(result) == verdict).count() as u64);
    let violated = count(Verdict::Violated);
    let not_judged = count(Verdict::NotJudged);
    let held = count(Verdict::Held);
    format!("{violated} violated, {not_judged} not judged, {held} held")
}

/// What a built-in property or rule demands. Returns `None` for a custom property or an assertion.
fn statement(description: &Description<'_>, result: &CheckResult<'_>) -> Option<String> {
    if let Some(rule) = result.rule {
        return Some(rule.statement.to_owned());
    }
    let row = TABLE.iter().find(|row| row.name == result.name)?;
    Some(statement_for(row.property, description.is_raft))
}

fn row(description: &Description<'_>, result: &CheckResult<'_>, causes: &[CauseGroup]) -> Vec<Cell> {
    let verdict = match Verdict::of(result) {
        Verdict::Violated if result.violated == 0 => Cell::toned(Tone::Unsure, "violated on purpose"),
        Verdict::Violated => Cell::toned(Tone::Bad, "violated"),
        Verdict::NotJudged => Cell::toned(Tone::Unsure, "not judged"),
        Verdict::Held => Cell::toned(Tone::Good, "held"),
    };
    let hint = without_backticks(
        statement(description, result).as_deref().unwrap_or("A check defined by the system."),
    );
    // A check that held only gets the hint, because most checks hold, and their rows should be short.
    let note = if Verdict::of(result) == Verdict::Held { String::new() } else { hint.clone() };
    let runs = |count: Option<u64>| count.map_or_else(|| Cell::toned(Tone::Faint, "unknown"), Cell::count);
    let is_counted = description.summary.reached.not_judged.is_counted();
    vec![
        Cell { note, hint, ..Cell::new(result.name) },
        verdict,
        runs(result.held),
        Cell::count(result.violated),
        runs(is_counted.then(|| result.not_judged())),
        Cell { remarks: remarks(description.summary, result, causes), ..Cell::default() },
    ]
}

/// Removes the backticks from one of our sentences, because notes and hints can't format code.
fn without_backticks(sentence: &str) -> String {
    sentence.replace('`', "")
}

/// The causes that violate a check, its expected violations, and its excuses.
fn remarks(summary: &Summary, result: &CheckResult<'_>, causes: &[CauseGroup]) -> Vec<Cell> {
    let violates = |cause: &CauseGroup| {
        let found = summary.failures[cause.failures[0]].cause.violation();
        cause.rule == Some(result.name) || found.is_some_and(|found| found.property.name() == result.name)
    };
    let violating = (1..).zip(causes).filter(|(_, cause)| 0 < result.violated && violates(cause));
    let link =
        |number: usize| Cell { link: format!("cause-{number}"), ..Cell::new(format!("cause {number}")) };
    let mut remarks = Vec::from_iter(violating.take(LINKS_MAX).map(|(number, _)| link(number)));
    if 0 < result.expected {
        remarks.push(Cell::new(format!("violated on purpose ({})", grouped(result.expected))));
    }
    remarks.extend(result.excuses.iter().map(|(excuse, runs)| Cell {
        hint: without_backticks(&format!(
            "{}: {} {}",
            serialized_name(excuse),
            excuse.meaning(),
            excuse.advice()
        )),
        ..Cell::new(format!("{} ({})", excuse.words(), grouped(*runs)))
    }));
    remarks
}

//! Lays out a sweep's causes for the one-screen report. Each gets a headline, a few steps, its id, and a command that
//! reproduces it.

use super::Screen;
use super::row_budget::{RowBudget, paragraph, rows_of_all};
use crate::frontend::cli::description::{Description, Problem};
use crate::frontend::cli::formats::human_output::{cause_lines, counted};
use crate::frontend::cli::formats::text::style_of;
use crate::frontend::cli::terminal::output::{BAD, FAINT, is_quiet};
use seaworthy_engine::base::text::program::program;
use seaworthy_log_parsers::printable;
use seaworthy_search::output::explanation::{Brief, ShownStep};
use seaworthy_search::sweep::{CauseGroup, Summary};

/// The maximum number of causes to show. The rest are only counted.
const CAUSES_MAX: usize = 10;

/// The rows that a cause gets for its headline, even if that makes the screen longer.
const HEADLINE_ROWS_MIN: usize = 2;

/// The maximum number of rows for each part of a cause.
const HEADLINE_ROWS: usize = 5;
const DETAIL_ROWS: usize = 5;
const NOTE_ROWS: usize = 6;
const STEP_ROWS: usize = 3;
const FIRST_ID_ROWS: usize = 2;
const FURTHER_ID_ROWS: usize = 4;
const RUN_ROWS: usize = 1;

/// The maximum number of rows for each line of a list that doesn't fit as a whole.
const CLIPPED_LINE_ROWS: usize = 2;

/// The row for the `…` that stands for the omitted lines of such a list.
const OMISSION_ROWS: usize = 1;

/// The indentation of a sentence.
const INDENT: &str = "  ";

/// The rows that are reserved for the details, however long the summary of what happened is.
const DETAIL_ROWS_BESIDE_LEAD: usize = 3;

const STEPS_MAX: usize = 8;

const FULL_REPORT: &str =
    "`replay` shows the full report, `shrink` makes this run small, and `keep` makes it a test.";

/// The parts of one cause, before they are fitted into the available rows.
pub(super) struct Cause {
    /// The first line, and then details such as a stack.
    headline: Vec<String>,
    /// A line that identifies the run, and says how many others are like it.
    run: Option<String>,
    brief: Option<Brief>,
    /// The line with its id, and then those with further ids and remarks on them.
    ids: Vec<String>,
    /// `None` for a suspect from a shard that does not name its run.
    command: Option<String>,
    is_saved: bool,
}

/// The causes to show: the failures if there are any, or else the suspects.
pub(super) fn all(screen: &Screen<'_>, description: &Description<'_>) -> Vec<Cause> {
    let summary = screen.summary;
    if !description.has_failures() {
        let suspects = description.suspects.iter().zip(summary.new_suspects());
        return suspects
            .map(|(problem, suspect)| Cause::of_suspect(problem, summary.brief_of(suspect)))
            .collect();
    }
    let failures = screen.causes.iter().enumerate();
    let failures =
        failures.map(|(position, group)| Cause::of_failure(group, screen.briefs.get(position), summary));
    let hidden = description
        .hidden_failures
        .iter()
        .map(|problem| Cause::new(problem, &format!(", {}:", problem.frequency)));
    failures.chain(hidden).collect()
}

/// Divides the remaining rows among the causes. Even if there are many, each gets its headline, its id and its command.
pub(super) fn lines(causes: &[Cause], budget: &mut RowBudget) -> Vec<String> {
    let shown = &causes[..causes.len().min(CAUSES_MAX)];
    let mut lines = Vec::new();
    if shown.len() < causes.len() {
        let text = format!("These are the first {CAUSES_MAX} of {} causes (see --all-rows).", causes.len());
        lines.extend(budget.force(vec![text]));
    }
    for (position, cause) in shown.iter().enumerate() {
        let share = (budget.rows() / (shown.len() - position)).max(cause.least_rows());
        let is_alone = causes.len() == 1;
        lines.extend(budget.force(cause.lines(&mut RowBudget::new(share), is_alone)));
    }
    lines
}

impl Cause {
    /// `after_word` stands between the problem's word and its headline.
    fn new(problem: &Problem, after_word: &str) -> Self {
        let style = style_of(problem.tone);
        let labelled = |(label, text): &(&str, String)| format!("{label:8} {text}");
        Self {
            headline: headline(&format!("{style}{}{style:#}{after_word}", problem.word), &problem.headline),
            run: None,
            brief: None,
            ids: problem.id.iter().map(labelled).collect(),
            command: problem.commands.first().map(labelled),
            is_saved: problem.is_saved,
        }
    }

    fn of_failure(group: &CauseGroup, brief: Option<&Brief>, summary: &Summary) -> Self {
        let failure = &summary.failures[group.failures[0]];
        let others = match group.failures.len() {
            1 => String::new(),
            runs => format!(" · same {} in {}", group.shared, counted(runs as u64, "run")),
        };
        Self {
            run: Some(format!("seed {} · scenario {}{others}", failure.seed, failure.scenario)),
            brief: brief.cloned(),
            ids: cause_lines(group),
            ..Self::new(&Problem::of_cause(group, summary, program()), "")
        }
    }

    fn of_suspect(problem: &Problem, brief: Option<&Brief>) -> Self {
        let mut brief = brief.cloned();
        // Keep only the facts. A run continues after a suspect, so its last steps say nothing about the suspect.
        if let Some(brief) = &mut brief {
            brief.steps.retain(|(_, step)| step.is_fact);
        }
        let run =
            format!("{} · probably a bug; if it is harmless, list its id in --known", problem.frequency);
        Self { run: Some(run), brief, ..Self::new(problem, "") }
    }

    /// The minimum rows for a cause: an empty line, the headline, the id and the command.
    pub(super) fn least_rows(&self) -> usize {
        1 + HEADLINE_ROWS_MIN + rows_of_all(&self.first_id()) + rows_of_all(self.command.as_slice())
    }

    fn first_id(&self) -> Vec<String> {
        self.ids.first().map_or_else(Vec::new, |line| RowBudget::new(FIRST_ID_ROWS).line(line, FIRST_ID_ROWS))
    }

    /// Allocates rows to the parts in order of importance, and then returns them in reading order.
    fn lines(&self, budget: &mut RowBudget, is_alone: bool) -> Vec<String> {
        let gap = budget.force(vec![String::new()]);
        let command = budget.force(Vec::from_iter(self.command.clone()));
        let id = budget.force(self.first_id());
        let headline = budget.line(&self.headline[0], HEADLINE_ROWS);
        let faint = |text: &str| format!("{FAINT}{}{FAINT:#}", printable(text, usize::MAX));
        let run = self.run.as_ref().map_or_else(Vec::new, |text| budget.line(&faint(text), RUN_ROWS));
        let further_ids = fitting_lines(self.ids.get(1..).unwrap_or_default(), FURTHER_ID_ROWS, budget);
        let brief = if is_quiet() { None } else { self.brief.as_ref() };
        let details = &self.headline[1..];
        let reserved_for_details = rows_of_all(details).min(DETAIL_ROWS_BESIDE_LEAD);
        let lead = match brief {
            Some(brief) => budget.all_but(reserved_for_details, |budget| sentences(&brief.lead, budget)),
            None => Vec::new(),
        };
        let details = fitting_lines(details, DETAIL_ROWS, budget);
        let has_hint = is_alone && self.is_saved && !is_quiet();
        let hint = if has_hint { budget.take(vec![faint(FULL_REPORT)]) } else { Vec::new() };
        let steps = brief.map_or_else(Vec::new, |brief| notes_and_steps(brief, budget));
        [gap, headline, details, run, lead, steps, hint, id, further_ids, command].concat()
    }
}

fn headline(start: &str, text: &str) -> Vec<String> {
    let first = printable(text.lines().next().unwrap_or_default(), usize::MAX);
    [vec![format!("{start} {first}")], further_lines(text)].concat()
}

/// Takes as many lines as fit into `max_rows`. The last is always included, because it says how a stack or a test ended.
fn fitting_lines(lines: &[String], max_rows: usize, budget: &mut RowBudget) -> Vec<String> {
    let Some((last, others)) = lines.split_last() else { return Vec::new() };
    budget.at_most(max_rows, |budget| {
        if rows_of_all(lines) <= budget.rows() {
            return budget.force(lines.to_vec());
        }
        let last = budget.line(last, CLIPPED_LINE_ROWS);
        let first = budget.all_but(OMISSION_ROWS, |budget| {
            Vec::from_iter(others.iter().flat_map(|line| budget.line(line, CLIPPED_LINE_ROWS)))
        });
        let omission =
            if first.len() < others.len() { budget.take(vec!["  …".into()]) } else { Vec::new() };
        [first, omission, last].concat()
    })
}

/// Allocates rows first to the steps that prove the failure, then to the notes, and then to the steps that led to it.
fn notes_and_steps(brief: &Brief, budget: &mut RowBudget) -> Vec<String> {
    let steps = &brief.steps[..brief.steps.len().min(STEPS_MAX)];
    let (facts, earlier_steps) = steps.split_at(steps.iter().take_while(|(_, step)| step.is_fact).count());
    let mut shown = fitting_steps(facts, budget);
    let notes = budget.at_most(NOTE_ROWS, |budget| whole_sentences(&brief.notes, budget));
    shown.extend(fitting_steps(earlier_steps, budget));
    shown.sort_by_key(|(position, _)| *position);
    notes.into_iter().chain(shown.into_iter().flat_map(|(_, lines)| lines)).collect()
}

/// Lays out the summary of what happened. The first text is shortened if necessary, and its later lines are a table of steps.
fn sentences(texts: &[String], budget: &mut RowBudget) -> Vec<String> {
    let Some((first, others)) = texts.split_first() else { return Vec::new() };
    let table = further_lines(first);
    let opening = first.lines().next().unwrap_or_default();
    let reserved_for_table = table.len().min(budget.rows() / 2);
    let opening = budget
        .all_but(reserved_for_table, |budget| budget.paragraph(INDENT, INDENT.len(), opening, usize::MAX));
    if opening.is_empty() {
        return opening;
    }
    [opening, fitting_lines(&table, usize::MAX, budget), whole_sentences(others, budget)].concat()
}

/// The texts that fit without being shortened.
fn whole_sentences(texts: &[String], budget: &mut RowBudget) -> Vec<String> {
    let lines = |text: &String| {
        let opening = printable(text.lines().next().unwrap_or_default(), usize::MAX);
        [paragraph(INDENT, INDENT.len(), &opening), further_lines(text)].concat()
    };
    texts.iter().flat_map(|text| budget.take(lines(text))).collect()
}

fn further_lines(text: &str) -> Vec<String> {
    let lines = text.lines().skip(1).map(|line| printable(line, usize::MAX));
    lines.filter(|line| !line.is_empty()).map(|line| format!("  {line}")).collect()
}

/// The lines of each step, with its position in the run, until one doesn't fit.
fn fitting_steps(steps: &[(usize, ShownStep)], budget: &mut RowBudget) -> Vec<(usize, Vec<String>)> {
    let mut fitting = Vec::new();
    for (position, step) in steps {
        let mut lines = budget.take(step_lines(step));
        let Some(first) = lines.first_mut() else { break };
        if step.is_fact {
            *first = format!("{BAD}{first}{BAD:#}");
        }
        fitting.push((*position, lines));
    }
    fitting
}

fn step_lines(step: &ShownStep) -> Vec<String> {
    const HANGING_INDENT: usize = 3;
    let columns = step.columns();
    let input = step.message.iter().map(|message| format!("; input: {message}"));
    let text = step.text.clone() + &String::from_iter(input);
    RowBudget::new(STEP_ROWS).paragraph(&columns, columns.len() + HANGING_INDENT, &text, STEP_ROWS)
}

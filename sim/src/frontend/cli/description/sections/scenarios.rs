//! The report section with a table of statistics for each scenario and generator.

use crate::frontend::cli::description::{
    Block, Cell, Column, Description, Section, Table, Tone, counted, short_duration,
};
use seaworthy_engine::base::fault::counted_faults::injected_faults;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_search::sweep::{ScenarioFigures, Summary, Tally};

/// A column of the table: its heading, its kind, and the function that computes its cells.
type Figure = (&'static str, Column, fn(&Tally) -> Cell);

const FIGURES: [Figure; 9] = [
    ("runs", Column::Figure, |tally| Cell::count(tally.runs)),
    ("failed", Column::Figure, |tally| runs_with(Tone::Bad, tally.failed())),
    ("known", Column::Figure, |tally| runs_with(Tone::Unsure, tally.known())),
    ("undecided", Column::Figure, |tally| runs_with(Tone::Unsure, tally.cutoffs)),
    ("steps", Column::Figure, |tally| Cell::amount(tally.steps)),
    ("time", Column::Figure, |tally| Cell::new(short_duration(tally.virtual_time))),
    ("elections", Column::Figure, |tally| Cell::amount(tally.elections)),
    ("faults", Column::Figure, |tally| Cell::amount(injected_faults(&tally.faults))),
    ("answers", Column::FurtherFigure, |tally| Cell::amount(tally.operations.ok)),
];

pub(crate) fn of_sweep(&Description { summary, is_raft, .. }: &Description<'_>) -> Section {
    let is_needed = |(heading, ..): &Figure| match *heading {
        "undecided" => 0 < summary.tally.cutoffs,
        "known" => 0 < summary.tally.known(),
        "elections" => is_raft,
        _ => true,
    };
    let figures = Vec::from_iter(FIGURES.into_iter().filter(is_needed));
    let row = |name: Cell, tally: &Tally| {
        let cells = figures.iter().map(|(.., cell)| cell(tally));
        Vec::from_iter([name].into_iter().chain(cells))
    };
    let columns = figures.iter().map(|(heading, column, _)| (*heading, *column));
    let with_runs = summary.scenarios.iter().filter(|scenario| 0 < scenario.tally.runs);
    let mut table = Table::new(
        [("scenario", Column::Name)].into_iter().chain(columns),
        with_runs.map(|scenario| row(name_of(scenario), &scenario.tally)),
    );
    table.total = (1 < summary.scenarios.len()).then(|| row(Cell::new("all"), &summary.tally));
    let title = share_that_was_run(summary, table.rows.len());
    Section::new("scenarios", "Scenarios and generators", [Block::table(table).folded_under(title)])
}

fn name_of(ScenarioFigures { scenario, argument, .. }: &ScenarioFigures) -> Cell {
    let note = if scenario == argument { String::new() } else { argument.clone() };
    Cell { note, ..Cell::new(scenario) }
}

/// A count of runs that stands out unless it is 0.
fn runs_with(tone: Tone, runs: u64) -> Cell {
    if runs == 0 { Cell::count(0) } else { Cell::toned(tone, &grouped(runs)) }
}

fn share_that_was_run(summary: &Summary, scenarios_run: usize) -> String {
    let all = summary.scenarios_beyond_runs.saturating_add(summary.scenarios.len() as u64);
    let skipped = match summary.skipped_scenarios.values().copied().fold(0, u64::saturating_add) {
        0 => String::new(),
        count => format!("; skipped {} for other designs", counted(count, "bundled scenario")),
    };
    format!("{} of {} were run{skipped}", grouped(scenarios_run as u64), grouped(all))
}

//! The figures of each scenario and generator.

use crate::search::sweep::{Summary, Tally, injected_faults};
use std::time::Duration;

/// The content of a cell.
#[derive(Clone, Copy)]
pub(crate) enum Figure {
    /// A number of runs.
    Runs(u64),
    /// A number that a narrow table may round.
    Amount(u64),
    Time(Duration),
}

/// A heading in lower case, and the cell below it.
type Column = (&'static str, fn(&Tally) -> Figure);

const COLUMNS: [Column; 8] = [
    ("runs", |tally| Figure::Runs(tally.runs)),
    ("failed", |tally| Figure::Runs(tally.failed())),
    ("known", |tally| Figure::Runs(tally.known())),
    ("undecided", |tally| Figure::Runs(tally.cutoffs)),
    ("steps", |tally| Figure::Amount(tally.steps)),
    ("time", |tally| Figure::Time(tally.virtual_time)),
    ("elections", |tally| Figure::Amount(tally.elections)),
    ("faults", |tally| Figure::Amount(injected_faults(&tally.faults))),
];

/// The columns that a sweep needs.
pub(crate) struct ScenarioTable(Vec<Column>);

impl ScenarioTable {
    pub(crate) fn new(summary: &Summary, is_raft: bool) -> Self {
        let is_needed = |(heading, _): &Column| match *heading {
            "undecided" => 0 < summary.tally.cutoffs,
            "known" => 0 < summary.tally.known(),
            "elections" => is_raft,
            _ => true,
        };
        Self(COLUMNS.into_iter().filter(is_needed).collect())
    }

    /// Adds a column that only a wide table has room for.
    pub(crate) fn with_answers(mut self) -> Self {
        self.0.push(("answers", |tally| Figure::Amount(tally.operations.ok)));
        self
    }

    pub(crate) fn headings(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(heading, _)| *heading)
    }

    pub(crate) fn row(&self, tally: &Tally) -> impl Iterator<Item = Figure> {
        self.0.iter().map(move |(_, cell)| cell(tally))
    }
}

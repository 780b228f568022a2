//! A table in a report, as plain data that each format lays out in its own way.

use super::verdict::Tone;
use super::wording::short_number;
use seaworthy_engine::base::text::short_text::grouped;

pub(crate) struct Table {
    /// The heading of each column, and what its cells contain.
    pub(crate) columns: Vec<(String, Column)>,
    pub(crate) rows: Vec<Vec<Cell>>,
    /// The row with the sums.
    pub(crate) total: Option<Vec<Cell>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Column {
    /// The row's name. Only the first column can have this kind.
    Name,
    Words,
    /// A hash, a symbol or a place in a file.
    Code,
    Figure,
    /// A figure that is only shown on a page, which has more room.
    FurtherFigure,
    Remarks,
}

/// Any part except the text may be empty. Notes, hints, links and remarks are only shown on a page.
#[derive(Default)]
pub(crate) struct Cell {
    pub(crate) text: String,
    /// A rounded form of the text, for a narrow table.
    pub(crate) short: Option<String>,
    pub(crate) tone: Option<Tone>,
    /// A line below the text.
    pub(crate) note: String,
    /// The tooltip that appears when the reader points at the text.
    pub(crate) hint: String,
    /// The anchor that the text links to.
    pub(crate) link: String,
    /// More cells that follow the text, separated by commas.
    pub(crate) remarks: Vec<Cell>,
}

impl Table {
    pub(super) fn new<'a>(
        columns: impl IntoIterator<Item = (&'a str, Column)>,
        rows: impl IntoIterator<Item = Vec<Cell>>,
    ) -> Self {
        let columns = columns.into_iter().map(|(heading, column)| (heading.to_owned(), column));
        Self { columns: columns.collect(), rows: rows.into_iter().collect(), total: None }
    }

    /// A table with a name for each row, followed by figures.
    pub(super) fn of_figures<'a>(
        corner: &'a str,
        headings: impl IntoIterator<Item = &'a str>,
        rows: impl IntoIterator<Item = (&'a str, Vec<Cell>)>,
    ) -> Self {
        let figures = headings.into_iter().map(|heading| (heading, Column::Figure));
        let rows = rows.into_iter().map(|(name, cells)| [Cell::new(name)].into_iter().chain(cells).collect());
        Self::new([(corner, Column::Name)].into_iter().chain(figures), rows)
    }
}

impl Cell {
    pub(super) fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    pub(super) fn toned(tone: Tone, text: &str) -> Self {
        Self { tone: Some(tone), ..Self::new(text) }
    }

    pub(super) fn count(count: u64) -> Self {
        Self { tone: (count == 0).then_some(Tone::Faint), ..Self::new(grouped(count)) }
    }

    /// A count that a narrow table may round.
    pub(super) fn amount(count: u64) -> Self {
        Self { short: Some(short_number(count)), ..Self::count(count) }
    }
}

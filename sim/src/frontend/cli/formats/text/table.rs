//! Lays out a table for a terminal.

use super::{COLUMNS, NAME_MAX};
use crate::frontend::cli::description::{Cell, Column, Table};
use seaworthy_log_parsers::printable;
use seaworthy_search::output::wrapping::columns_of;

/// The minimum width of the name column, even in a narrow terminal.
const NAME_WIDTH_MIN: usize = 20;

/// A table whose first column has names. A name that does not fit gets a line of its own.
pub(super) fn with_headings(table: &Table) -> Vec<String> {
    let mut rows = vec![Vec::from_iter(table.columns.iter().map(|(heading, _)| heading.clone()))];
    rows.extend(table.rows.iter().chain(&table.total).map(|row| texts(row)));
    let figures = aligned(table, &rows);
    // Terminals of containers and serial lines report 0 columns, which counts as no size.
    let size = terminal_size::terminal_size_of(std::io::stdout());
    let columns = size.map_or(COLUMNS, |(width, _)| usize::from(width.0));
    let room = columns.saturating_sub(figures[0].len() + 1).max(NAME_WIDTH_MIN);
    let names = rows.iter().map(|row| &row[0]);
    let width = names.clone().map(String::len).filter(|length| *length <= room).max().unwrap_or(0);
    let line = |(name, figures): (&String, String)| {
        if name.len() <= width {
            format!("{name:width$} {figures}")
        } else {
            format!("{name}\n{:width$} {figures}", "")
        }
    };
    names.zip(figures).map(line).collect()
}

/// Lays out the given rows of a table that has no name column, without its headings.
pub(super) fn without_headings(table: &Table, rows: &[Vec<Cell>]) -> Vec<String> {
    let rows = Vec::from_iter(rows.iter().map(|row| texts(row)));
    aligned(table, &rows).iter().map(|line| line[1..].trim_end().to_owned()).collect()
}

fn texts(row: &[Cell]) -> Vec<String> {
    row.iter().map(|cell| printable(cell.short.as_ref().unwrap_or(&cell.text), NAME_MAX)).collect()
}

/// Each row without its name, and with a space before each cell. Only figures line up, because words vary too much in length.
fn aligned(table: &Table, rows: &[Vec<String>]) -> Vec<String> {
    let mut lines = vec![String::new(); rows.len()];
    for (position, (_, column)) in table.columns.iter().enumerate() {
        let cells = rows.iter().map(|row| &row[position]);
        let width = cells.clone().map(|cell| columns_of(cell)).max().unwrap_or(0);
        for (line, cell) in lines.iter_mut().zip(cells) {
            match column {
                Column::Figure => *line += &format!(" {cell:>width$}"),
                Column::Words | Column::Code => *line += &format!("  {cell}"),
                Column::Name | Column::FurtherFigure | Column::Remarks => {}
            }
        }
    }
    lines
}

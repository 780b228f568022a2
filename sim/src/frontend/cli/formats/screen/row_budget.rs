//! Keeps track of how many rows are left on the screen, and wraps or shortens text to fit into them.

use crate::frontend::cli::terminal::screen_size::{SCREEN_COLUMNS, clipped, rows_of};
use seaworthy_log_parsers::printable;
use seaworthy_search::output::wrapping::wrapped;

/// The number of columns by which a text is shortened at each attempt to make it fit.
pub(super) const SHORTENING: usize = 10;

pub(super) struct RowBudget {
    rows: usize,
}

impl RowBudget {
    pub(super) fn new(rows: usize) -> Self {
        Self { rows }
    }

    pub(super) fn rows(&self) -> usize {
        self.rows
    }

    /// Takes lines that must be printed whole, such as a command, even if they do not fit.
    pub(super) fn force(&mut self, lines: Vec<String>) -> Vec<String> {
        self.rows = self.rows.saturating_sub(rows_of_all(&lines));
        lines
    }

    /// Takes all of the lines, or none if they do not fit.
    pub(super) fn take(&mut self, lines: Vec<String>) -> Vec<String> {
        if rows_of_all(&lines) <= self.rows { self.force(lines) } else { Vec::new() }
    }

    /// Lets `fill` use up to `max_rows` rows.
    pub(super) fn at_most<T>(&mut self, max_rows: usize, fill: impl FnOnce(&mut Self) -> T) -> T {
        self.part(max_rows, 0, fill)
    }

    /// Lets `fill` use all rows but `reserved`, which are left for later.
    pub(super) fn all_but<T>(&mut self, reserved: usize, fill: impl FnOnce(&mut Self) -> T) -> T {
        self.part(usize::MAX, reserved, fill)
    }

    /// Lets `fill` use up to `max_rows` rows, while leaving at least `reserved` rows for later.
    pub(super) fn part<T>(
        &mut self,
        max_rows: usize,
        reserved: usize,
        fill: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let given = max_rows.min(self.rows.saturating_sub(reserved));
        let mut part = Self::new(given);
        let filled = fill(&mut part);
        self.rows -= given - part.rows;
        filled
    }

    /// Takes a line that scripts may search, so we never wrap it. Its middle is cut if it needs more than `max_rows`.
    pub(super) fn line(&mut self, line: &str, max_rows: usize) -> Vec<String> {
        match max_rows.min(self.rows) {
            0 => Vec::new(),
            rows => self.take(vec![clipped(line, rows * SCREEN_COLUMNS)]),
        }
    }

    /// Wraps a text that follows `start`, and indents its later rows. Its middle is cut if it needs more than `max_rows`.
    pub(super) fn paragraph(
        &mut self,
        start: &str,
        indent: usize,
        text: &str,
        max_rows: usize,
    ) -> Vec<String> {
        let rows = max_rows.min(self.rows);
        let widths = (1..=rows * SCREEN_COLUMNS).rev().step_by(SHORTENING);
        let text = printable(text, usize::MAX);
        let mut attempts = widths.map(|width| paragraph(start, indent, &clipped(&text, width)));
        let fitting = attempts.find(|lines| rows_of_all(lines) <= rows);
        self.force(fitting.unwrap_or_default())
    }
}

/// The whole text, wrapped as in [`RowBudget::paragraph`].
pub(super) fn paragraph(start: &str, indent: usize, text: &str) -> Vec<String> {
    wrapped(start, text.split_inclusive(' '), indent, SCREEN_COLUMNS)
}

pub(super) fn rows_of_all(lines: &[String]) -> usize {
    lines.iter().map(|line| rows_of(line)).sum()
}

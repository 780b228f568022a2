//! The rows that are left on a screen, and text that is wrapped and shortened to fit into them.

use crate::frontend::cli::terminal::screen_size::{SCREEN_COLUMNS, clipped, rows_of};
use seaworthy_printed::printable;
use seaworthy_search::output::wrapping::wrapped;

/// By how many columns a text is shortened when it turns out not to fit.
pub(super) const SHORTENING: usize = 10;

pub(super) struct Room {
    rows: usize,
}

impl Room {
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

    /// Lets `fill` use up to `most` rows, but not the last `kept` ones.
    pub(super) fn part<T>(&mut self, most: usize, kept: usize, fill: impl FnOnce(&mut Self) -> T) -> T {
        let given = most.min(self.rows.saturating_sub(kept));
        let mut part = Self::new(given);
        let filled = fill(&mut part);
        self.rows -= given - part.rows;
        filled
    }

    /// Takes a line that scripts may search, so only the terminal wraps it. It loses its middle if it needs more than `most` rows.
    pub(super) fn line(&mut self, line: &str, most: usize) -> Vec<String> {
        match most.min(self.rows) {
            0 => Vec::new(),
            rows => self.take(vec![clipped(line, rows * SCREEN_COLUMNS)]),
        }
    }

    /// Takes a text that follows `start`, and is indented in further rows. It loses its middle if it needs more than `most` rows.
    pub(super) fn paragraph(&mut self, start: &str, indent: usize, text: &str, most: usize) -> Vec<String> {
        let rows = most.min(self.rows);
        let widths = (1..=rows * SCREEN_COLUMNS).rev().step_by(SHORTENING);
        let text = printable(text, usize::MAX);
        let mut attempts = widths.map(|width| paragraph(start, indent, &clipped(&text, width)));
        attempts.find(|lines| rows_of_all(lines) <= rows).map_or_else(Vec::new, |lines| self.force(lines))
    }
}

/// The whole text, wrapped as in [`Room::paragraph`].
pub(super) fn paragraph(start: &str, indent: usize, text: &str) -> Vec<String> {
    wrapped(start, text.split_inclusive(' '), indent, SCREEN_COLUMNS)
}

pub(super) fn rows_of_all(lines: &[String]) -> usize {
    lines.iter().map(|line| rows_of(line)).sum()
}

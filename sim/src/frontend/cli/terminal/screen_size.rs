//! Measures and shortens lines for a screen of a fixed width, so that a report is the same in every terminal and in a log.

use super::style::rendered;
use seaworthy_search::output::wrapping::columns_of;

pub(crate) const SCREEN_COLUMNS: usize = 100;

const OMISSION: &str = " … ";

/// The rows that a text takes once it is printed, if the screen wraps its lines.
pub(crate) fn rows_of(text: &str) -> usize {
    plain(text).split('\n').map(|line| width(line).div_ceil(SCREEN_COLUMNS).max(1)).sum()
}

/// Shortens a line to at most `columns`. A longer line loses its styles and its middle, because both ends of an error matter.
pub(crate) fn clipped(line: &str, columns: usize) -> String {
    let text = plain(line).replace('\n', " ");
    if width(&text) <= columns {
        return if line.contains('\n') { text } else { line.to_owned() };
    }
    let available = columns.saturating_sub(width(OMISSION));
    let end_columns = available * 2 / 5;
    let start = within(available - end_columns, text.chars());
    let end = within(end_columns, text.chars().rev());
    format!("{}{OMISSION}{}", start.trim_end(), String::from_iter(end.trim_end().chars().rev()))
}

fn within(columns: usize, characters: impl Iterator<Item = char>) -> String {
    let mut used = 0;
    let fits = |character: &char| {
        used += width_of_character(*character);
        used <= columns
    };
    characters.take_while(fits).collect()
}

fn plain(text: &str) -> String {
    anstream::adapter::strip_str(&rendered(text)).to_string()
}

fn width(text: &str) -> usize {
    text.chars().map(width_of_character).sum()
}

/// Counts every character as at least one column, so that zero-width characters can't make a line arbitrarily long.
fn width_of_character(character: char) -> usize {
    columns_of(character.encode_utf8(&mut [0; 4])).max(1)
}

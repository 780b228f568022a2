//! Rows of text for people: a title, and what follows it in lines of at most 80 columns.

use crate::frontend::cli::terminal::output::{Output, Style};
use crate::output::wrapping::wrapped;
use std::fmt::Display;
use std::io;

pub(super) const COLUMNS: usize = 80;

/// Prints a title and a list of items.
pub(super) fn list(output: &mut Output, style: Style, title: &str, items: &[String]) -> io::Result<()> {
    let comma = |position: usize| if position + 1 < items.len() { "," } else { "" };
    wrapped_row(
        output,
        style,
        title,
        items.iter().enumerate().map(|(position, item)| format!("{item}{}", comma(position))),
    )
}

/// Prints a title and the parts of a text, with a space or a line break before each.
pub(super) fn wrapped_row(
    output: &mut Output,
    style: Style,
    title: &str,
    parts: impl Iterator<Item = impl Display>,
) -> io::Result<()> {
    titled(output, style, title, title.len() + 1, parts)
}

/// Prints a long title and a text. Further lines are indented only a little.
pub(crate) fn paragraph(output: &mut Output, style: Style, title: &str, text: &str) -> io::Result<()> {
    titled(output, style, title, title.len() - title.trim_start().len() + 2, text.split(' '))
}

/// Prints a text. Its first line begins with `start`, and the others are indented to match.
pub(super) fn indented(output: &mut Output, style: Option<Style>, start: &str, text: &str) -> io::Result<()> {
    let room = COLUMNS.saturating_sub(start.len());
    let lines = wrapped("", text.split_inclusive(' '), 0, room);
    let margin = " ".repeat(start.len());
    let mut starts = [start].into_iter();
    lines.iter().try_for_each(|line| {
        let start = starts.next().unwrap_or(&margin);
        match style {
            Some(style) => output.line(format_args!("{start}{style}{line}{style:#}")),
            None => output.line(format_args!("{start}{line}")),
        }
    })
}

fn titled(
    output: &mut Output,
    style: Style,
    title: &str,
    indent: usize,
    parts: impl Iterator<Item = impl Display>,
) -> io::Result<()> {
    let mut pieces = vec![format!("{title} ")];
    pieces.extend(parts.map(|part| format!("{part} ")));
    let mut lines = wrapped("", pieces.iter().map(String::as_str), indent, COLUMNS);
    // The style is added last, because its markers would count as columns.
    lines[0] = lines[0].replacen(title, &format!("{style}{title}{style:#}"), 1);
    lines.iter().try_for_each(|line| output.line(line))
}

//! Rows of text for people: a title, and what follows it in lines of at most 80 columns.

use crate::frontend::cli::terminal::output::{Output, Style};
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
    wrapped(output, style, title, title.len(), parts)
}

/// Prints a long title and a text. Further lines are indented only a little.
pub(crate) fn paragraph(output: &mut Output, style: Style, title: &str, text: &str) -> io::Result<()> {
    wrapped(output, style, title, title.len() - title.trim_start().len() + 1, text.split(' '))
}

/// Prints a text. Its first line begins with `start`, and the others are indented to match.
pub(super) fn indented(output: &mut Output, style: Option<Style>, start: &str, text: &str) -> io::Result<()> {
    let room = COLUMNS.saturating_sub(start.len());
    let mut lines = Vec::<String>::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line.chars().count() + 1 + word.chars().count() <= room => line.extend([" ", word]),
            _ => lines.push(word.to_owned()),
        }
    }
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

fn wrapped(
    output: &mut Output,
    style: Style,
    title: &str,
    indent: usize,
    parts: impl Iterator<Item = impl Display>,
) -> io::Result<()> {
    let mut line = format!("{style}{title}{style:#}");
    let mut width = title.len();
    for part in parts {
        let item = format!(" {part}");
        if width + item.len() > COLUMNS {
            output.line(&line)?;
            line = " ".repeat(indent);
            width = indent;
        }
        width += item.len();
        line.push_str(&item);
    }
    output.line(line)
}

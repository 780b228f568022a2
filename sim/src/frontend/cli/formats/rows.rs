//! Rows of text for people: a title, and what follows it in lines of at most 80 columns.

use crate::frontend::cli::terminal::output::{Output, Style};
use std::fmt::Display;
use std::io;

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
    let indent = title.len();
    let mut line = format!("{style}{title}{style:#}");
    let mut width = indent;
    for part in parts {
        let item = format!(" {part}");
        if width + item.len() > 80 {
            output.line(&line)?;
            line = " ".repeat(indent);
            width = indent;
        }
        width += item.len();
        line.push_str(&item);
    }
    output.line(line)
}

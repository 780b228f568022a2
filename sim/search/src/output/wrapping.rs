//! Wraps text to a given width, for reports in the terminal.

use textwrap::core::Word;
use textwrap::wrap_algorithms::wrap_first_fit;

/// How many terminal columns a text takes.
pub fn columns_of(text: &str) -> usize {
    textwrap::core::display_width(text)
}

/// Fills lines of at most `width` columns with `pieces`, each of which includes the spaces that follow it. A piece is never split,
/// however long it is. The first line begins with `start`, and the others with `indent` spaces.
pub fn wrapped<'a>(
    start: &str,
    pieces: impl IntoIterator<Item = &'a str>,
    indent: usize,
    width: usize,
) -> Vec<String> {
    // A unit is a piece, together with any following pieces that must not start a line.
    let mut units = Vec::<String>::new();
    for piece in pieces {
        // GitHub Actions would run a line that starts with `::` as a command.
        let may_start_line = !piece.trim().is_empty() && !piece.trim_start().starts_with("::");
        match units.last_mut() {
            Some(unit) if !may_start_line => unit.push_str(piece),
            Some(_) => units.push(piece.to_owned()),
            None => units.push(format!("{start}{piece}")),
        }
    }
    let words = Vec::from_iter(units.iter().map(|unit| Word::from(unit)));
    let lines = wrap_first_fit(&words, &[width as f64, width.saturating_sub(indent) as f64]);
    let text = |(number, line): (usize, &[Word<'_>])| {
        let mut text = " ".repeat(if number == 0 { 0 } else { indent });
        text.extend(line.iter().flat_map(|word| [word.word, word.whitespace]));
        text.trim_end_matches(' ').to_owned()
    };
    lines.into_iter().enumerate().map(text).collect()
}

#[test]
fn lines_are_filled_with_whole_pieces_and_none_starts_a_command() {
    let lines = |text: &str| wrapped("> ", text.split_inclusive(' '), 1, 10).join("|");
    assert_eq!(lines("one → two three"), "> one →| two three");
    assert_eq!(lines("unbreakable word"), "> unbreakable| word");
    assert_eq!(lines("a value  ::error::x y"), "> a| value  ::error::x| y");
}

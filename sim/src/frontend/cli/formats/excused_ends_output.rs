//! The ends of processes that were no violations, for people.

use super::human_output::grouped;
use super::rows::paragraph;
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::printable;
use crate::engine::report::Reached;
use crate::frontend::cli::terminal::output::{FAINT, Output, is_quiet};
use std::io;

/// The most places without `--all-rows`.
const PLACES_MAX: usize = 5;

/// The most characters of a place.
const PLACE_MAX: usize = 300;

/// Prints each place with its count, the most frequent first. `hint` says what shows all of them; `None` prints all.
pub(crate) fn print(
    output: &mut Output,
    reached: &Reached,
    indent: &str,
    hint: Option<&str>,
) -> io::Result<()> {
    let mut ends = Vec::from_iter(reached.excused_ends.iter());
    if ends.is_empty() || is_quiet() {
        return Ok(());
    }
    ends.sort_shared_by_key(|(.., count)| u64::MAX - count);
    let hidden = hint.map_or(0, |_| ends.len().saturating_sub(PLACES_MAX));
    output.line(format_args!("{FAINT}{indent}excused process exits:{FAINT:#}"))?;
    for (excuse, place, count) in &ends[..ends.len() - hidden] {
        let title = format!("{indent}  {} {}:", grouped(*count), excuse.words());
        paragraph(output, FAINT, &title, &printable(place, PLACE_MAX))?;
    }
    match hint.filter(|_| 0 < hidden) {
        Some(hint) => output.line(format_args!("{indent}  and {hidden} more (see {hint})")),
        None => Ok(()),
    }
}

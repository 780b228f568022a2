//! What the test commands have done, for people.

use super::human_output::grouped;
use super::rows::paragraph;
use crate::base::short_text::printable;
use crate::engine::report::{Reached, ReachedExt};
use crate::frontend::cli::terminal::output::{FAINT, Output, is_quiet};
use std::io;

pub(crate) fn print(output: &mut Output, reached: &Reached, indent: &str) -> io::Result<()> {
    let tests = reached.internal().activity.iter().flat_map(|activity| &activity.tests);
    let counts = Vec::from_iter(tests.flat_map(|tests| &tests.commands).map(|(name, starts)| {
        format!("{} {} of {}", printable(name, 100), grouped(starts.succeeded), grouped(starts.tried))
    }));
    if counts.is_empty() || is_quiet() {
        return Ok(());
    }
    paragraph(output, FAINT, &format!("{indent}test commands that ended with 0:"), &counts.join(", "))
}

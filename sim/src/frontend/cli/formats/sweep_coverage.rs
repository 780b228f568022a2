//! Prints what the runs covered, above the result of `seaworthy sweep --coverage`.

use super::text::Layout;
use crate::frontend::cli::description::{Description, sections};
use crate::frontend::cli::terminal::output::Output;
use seaworthy_search::sweep::Summary;
use std::io;

/// Prints the kinds of coverage that the user asked for. With only `--html`, code coverage appears on the page instead.
#[cfg_attr(
    not(feature = "process"),
    expect(unused_variables, reason = "only a system file has code coverage")
)]
pub(crate) fn print(
    output: &mut Output,
    summary: &Summary,
    has_code: bool,
    all_rows: bool,
) -> io::Result<()> {
    Layout::INDENTED.print_apart(output, &sections::coverage::of_sweep(&Description::new(summary)))?;
    #[cfg(feature = "process")]
    if has_code {
        const FUNCTIONS_MAX: usize = 10;
        let layout =
            if all_rows { Layout::WHOLE } else { Layout::WHOLE.at_most(FUNCTIONS_MAX, "--all-rows") };
        layout.print_apart(output, &sections::code::of_sweep(summary))?;
    }
    Ok(())
}

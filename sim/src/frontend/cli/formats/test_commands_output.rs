//! What the test commands have done, for people.

use super::human_output::{counted, grouped};
use super::rows::paragraph;
use crate::base::short_text::printable;
use crate::engine::report::{Reached, TestCounts};
use crate::frontend::cli::terminal::output::{FAINT, Output, is_quiet};
use seaworthy_terms::SUITE;
use std::io;

pub(crate) fn print(output: &mut Output, reached: &Reached, indent: &str) -> io::Result<()> {
    let tests = reached.activity.iter().flat_map(|activity| &activity.tests);
    if is_quiet() {
        return Ok(());
    }
    for TestCounts { suite_as_load: load, suite_after_faults: last, .. } in
        tests.clone().filter(|it| it.commands.contains_key(SUITE))
    {
        let after = (0 < last.tried).then(|| {
            format!(
                "passed after the faults in {} of {}",
                grouped(last.succeeded),
                counted(last.tried, "run")
            )
        });
        let during = (0 < load.tried).then(|| match (load.tried, load.tried - load.succeeded) {
            (1, 0) => "ran once during the faults, and passed".to_owned(),
            (1, _) => "ran once during the faults, and failed".to_owned(),
            (tried, failures) => {
                format!("failed {} of {} times during the faults", grouped(failures), grouped(tried))
            }
        });
        let text = Vec::from_iter(after.into_iter().chain(during)).join("; ");
        if !text.is_empty() {
            paragraph(output, FAINT, &format!("{indent}the suite:"), &text)?;
        }
    }
    let commands = tests.flat_map(|tests| &tests.commands).filter(|(name, _)| *name != SUITE);
    let counts = Vec::from_iter(commands.map(|(name, starts)| {
        format!("{} {} of {}", printable(name, 100), grouped(starts.succeeded), grouped(starts.tried))
    }));
    if counts.is_empty() {
        return Ok(());
    }
    paragraph(output, FAINT, &format!("{indent}test commands that exited with 0:"), &counts.join(", "))
}

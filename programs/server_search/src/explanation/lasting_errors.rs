//! The part of a report that quotes the errors which nodes were still logging when the run failed.

use seaworthy_engine::base::property::{Evidence, LastingError};
use seaworthy_log_parsers::printable;

const QUOTED_ERRORS_MAX: usize = 5;
const CHARACTERS_MAX: usize = 400;

pub(super) fn notes(evidence: &Evidence) -> Vec<String> {
    let errors = &evidence.lasting_errors.0;
    let note = |LastingError { role, template, .. }: &LastingError| {
        let who = role.as_deref().unwrap_or("a node");
        format!(
            "After the faults, {who} kept logging this until the end: {}",
            printable(template, CHARACTERS_MAX)
        )
    };
    let mut notes = Vec::from_iter(errors.iter().take(QUOTED_ERRORS_MAX).map(note));
    if notes.len() < errors.len() {
        notes.push(format!("The saved result.json lists all {} lasting errors.", errors.len()));
    }
    notes
}

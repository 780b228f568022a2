//! Finds an expectation in the file of its scenario.

use super::model::Expectation;
use super::normalize::{normalize, to_text};
use super::{Diagnostics, bundled, json_path, json_syntax, schema_tree};
use std::path::Path;

/// `file:line`, or `file` alone if it cannot be read again or has changed. The file of a bundled scenario is its path in
/// the repository.
pub(crate) fn place_of_expectation(file: &str, expectation: &Expectation) -> String {
    // Opening a named pipe a second time would block.
    let text = if Path::new(file).is_file() {
        std::fs::read_to_string(file).ok()
    } else {
        let entry = bundled().iter().find(|entry| file.strip_prefix("scenarios/") == Some(entry.path));
        entry.map(|entry| entry.text.to_owned())
    };
    text.and_then(|text| line_of(&text, expectation))
        .map_or_else(|| file.to_owned(), |line| format!("{file}:{line}"))
}

/// Searches by content, because a scenario that runs without its injected bugs has fewer expectations than its file.
fn line_of(text: &str, expectation: &Expectation) -> Option<usize> {
    let mut tree = json_syntax::tree("", text).ok()?;
    normalize(&mut tree, schema_tree::scenario(), &mut Diagnostics::new("", text));
    let found = tree.as_object()?.get_array("expect")?.elements.iter().find(|element| {
        serde_json::from_str::<Expectation>(&to_text(element)).is_ok_and(|found| found == *expectation)
    })?;
    Some(1 + text[..json_path::bytes(found).start].matches('\n').count())
}

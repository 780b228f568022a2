//! Finds an expectation in the text of its scenario, so that a report can cite its line.

use super::normalize::{normalize, to_text};
use super::{json_syntax, schema_tree};
use crate::scenarios::Diagnostics;
use crate::scenarios::diagnostic::json_path;
use seaworthy_engine::scenarios::model::Expectation;

/// Returns the expectation's line number. It searches by content and not by position, because a scenario that runs
/// without its injected bugs has fewer expectations than its file.
pub(crate) fn line_of_expectation(text: &str, expectation: &Expectation) -> Option<usize> {
    let mut tree = json_syntax::tree("", text).ok()?;
    normalize(&mut tree, schema_tree::scenario(), &mut Diagnostics::new("", text));
    let elements = &tree.as_object()?.get_array("expect")?.elements;
    let find = |wanted: &Expectation| {
        let read = |element| serde_json::from_str::<Expectation>(&to_text(element));
        elements.iter().find(|element| read(element).is_ok_and(|found| found == *wanted))
    };
    // A server's defaults may have added a time that the file does not have.
    let found = find(expectation).or_else(|| find(&Expectation { at: None, ..expectation.clone() }))?;
    Some(1 + text[..json_path::bytes(found).start].matches('\n').count())
}

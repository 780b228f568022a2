//! Tells which service each node of a report is.

use crate::engine::host::position;
use crate::output::explanation::ShownStep;

/// A sentence with the name of each node; `None` if they have none.
pub(super) fn note(names: &[String]) -> Option<String> {
    let named = Vec::from_iter(names.iter().zip(1..).map(|(name, node)| format!("n{node} is {name}")));
    (!named.is_empty()).then(|| format!("Services: {}.", named.join(", ")))
}

/// Gives the steps a column with the names of their nodes.
pub(super) fn add_column(steps: &mut [ShownStep], names: &[String]) {
    let Some(width) = names.iter().map(String::len).max() else { return };
    for step in steps {
        let name = step.node.and_then(|node| names.get(position(node))).map_or("", String::as_str);
        step.text = format!("{name:width$}  {}", step.text);
    }
}

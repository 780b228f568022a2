//! Counts the bundled scenarios that a sweep skips because they need a design that this system does not have.

use super::scenario_names::{bare, holds_for};
use crate::scenarios::{SystemDescription, bundled, parse};
use crate::sweep::Batch;
use std::collections::BTreeMap;

/// Counts the skipped scenarios by the part of the declaration that they contradict. If there are `arguments`, only the
/// topics among them are considered. Scenarios that are in `batches` were not skipped, so they are not parsed again.
pub fn skipped_scenarios(
    system: &SystemDescription,
    arguments: &[String],
    batches: &[Batch],
) -> BTreeMap<String, u64> {
    let is_named = |topic| arguments.iter().any(|argument| argument.trim_end_matches('/') == topic);
    let mut counts = BTreeMap::new();
    for entry in bundled().iter().filter(|entry| arguments.is_empty() || is_named(entry.topic())) {
        if batches.iter().any(|batch| batch.source.argument() == bare(entry.path)) {
            continue;
        }
        let mut scenario = parse(entry.path, entry.text).expect("a bundled scenario is valid");
        system.fit_bundled_expectations(&mut scenario);
        if system.is_addressed_by(&scenario) && !holds_for(entry, system) {
            let declaration = &system.declaration;
            let reason = if !declaration.has_clients && scenario.workload.is_some() {
                "clients"
            } else if let Some(part) = declaration.conflict_with(&scenario) {
                part
            } else if scenario.expect.iter().any(|expected| expected.is_violation()) {
                "unchecked"
            } else {
                "features"
            };
            *counts.entry(reason.to_owned()).or_default() += 1;
        }
    }
    counts
}

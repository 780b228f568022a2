//! Counts the bundled scenarios that are meant for a kind of system, but not for this one.

use super::scenario_names::{bare, holds_for};
use crate::scenarios::{SystemDescription, bundled, parse};
use crate::sweep::Batch;
use std::collections::BTreeMap;

/// The numbers of skipped scenarios, by the part of the declaration that they contradict. Only those of the topics among
/// the `arguments` count, unless there are no arguments. Those of the `batches` are not read again.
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
            let reason = match declaration.conflict_with(&scenario) {
                _ if !declaration.has_clients && scenario.workload.is_some() => "clients",
                Some(part) => part,
                None if scenario.expect.iter().any(|expected| expected.is_violation()) => "unchecked",
                None => "features",
            };
            *counts.entry(reason.to_owned()).or_default() += 1;
        }
    }
    counts
}

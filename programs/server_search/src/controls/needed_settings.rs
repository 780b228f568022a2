//! Finds out which settings the failure of a server needs, by repeating the run with one value changed at a time.

use super::needed_faults::has_passed;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::{RunRequest, Simulator};
use std::collections::BTreeMap;

/// Each setting costs one run. With more settings than this, the search is left to `shrink`.
const SETTINGS_MAX: usize = 8;

/// A setting, and a value to try in place of the scenario's.
pub(super) struct Alternative<'a> {
    name: &'a String,
    used: &'a String,
    /// The default, or the second value if the scenario uses the default.
    other: &'a String,
}

/// An alternative for each setting, or none at all if there are too many.
pub(super) fn alternatives<'a>(simulator: &'a Simulator, scenario: &'a Scenario) -> Vec<Alternative<'a>> {
    let declared = simulator.system().declaration.server.iter().flat_map(|server| &server.settings);
    let all = Vec::from_iter(declared.filter_map(|(name, values)| {
        let used = scenario.settings.get(name)?;
        let other = values.iter().find(|value| *value != used)?;
        Some(Alternative { name, used, other })
    }));
    if all.len() <= SETTINGS_MAX { all } else { Vec::new() }
}

/// The note about the settings without which a failing run passes; `None` if there are none.
pub(super) fn needed_settings(
    simulator: &Simulator,
    scenario: &Scenario,
    failed: &RunReport,
) -> Option<String> {
    failed.violation.as_ref()?;
    let mut needed = BTreeMap::new();
    let mut passing = BTreeMap::new();
    for Alternative { name, used, other } in alternatives(simulator, scenario) {
        let mut changed = scenario.clone();
        changed.settings.insert(name.clone(), other.clone());
        let outcome = catch_panic(|| simulator.execute(RunRequest::new(&changed, failed.seed)).0);
        if outcome.is_ok_and(|report| has_passed(&report)) {
            needed.insert(name.clone(), used.clone());
            passing.insert(name.clone(), other.clone());
        }
    }
    let named = |settings| Scenario { settings, ..scenario.clone() }.named_settings();
    // The note says "seems", because another value also shifts the timing of the run, which can hide a failure by chance.
    (!needed.is_empty()).then(|| {
        format!(
            "The failure seems to need {}: this seed does not fail with {}.",
            listed(named(needed)),
            named(passing).join(", or with ")
        )
    })
}

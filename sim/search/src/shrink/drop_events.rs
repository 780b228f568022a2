//! Removes events and rules, which most steps do again after their own changes.

use super::search::Search;

/// Removes events that the failure does not need.
pub(super) fn drop_timeline_events(search: &mut Search<'_>) {
    search.minimize(&|scenario| scenario.timeline.len(), &|scenario, range| {
        let mut fewer = scenario.clone();
        fewer.timeline.drain(range);
        Some(fewer)
    });
}

/// Removes rules that the failure does not need.
pub(super) fn drop_rules(search: &mut Search<'_>) {
    search.minimize(&|scenario| scenario.rules.len(), &|scenario, range| {
        let mut fewer = scenario.clone();
        fewer.rules.drain(range);
        Some(fewer)
    });
}

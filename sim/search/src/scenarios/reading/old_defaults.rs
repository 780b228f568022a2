//! Recognizes the scenarios that Seaworthy saved. Up to 0.1.7, the final checks and the usual host faults were off by default, so
//! those files left them out. They must stay off, or a saved failure might no longer show. Later files state them.

use crate::scenarios::Scenario;
use serde_json::Value as Json;

/// Settings of our own Raft that every release wrote into a saved run, a generated scenario and a fuzzer's input. They mean
/// nothing to a server, so nobody writes them all by hand.
const WRITTEN_IN_FULL: [&str; 4] =
    ["max_inflight_bytes", "max_apply_entries", "max_chunk_bytes", "session_lifetime"];

/// What `keep` put before the failure in a claim.
const KEPT_RESULTS: [&str; 2] = [" The result was once: ", " Original failure: "];

/// Whether Seaworthy wrote `text`, from which `scenario` was read.
pub(super) fn was_saved(text: &str, scenario: &Scenario) -> bool {
    if scenario.is_shrunk() || KEPT_RESULTS.iter().any(|words| scenario.claim.contains(words)) {
        return true;
    }
    let json = |text: &str| serde_json::from_str::<Json>(text).ok();
    let Some(file) = json(text) else { return false };
    // `keep` leaves the claim of a panic or a missed expectation as it was, and users may reword a claim. Such a file lists its
    // seeds, and has every value in the form in which Seaworthy writes it.
    WRITTEN_IN_FULL.iter().all(|key| file["cluster"].get(key).is_some())
        || !scenario.seeds.is_empty() && json(&scenario.to_short_json()) == Some(file)
}

//! Recognizes the scenarios that Seaworthy saved when a default was different. Such a file left the setting out, and must keep
//! the old value, or its failure might no longer show. Later files state these settings.
//!
//! - Up to 0.1.7, the final checks and the usual host faults were off.
//! - Up to 0.2.0, the time to recover was exactly 5s.

use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Liveness;
use serde_json::Value as Json;

/// Settings of our own Raft that every release wrote into a saved run, a generated scenario and a fuzzer's input. They mean
/// nothing to a server, so nobody writes them all by hand.
const WRITTEN_IN_FULL: [&str; 4] =
    ["max_inflight_bytes", "max_apply_entries", "max_chunk_bytes", "session_lifetime"];

/// Whether Seaworthy itself wrote `text`, the source of `scenario`.
pub(super) fn was_saved(text: &str, scenario: &Scenario) -> bool {
    if scenario.is_shrunk_or_kept() {
        return true;
    }
    let json = |text: &str| serde_json::from_str::<Json>(text).ok();
    let Some(file) = json(text) else { return false };
    // `keep` leaves the claim of a panic or a missed expectation as it was, and users may reword a claim. Such a file lists its
    // seeds, and has every value in the form in which Seaworthy writes it.
    let has_every_setting = WRITTEN_IN_FULL.iter().all(|key| file["cluster"].get(key).is_some());
    has_every_setting || (!scenario.seeds.is_empty() && json(&scenario.to_short_json()) == Some(file))
}

/// Restores the old time to recover, if `text` is a shrunk or kept failure that leaves it out. Other saved files have
/// always stated it.
pub(super) fn keep_time_to_recover(text: &str, scenario: &mut Scenario) {
    let is_stated =
        || serde_json::from_str::<Json>(text).is_ok_and(|file| file["liveness"].get("within").is_some());
    if scenario.liveness.check && scenario.is_shrunk_or_kept() && !is_stated() {
        scenario.liveness.within.get_or_insert(Liveness::USUAL_WITHIN);
    }
}

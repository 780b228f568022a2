//! Converts the settings of a scenario to those of the library.

use super::bugs;
use openraft::{Config, SnapshotPolicy, StepDownPolicy};
use seaworthy_sim::prelude::Boot;
use std::time::Duration;

/// The interval at which a leader without a quorum probes its followers, in election timeouts.
const QUORUM_PROBE_TIMEOUTS: u64 = 4;

pub(super) fn library_config(boot: &Boot<'_>) -> Config {
    let settings = boot.config;
    let mut heartbeat_interval = millis(settings.heartbeat_interval);
    let election_timeout_min = millis(settings.election_timeout_min).max(heartbeat_interval + 1);
    let election_timeout_max = millis(settings.election_timeout_max).max(election_timeout_min + 1);
    if !boot.has_bug(bugs::SHORT_HEARTBEAT_INTERVAL) {
        // Lengthen the interval, because the library discards the answer to a heartbeat after one. That causes no
        // elections, because a follower waits for `election_timeout_max` before its election timeout begins.
        heartbeat_interval = heartbeat_interval.max(election_timeout_min * 3 / 4);
    }
    let config = Config {
        heartbeat_interval,
        election_timeout_min,
        election_timeout_max,
        enable_pre_vote: Some(settings.pre_vote),
        quorum_loss_probe_interval: settings
            .check_quorum
            .then_some(QUORUM_PROBE_TIMEOUTS * election_timeout_max),
        enable_leader_restore: Some(boot.has_bug(bugs::RESTORES_LEADER)),
        removed_leader_step_down: StepDownPolicy::After(0),
        max_payload_entries: settings.max_batch_entries as u64,
        snapshot_policy: settings
            .snapshot_interval
            .map_or(SnapshotPolicy::Never, |interval| SnapshotPolicy::LogsSinceLast(interval.get())),
        max_in_snapshot_log_to_keep: settings.trailing_entries,
        // Calls fail only by their timeout, which is pause enough.
        backoff: "1ms 1ms 1ms".into(),
        ..Config::default()
    };
    config.validate().expect("the settings are valid")
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).expect("a timeout is shorter than a run").max(1)
}

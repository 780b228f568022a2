//! raft-rs 0.7 and 0.4.

use seaworthy_adapters::{RaftRs04, RaftRs07};
use seaworthy_sim::Sweep;

#[test]
fn random_scenarios_hold() {
    Sweep::<RaftRs07>::generator("swarm").seeds(0..150).assert_holds();
    Sweep::<RaftRs07>::generator("message-orders").seeds(0..500).assert_holds();
}

#[test]
fn bundled_scenarios_hold() {
    Sweep::<RaftRs07>::all_bundled().seeds(0..2).assert_holds();
}

/// These scenarios expect a timing or a setting that raft-rs shares with our Raft, but other libraries don't.
#[test]
fn further_bundled_scenarios_hold() {
    for name in [
        "elections/partial-partition-without-pre-vote",
        "flow/dead-follower-does-not-block",
        "membership/majority-replaced-while-the-leader-is-isolated",
        "reads/minority-leader",
        "sessions/expired-between-two-sends",
        "snapshots/restart-of-all",
        "snapshots/follower-behind-the-compacted-log",
        "snapshots/conflicting-log-is-removed",
        "clients/contention-on-one-key",
        "transfers/to-a-lagging-node-under-load",
    ] {
        Sweep::<RaftRs07>::bundled(name).seeds(0..2).assert_holds();
    }
}

/// Not every Raft has these: the adapter for 0.4 does not.
#[test]
fn joint_configurations_and_changes_to_a_sole_voter_work() {
    for name in ["replace-all-at-once", "shrink-and-grow", "removed-leader-with-the-newest-log-wins"] {
        Sweep::<RaftRs07>::bundled(name).assert_holds();
    }
}

/// A scenario with a defect expects its violation. It also runs without its injected bug, and must then hold.
#[test]
fn known_defects_are_found() {
    for (file, seeds) in super::scenarios_in("scenarios/raft-rs") {
        Sweep::<RaftRs07>::file(&file).seeds(seeds).assert_holds();
    }
    for (file, seeds) in super::scenarios_in("scenarios/raft-rs-0-4") {
        Sweep::<RaftRs04>::file(&file).seeds(seeds).assert_holds();
    }
}

#[test]
fn random_and_bundled_scenarios_hold_on_version_0_4() {
    Sweep::<RaftRs04>::generator("swarm").seeds(0..60).assert_holds();
    Sweep::<RaftRs04>::generator("message-orders").seeds(0..200).assert_holds();
    Sweep::<RaftRs04>::all_bundled().seeds(0..1).assert_holds();
}

/// The library makes any node a voter at once, so a cluster of two would be stuck with one that is shut down.
#[test]
fn no_operator_shuts_down_a_server_that_another_one_adds_again() {
    for millis in 596..=601 {
        let text = format!(
            r#"{{"name": "again", "claim": "It holds.", "duration": "1s",
            "cluster": {{"nodes": 2, "pre_vote": false, "election_timeout_min": "100ms"}},
            "network": {{"latency": "2ms"}}, "disk": {{"sync": "1ms"}}, "timeline": [
                {{"at": "0s", "do": {{"campaign": 1}}}},
                {{"at": "500ms", "do": {{"change_membership": {{"remove": [2]}}}}}},
                {{"at": "{millis}ms", "do": {{"change_membership": {{"add": [2], "node": 1}}}}}}]}}"#
        );
        let scenario = seaworthy_sim::internal::built_in::parse("again.json", &text).unwrap();
        Sweep::<RaftRs07>::scenario(scenario).seeds(0..2).assert_holds();
    }
}

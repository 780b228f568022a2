//! The memory of the checkers does not grow with the length of a run.

use super::scripted_cluster::ScriptedCluster;
use seaworthy_test_support::test_size::plain_or_gate;

/// Runs three nodes for some rounds. In each round the leader changes, a node restarts, and, if `compacts`, all nodes
/// take a snapshot. Returns the highest memory of the checkers at the end of a round, in items.
fn highest_memory(rounds: u64, compacts: bool) -> usize {
    let mut cluster = ScriptedCluster::new(3);
    let mut most = 0;
    for round in 0..rounds {
        let leader = 1 + round % 3;
        let second = 1 + (round + 1) % 3;
        let third = 1 + (round + 2) % 3;
        let term = (1..=3).map(|node| cluster.term(node)).max().unwrap();
        if cluster.term(leader) < term {
            cluster.adopt(leader, term, None);
        }
        cluster.elect(leader, &[second, third]);
        for _ in 0..20 {
            cluster.propose(leader);
        }
        cluster.sync(leader);
        let end = cluster.last(leader).index.0;
        for follower in [second, third] {
            cluster.catch_up(leader, follower);
        }
        for node in [leader, second, third] {
            cluster.commit(node, end);
            if compacts {
                cluster.take_snapshot(node);
                cluster.sync(node);
            }
        }
        cluster.crash(third, 0);
        cluster.boot(third);
        most = most.max(cluster.checkers.memory());
        cluster.assert_no_violation();
    }
    most
}

#[test]
fn memory_is_bounded_by_what_the_logs_hold() {
    let rounds = plain_or_gate(180, 600);
    let short = highest_memory(60, true);
    let long = highest_memory(rounds, true);
    assert!(long <= short + short / 2, "{short} after 60 rounds, {long} after {rounds}");
    assert!(long < highest_memory(100, false), "logs that are not compacted need more");
}

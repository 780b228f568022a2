//! After a crash, a disk holds a prefix of the node's writes.

use super::scripted_cluster::ScriptedCluster;
use crate::base::property::Property::CrashConsistency;

/// n2 follows n1. Its term and two appends are queued and not durable.
fn three_writes_in_flight() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[3]);
    cluster.propose(1);
    cluster.replicate(1, 2, 1);
    cluster.replicate(1, 2, 2);
    assert_eq!(cluster.node(2).queue.len(), 3);
    cluster
}

#[test]
fn any_prefix_of_the_writes_under_way_may_survive() {
    for survive in 0..=3 {
        let mut cluster = three_writes_in_flight();
        cluster.sync_one(2);
        cluster.crash(2, survive);
        cluster.boot(2);
        cluster.replicate(1, 2, 2);
        cluster.sync(2);
        cluster.assert_no_violation();
    }
}

#[test]
fn writes_that_survive_a_crash_may_be_reported_before_the_restart() {
    let mut cluster = three_writes_in_flight();
    cluster.sync_one(2);
    cluster.sync_one(2);
    cluster.crash(2, 0);
    cluster.boot(2);
    cluster.assert_no_violation();
}

#[test]
fn a_surviving_write_without_the_ones_before_it_is_found() {
    let mut cluster = three_writes_in_flight();
    cluster.node(2).queue.pop_front();
    cluster.crash(2, 2);
    cluster.boot(2);
    cluster.assert_violation(
        CrashConsistency,
        "n2 started with term 0, no vote and a log up to 2@1, but its disk had held",
    );
}

#[test]
fn a_lost_durable_write_is_found() {
    let mut cluster = three_writes_in_flight();
    cluster.sync(2);
    cluster.crash(2, 0);
    cluster.node(2).disk.log.pop();
    cluster.boot(2);
    cluster.assert_violation(
        CrashConsistency,
        "its disk had held term 1, no vote and a log up to 2@1, and none of its 0 writes in flight",
    );
}

#[test]
fn a_disk_performs_only_the_queued_writes_in_their_order() {
    let mut cluster = three_writes_in_flight();
    cluster.node(2).queue.swap(0, 1);
    cluster.sync_one(2);
    cluster.assert_violation(CrashConsistency, "its next write leads to term 1, no vote and a log up to 0@0");

    let mut cluster = ScriptedCluster::new(3);
    let other = cluster.node(1).disk.clone();
    cluster.node(2).queue.push_back(super::scripted_cluster::Write::HardState(other.hard_state));
    cluster.sync(2);
    cluster.assert_violation(
        CrashConsistency,
        "the disk of n2 now holds term 0, no vote and a log up to 0@0, but n2 has written nothing",
    );
}

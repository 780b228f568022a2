//! Snapshots that replace the beginning of a log, or all of it.

use super::scripted_cluster::{ScriptedCluster, Snapshot, Write};
use crate::base::observation::{LogFacts, Promise};
use crate::base::property::Property::*;
use crate::checking::Observation;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, NodeId};

/// n1 is leader of n2 and n3 with four entries. n1 and n2 have committed and applied three of them, and n1 has a
/// durable snapshot of these. n3 has no entries.
fn compacted() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    for _ in 0..3 {
        cluster.propose(1);
    }
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 3);
    cluster.commit(2, 3);
    cluster.take_snapshot(1);
    cluster.sync(1);
    cluster.assert_no_violation();
    cluster
}

#[test]
fn a_node_restarts_from_its_snapshot() {
    let mut cluster = compacted();
    cluster.crash(1, 0);
    cluster.boot(1);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 5);
    cluster.take_snapshot(1);
    cluster.crash(1, 1);
    cluster.boot(1);
    assert_eq!(cluster.node(1).applied, 5);
    cluster.assert_no_violation();
}

#[test]
fn a_request_for_votes_may_name_an_entry_that_a_snapshot_has_replaced() {
    let mut cluster = compacted();
    cluster.campaign(3);
    cluster.install(1, 3);
    cluster.sync(3);
    cluster.release(3, 2, 1, Promise::Campaign { last: EntryId::ZERO });
    cluster.assert_no_violation();
    cluster.release(3, 2, 1, Promise::Campaign { last: EntryId::new(2, 1) });
    cluster.assert_violation(PersistBeforeSend, "asked for votes with a log that ends at 1@2");
}

#[test]
fn a_follower_that_installed_a_snapshot_counts_towards_quorums() {
    let mut cluster = compacted();
    cluster.install(1, 3);
    cluster.sync(3);
    cluster.send_ack(3, 1, 3);
    cluster.receive_ack(1, 3, 3);
    cluster.catch_up(1, 3);
    cluster.commit(1, 4);
    cluster.commit(3, 4);
    cluster.assert_no_violation();
    cluster.crash(2, 0);
    cluster.elect(3, &[1]);
    cluster.sync(3);
    cluster.replicate(3, 1, 5);
    cluster.assert_no_violation();
}

#[test]
fn a_snapshot_is_acknowledged_only_after_it_is_durable() {
    let mut cluster = compacted();
    cluster.adopt(3, 1, None);
    cluster.sync(3);
    cluster.install(1, 3);
    cluster.send_ack(3, 1, 3);
    cluster.assert_violation(
        PersistBeforeSend,
        "n3@1 acknowledged the log up to index 3 to n1, but the log on its disk ended at 0@0",
    );
}

#[test]
fn a_snapshot_contains_only_committed_entries() {
    let mut cluster = compacted();
    let snapshot = Snapshot { last: EntryId::new(1, 4), ..cluster.node(1).snapshot.clone().unwrap() };
    cluster.install_snapshot(1, 3, snapshot);
    cluster.assert_violation(
        SnapshotMatchesLog,
        "n3 starts its log after 4@1, but the log is committed only up to index 3",
    );

    let mut cluster = compacted();
    let snapshot = Snapshot { last: EntryId::new(9, 2), ..cluster.node(1).snapshot.clone().unwrap() };
    cluster.install_snapshot(1, 3, snapshot);
    cluster.assert_violation(
        SnapshotMatchesLog,
        "n3 starts its log after 2@9, but the committed entry there is 2@1",
    );

    let mut cluster = compacted();
    cluster.apply(1, true);
    cluster.take_snapshot(1);
    cluster.assert_violation(Order, "n1@1 has applied up to 4, but committed only up to 3");
    let mut cluster = compacted();
    cluster.apply(1, true);
    cluster.take_snapshot(1);
    cluster.node(1).applied = 3;
    cluster.step(1);
    cluster.assert_violation(Order, "n1@1 has applied up to 4");
}

#[test]
fn a_snapshot_contains_the_configuration_in_force_at_its_last_entry() {
    for is_correct in [true, false] {
        let mut cluster = compacted();
        let next = Membership::new([1, 2].map(NodeId::new));
        cluster.commit(1, 4);
        cluster.reconfigure(1, &next);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.commit(1, 5);
        cluster.take_snapshot(1);
        let Some(Write::Snapshot(snapshot, _)) = cluster.node(1).queue.front().cloned() else {
            panic!("it was taken")
        };
        assert_eq!(snapshot.membership, next);
        cluster.sync(1);
        cluster.adopt(3, 1, None);
        let membership = if is_correct { next } else { Membership::new([1, 2, 3].map(NodeId::new)) };
        cluster.install_snapshot(1, 3, Snapshot { membership, ..snapshot });
        if is_correct {
            cluster.assert_no_violation();
        } else {
            cluster.assert_violation(
                SnapshotMatchesLog,
                "the snapshot of n3 up to 5@1 has voters n1, n2, n3, \
                 but the configuration in force there was voters n1, n2",
            );
        }
    }
}

#[test]
fn two_snapshots_at_one_index_are_equal() {
    let mut cluster = compacted();
    cluster.take_snapshot(2);
    cluster.assert_no_violation();
    let mut cluster = compacted();
    cluster.node(2).state += 1;
    cluster.take_snapshot(2);
    cluster.assert_violation(
        SnapshotMatchesLog,
        "the snapshot of n2 up to 3@1 contains a different state than the snapshot of n1",
    );
}

#[test]
fn a_node_that_starts_from_a_snapshot_is_in_the_state_of_its_last_entry() {
    let mut cluster = compacted();
    let snapshot = cluster.node(1).snapshot.clone().unwrap();
    cluster.adopt(3, 1, None);
    cluster.install_snapshot(1, 3, snapshot.clone());
    cluster.assert_no_violation();
    cluster.crash(3, 2);
    cluster.boot(3);
    cluster.assert_no_violation();
    cluster.crash(3, 0);
    cluster.node(3).disk.snapshot = Some(Snapshot { state: 77, ..snapshot });
    cluster.boot(3);
    cluster.assert_violation(
        SnapshotMatchesLog,
        "the snapshot of n3 up to 3@1 contains a different state than the snapshot of n1",
    );

    // The snapshots are equal, but the node restores a different state from it.
    let mut cluster = compacted();
    cluster.install(1, 3);
    cluster.sync(3);
    cluster.crash(3, 0);
    let disk = cluster.node(3).disk.clone();
    cluster.boot(3);
    cluster.assert_no_violation();
    cluster.crash(3, 0);
    cluster.boot_as(3, disk, 77);
    cluster.assert_violation(
        SnapshotMatchesLog,
        "n3@1 is in state 000000000000004d after it installed a snapshot up to index 3, but n1 was in state",
    );
}

#[test]
fn a_request_that_is_repeated_after_a_snapshot_does_not_run_again() {
    let mut cluster = compacted();
    cluster.install(1, 3);
    cluster.sync(3);
    cluster.commit(1, 4);
    let retried = cluster.node(1).log[1];
    cluster.append_payload(1, retried.payload);
    cluster.sync(1);
    cluster.catch_up(1, 3);
    cluster.catch_up(1, 2);
    cluster.node(1).commit = 5;
    cluster.apply(1, false);
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.node(3).commit = 5;
    cluster.apply(3, true);
    cluster.apply(3, true);
    cluster.assert_violation(
        ExactlyOnce,
        "n3 ran request 2 of session 1 at 5@1, but it had already run at index 2",
    );
}

#[test]
fn a_snapshot_does_not_remove_later_entries_from_the_log() {
    let mut cluster = compacted();
    cluster.install(1, 2);
    cluster.assert_violation(Order, "n2@1 reports a log that ends at 3@1, but its writes end at 4@1");
}

#[test]
fn entries_covered_by_a_snapshot_are_never_replaced() {
    let mut cluster = compacted();
    let log = cluster.node(1).log.clone();
    cluster.append(1, &log[3..]);
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.append(1, &log[2..]);
    cluster
        .assert_violation(LogMatching, "n1 appended 3@1 to a log that starts after 3@1, which is committed");
}

#[test]
fn a_truncation_may_begin_behind_the_log_but_not_inside_a_snapshot() {
    let truncates_after = |index| {
        let mut cluster = compacted();
        let log = &LogFacts { base: EntryId::new(0, index), ..LogFacts::default() };
        let node = NodeId::new(1);
        cluster.observe(&Observation::Appended { node, log });
        cluster.step(1);
        cluster.observe(&Observation::DurableAppend { node, log });
        cluster
    };
    for index in [4, 5, 9, u64::MAX] {
        truncates_after(index).assert_no_violation();
    }
    truncates_after(3).assert_violation(LeaderAppendOnly, "overwrote or deleted entries");
    truncates_after(2).assert_violation(
        LogMatching,
        "n1 truncated its log after index 2, but its snapshot covers the log up to 3@1",
    );
}

/// n3 has the first entry, and stores the snapshot of n1.
fn storing_snapshot() -> ScriptedCluster {
    let mut cluster = compacted();
    cluster.replicate(1, 3, 1);
    let snapshot = cluster.node(1).snapshot.clone().unwrap();
    cluster.store_snapshot(1, 3, snapshot);
    cluster
}

/// n3 takes a step, and reports a log that ends at this index.
fn show_log_up_to(cluster: &mut ScriptedCluster, index: u64) {
    let mut view = cluster.view(3);
    view.last = EntryId::new(1, index);
    cluster.observe(&Observation::Stepped { at: cluster.now, view: &view });
}

#[test]
fn a_node_may_report_its_old_log_until_it_loads_the_snapshot() {
    let mut cluster = storing_snapshot();
    show_log_up_to(&mut cluster, 1);
    cluster.sync(3);
    show_log_up_to(&mut cluster, 1);
    cluster.load_snapshot(3);
    show_log_up_to(&mut cluster, 3);
    cluster.assert_no_violation();
}

#[test]
fn a_node_reports_no_other_log_and_gives_up_the_old_one_when_it_loads_or_appends() {
    let mut invents = storing_snapshot();
    show_log_up_to(&mut invents, 2);
    invents.assert_broken("order.log_written", "reports a log that ends at 2@1");

    let mut loads = storing_snapshot();
    loads.load_snapshot(3);
    show_log_up_to(&mut loads, 1);
    loads.assert_broken("order.log_written", "ends at 1@1, but its writes end at 3@1");

    let mut appends = storing_snapshot();
    let next = appends.node(1).log[3];
    appends.append(3, &[next]);
    show_log_up_to(&mut appends, 1);
    appends.assert_broken("order.log_written", "ends at 1@1, but its writes end at 4@1");
}

#[test]
fn a_durable_snapshot_never_goes_back() {
    let mut cluster = compacted();
    cluster.commit(1, 4);
    let old = cluster.node(1).snapshot.clone().unwrap();
    let log = cluster.node(1).log[..3].to_vec();
    cluster.take_snapshot(1);
    cluster.sync(1);
    cluster.node(1).queue.push_back(Write::Snapshot(old, log));
    cluster.sync(1);
    cluster.assert_violation(Monotonicity, "the durable snapshot of n1 went back from 4@1 to 3@1");
}

#[test]
fn an_old_snapshot_that_replaces_a_newer_one_is_named() {
    let mut cluster = compacted();
    cluster.step(1);
    cluster.node(1).snapshot.as_mut().unwrap().last = EntryId::new(1, 2);
    cluster.step(1);
    cluster.assert_violation(Monotonicity, "went back from 3@1 to 2@1");
}

#[test]
fn a_state_skips_only_to_a_stored_snapshot_and_must_then_be_its_state() {
    let loads = |index, mistake| {
        let mut cluster = compacted();
        cluster.replicate(1, 3, 4);
        let snapshot = cluster.node(1).snapshot.clone().unwrap();
        cluster.store_snapshot(1, 3, snapshot.clone());
        cluster.sync(3);
        cluster.step(3);
        cluster.assert_no_violation();
        (cluster.node(3).applied, cluster.node(3).state) = (index, snapshot.state + mistake);
        cluster.step(3);
        cluster
    };
    loads(3, 0).assert_no_violation();
    loads(2, 0).assert_violation(Order, "n3@1 reports applied index 2");
    loads(3, 1).assert_violation(SnapshotMatchesLog, "after it installed a snapshot up to index 3");
}

#[test]
fn a_durable_state_machine_continues_only_where_it_has_been() {
    let resumes = |node, mistake| {
        let mut cluster = compacted();
        cluster.catch_up(1, 3);
        let state = cluster.node(2).state + mistake;
        cluster.crash(node, 0);
        cluster.boot_with(node, |it| (it.applied, it.state) = (3, state));
        cluster
    };
    resumes(2, 0).assert_no_violation();
    resumes(2, 1).assert_violation(ReplicasAgree, "at applied index 3");
    resumes(3, 0).assert_violation(Order, "n3@1 reports applied index 3");
}

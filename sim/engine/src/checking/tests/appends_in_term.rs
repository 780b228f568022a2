//! A former leader sends nothing in the term that it has left.

use super::scripted_cluster::ScriptedCluster;
use crate::base::health::{Grades, HostGrade};
use crate::base::observation::{CarriedEntries, Promise};
use crate::base::property::Property;
use crate::base::time::{Span, Time};
use crate::checking::Observation;
use seaworthy_core::types::{LogIndex, NodeId, Term};

/// n1 has led term 1 with one entry. At 100 ns it has voted for n2 in term 2, and has got its entry, which is not durable.
fn replaced() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3).map_checkers(|mut checkers| {
        checkers.appends_in_term.allow_send_queues_of(Span(50));
        checkers
    });
    cluster = with_host(cluster, HostGrade::Reliable);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.now = Time(100);
    cluster.elect(2, &[3]);
    cluster.replicate(2, 1, 2);
    cluster
}

fn with_host(cluster: ScriptedCluster, grade: HostGrade) -> ScriptedCluster {
    let now = cluster.now;
    cluster.map_checkers(|mut checkers| {
        checkers.on_grades(now, &Grades::healthy().with_host(1, grade));
        checkers
    })
}

/// n1 sends the first `count` entries as the leader of term 1.
fn send(cluster: &mut ScriptedCluster, at: u64, count: u32) {
    cluster.now = Time(at);
    cluster.step(1);
    let from = NodeId::new(1);
    let to = NodeId::new(3);
    let entries = CarriedEntries { previous: LogIndex::ZERO, count };
    cluster.observe(&Observation::Released { from, to, term: Term(1), promise: Promise::Lead, entries });
}

#[test]
fn a_message_may_wait_for_the_disk_for_any_time() {
    let mut cluster = replaced();
    send(&mut cluster, 1_000, 2);
    cluster.sync(1);
    send(&mut cluster, 1_000, 2);
    cluster.assert_no_violation();
    send(&mut cluster, 1_001, 2);
    cluster.assert_violation(Property::APPENDS_IN_TERM, "entries up to index 2 as the leader of term 1");
}

#[test]
fn the_entries_of_the_old_term_may_wait_in_a_queue_for_a_short_time() {
    let mut cluster = replaced();
    cluster.sync(1);
    send(&mut cluster, 100, 1);
    send(&mut cluster, 150, 1);
    cluster.assert_no_violation();
    send(&mut cluster, 151, 0);
    cluster.assert_violation(Property::APPENDS_IN_TERM, "n1@2 sent n3 a message as the leader of term 1");
}

#[test]
fn a_queue_stands_still_while_its_host_does() {
    let mut cluster = replaced();
    cluster.sync(1);
    send(&mut cluster, 100, 1);
    cluster = with_host(cluster, HostGrade::Slow);
    send(&mut cluster, 1_000, 1);
    cluster = with_host(cluster, HostGrade::Reliable);
    send(&mut cluster, 1_050, 1);
    cluster.assert_no_violation();
    send(&mut cluster, 1_051, 1);
    cluster.assert_violation(Property::APPENDS_IN_TERM, "a message as the leader of term 1");
}

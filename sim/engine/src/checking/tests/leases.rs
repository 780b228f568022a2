//! While a leader holds a lease, no other node is elected.

use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::RequestKind;
use crate::base::property::Property::LeaseExclusivity;
use crate::base::time::Time;
use seaworthy_core::raft::ReadMode;

/// n1 is leader of term 1 and has a lease until 100 ns. The time is 60 ns.
fn leased() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.adopt(3, 1, None);
    cluster.now = Time(60);
    cluster.node(1).lease_until = Some(Time(100));
    cluster.step(1);
    cluster.assert_no_violation();
    cluster
}

#[test]
fn no_node_is_elected_while_another_holds_a_lease() {
    let mut cluster = leased();
    cluster.now = Time(99);
    cluster.elect(3, &[2]);
    cluster
        .assert_violation(LeaseExclusivity, "n3@2 became leader, but n1@1 still had a lease for another 1ns");
}

#[test]
fn a_lease_that_expired_or_whose_leader_crashed_allows_an_election() {
    let mut cluster = leased();
    cluster.now = Time(100);
    cluster.elect(3, &[2]);
    cluster.assert_no_violation();
    let mut cluster = leased();
    cluster.crash(1, 0);
    cluster.elect(3, &[2]);
    cluster.assert_no_violation();
    let mut cluster = leased();
    cluster.elect(1, &[2]);
    cluster.assert_no_violation();
}

#[test]
fn a_leader_does_not_extend_its_lease_after_a_newer_election() {
    let mut cluster = leased();
    cluster.now = Time(100);
    cluster.elect(3, &[2]);
    cluster.node(1).lease_until = Some(Time(99));
    cluster.step(1);
    cluster.assert_no_violation();
    cluster.crash(3, 0);
    cluster.node(1).lease_until = Some(Time(101));
    cluster.step(1);
    cluster.assert_violation(LeaseExclusivity, "n1@1 extended its lease, but n3@2 was already elected");
}

#[test]
fn a_leader_answers_lease_reads_at_once_only_while_it_holds_a_lease() {
    let asks = |cluster: &mut ScriptedCluster, mode| {
        cluster.request(1, 5, RequestKind::Read(mode));
        cluster.node(1).usage.pending_reads = 1;
    };
    let answered = |now, mode| {
        let mut cluster = leased();
        cluster.now = Time(now);
        asks(&mut cluster, mode);
        cluster.reply(1, 5, true);
        cluster.step(1);
        cluster
    };
    answered(99, ReadMode::Lease).assert_no_violation();
    answered(100, ReadMode::Lease)
        .assert_violation(LeaseExclusivity, "n1@1 answered a read from its lease, but had no valid lease");
    // Reads in other modes are left to the linearizability checker.
    answered(100, ReadMode::Leader).assert_no_violation();

    // In a later step the followers may have confirmed the leader.
    let mut cluster = leased();
    cluster.now = Time(100);
    asks(&mut cluster, ReadMode::Lease);
    cluster.step(1);
    cluster.reply(1, 5, true);
    cluster.step(1);
    cluster.assert_no_violation();
    // A refusal is allowed.
    let mut cluster = leased();
    cluster.now = Time(100);
    asks(&mut cluster, ReadMode::Lease);
    cluster.reply(1, 5, false);
    cluster.step(1);
    cluster.assert_no_violation();

    // A single voter needs no lease.
    let mut cluster = ScriptedCluster::new(1);
    cluster.campaign(1);
    cluster.sync(1);
    cluster.lead(1);
    asks(&mut cluster, ReadMode::Lease);
    cluster.reply(1, 5, true);
    cluster.step(1);
    cluster.assert_no_violation();
}

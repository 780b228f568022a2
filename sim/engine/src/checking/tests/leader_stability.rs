//! A leader that nothing disturbs keeps its leadership.

use super::membership::voters;
use super::scripted_cluster::ScriptedCluster;
use crate::base::cluster::node_sets::NodeSet;
use crate::base::excuse::Excuse;
use crate::base::health::Grades;
use crate::base::property::Property::LeaderStability;
use crate::base::time::{Span, Time};
use crate::checking::observation::Observation;
use seaworthy_core::types::NodeId;

/// n1 leads. Since 1,000 ns nothing has disturbed a node, if `calm` is true.
fn led(calm: bool) -> ScriptedCluster {
    let mut cluster =
        ScriptedCluster::new(3).map_checkers(|checkers| checkers.with_leader_stability_checks(Span(100)));
    cluster.elect(1, &[2]);
    cluster.adopt(3, 1, None);
    let unrest = (!calm).then_some(Excuse::FrequentFaults);
    let grades = Grades { touched: NodeSet::MAX, unrest, ..Grades::default() };
    cluster.observe(&Observation::Graded { at: Time(1_000), grades: &grades });
    cluster
}

#[test]
fn a_leader_that_is_replaced_or_steps_down_without_a_disturbance_is_a_violation() {
    let mut cluster = led(true);
    cluster.now = Time(1_101);
    cluster.elect(3, &[2]);
    cluster.assert_violation(LeaderStability, "n3@2 replaced n1@1");
    let mut cluster = led(true);
    cluster.now = Time(1_101);
    cluster.adopt(1, 1, Some(1));
    cluster.assert_violation(LeaderStability, "n1@1 lost its leadership");
}

#[test]
fn a_leader_that_was_told_to_transfer_may_do_so_late_but_its_successor_must_stay() {
    let mut cluster = led(true);
    cluster.checkers.check(&Observation::TransferRequest { node: NodeId::new(1) }).unwrap();
    cluster.now = Time(2_000);
    cluster.elect(3, &[2]);
    cluster.assert_no_violation();
    cluster.now = Time(3_000);
    cluster.adopt(3, 2, Some(3));
    cluster.assert_violation(LeaderStability, "n3@2 lost its leadership");
}

#[test]
fn a_change_of_leader_during_or_after_a_disturbance_is_correct() {
    // A fault lasts.
    let mut cluster = led(false);
    cluster.now = Time(1_101);
    cluster.elect(3, &[2]);
    cluster.assert_no_violation();
    // It has only just ended.
    let mut cluster = led(true);
    cluster.now = Time(1_100);
    cluster.elect(3, &[2]);
    cluster.assert_no_violation();
    // n1 learns late that it has been replaced.
    cluster.now = Time(1_500);
    cluster.adopt(1, 2, None);
    cluster.assert_no_violation();
}

#[test]
fn a_server_whose_removal_is_not_committed_yet_may_depose_the_leader() {
    let is_accused_after_campaign_of = |candidate| {
        let mut cluster = led(true);
        cluster.sync(1);
        cluster.catch_up(1, 2);
        cluster.commit(1, 1);
        cluster.reconfigure(1, &voters([1, 2]));
        cluster.now = Time(2_000);
        cluster.campaign(candidate);
        cluster.assert_no_violation();
        cluster.adopt(1, 2, None);
        cluster.found().is_some()
    };
    assert!(!is_accused_after_campaign_of(3));
    assert!(is_accused_after_campaign_of(2));
}

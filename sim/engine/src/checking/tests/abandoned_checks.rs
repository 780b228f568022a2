//! After a broken rule that is switched off, the checkers that do not rely on it go on.

use super::scripted_cluster::ScriptedCluster;
use crate::base::declarations::design::Design;
use crate::base::property::Property::{self, *};
use crate::checking::Observation;

/// All nodes have two entries, and n1 has applied one. n2 commits beyond its log.
fn after_wrong_commit_index(design: Design) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3).with_design(design.without_rule("order.indices"));
    cluster.elect(1, &[2]);
    cluster.propose(1);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.commit(1, 1);
    assert_eq!(cluster.checkers.abandoned(), None);
    cluster.node(2).commit = 9;
    cluster.step(2);
    cluster.assert_no_violation();
    cluster
}

fn is_abandoned(cluster: &ScriptedCluster, property: Property) -> bool {
    let (rule, properties) = cluster.checkers.abandoned().unwrap();
    assert_eq!(rule.name, "order.indices");
    properties.contains(&property)
}

#[test]
fn without_the_logs_the_applied_entries_are_still_judged() {
    let mut cluster = after_wrong_commit_index(Design::new());
    assert!([ElectionSafety, LogMatching, BoundedResources].iter().all(|it| is_abandoned(&cluster, *it)));
    let judged = [ReplicasAgree, ExactlyOnce, StateMachineSafety, Linearizability, ProcessProtocol];
    assert!(!judged.iter().any(|it| is_abandoned(&cluster, *it)));
    cluster.lead(3);
    cluster.commit(1, 2);
    cluster.commit(2, 2);
    cluster.assert_no_violation();
    cluster.node(3).log[1].payload = 99;
    cluster.commit(3, 2);
    cluster.assert_violation(StateMachineSafety, "n3 applied request 99");

    let mut cluster = after_wrong_commit_index(Design::new());
    cluster.node(3).state = 1;
    cluster.commit(3, 1);
    cluster.assert_violation(ReplicasAgree, "but n1 was in state");
}

#[test]
fn members_must_still_catch_up_unless_they_have_lost_their_disk() {
    let mut cluster = after_wrong_commit_index(Design::new());
    cluster.commit(2, 1);
    assert!(!cluster.checkers.has_converged());
    cluster.wipe(3);
    assert!(cluster.checkers.has_converged());
}

#[test]
fn without_the_applied_entries_the_answers_are_still_judged() {
    let mut cluster = after_wrong_commit_index(Design::new().without_rule("order.applied_in_order"));
    cluster.node(3).applied = 7;
    cluster.step(3);
    cluster.assert_no_violation();
    assert!(is_abandoned(&cluster, ReplicasAgree) && !is_abandoned(&cluster, Linearizability));
    for fact in [Observation::OperationBegan, Observation::Healed, Observation::Ended] {
        cluster.observe(&fact);
    }
    cluster.assert_violation(Liveness, "1 operation has no answer");
}

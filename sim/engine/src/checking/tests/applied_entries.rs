//! Applied entries: equal states on all nodes, and each request runs once. And liveness.

use super::scripted_cluster::ScriptedCluster;
use crate::base::observation::EntryFact;
use crate::base::property::Property::*;
use crate::checking::Observation;
use seaworthy_core::types::EntryId;

/// n1 is leader of n2 and n3. All have three entries on disk, and n1 has committed them.
fn three_committed() -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(3);
    cluster.elect(1, &[2]);
    cluster.propose(1);
    cluster.propose(1);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.catch_up(1, 3);
    cluster.commit(1, 3);
    cluster
}

#[test]
fn equal_entries_lead_to_equal_states() {
    let mut cluster = three_committed();
    cluster.commit(2, 2);
    cluster.node(3).state = 1;
    cluster.apply(3, true);
    cluster.assert_violation(ReplicasAgree, "n3 is in state");
}

#[test]
fn a_state_changes_only_by_applying_entries() {
    let mut cluster = three_committed();
    cluster.commit(2, 3);
    cluster.node(2).state += 1;
    cluster.step(2);
    cluster.assert_violation(ReplicasAgree, "n2@1 is in state");
}

#[test]
fn a_restarted_node_goes_through_the_same_states_again() {
    let mut cluster = three_committed();
    cluster.commit(2, 3);
    cluster.crash(2, 0);
    cluster.boot(2);
    cluster.commit(2, 2);
    cluster.commit(2, 3);
    cluster.assert_no_violation();
}

#[test]
fn entries_are_applied_without_gaps() {
    let mut cluster = three_committed();
    cluster.node(2).applied = 1;
    cluster.commit(2, 3);
    cluster.assert_violation(Order, "n2 applied 2@1, but the last index that it had applied was 0");
}

#[test]
fn an_applied_entry_is_in_the_log_and_equal_on_all_nodes() {
    let mut cluster = three_committed();
    let id = EntryId::new(1, 4);
    cluster.commit(2, 3);
    let fact = |id| Observation::Applied {
        node: seaworthy_core::types::NodeId::new(2),
        id,
        request: None,
        executed: false,
        state_hash: 0,
    };
    cluster.observe(&fact(id));
    cluster.assert_violation(
        StateMachineSafety,
        "n2 applied 4@1, but holds it only in memory: the log that it wrote ends at 3@1",
    );

    let mut cluster = ScriptedCluster::starting_from(&[(1, &[]), (1, &[]), (1, &[1])]);
    cluster.elect(1, &[2]);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.commit(1, 1);
    cluster.adopt(3, 2, None);
    cluster.apply(3, true);
    cluster.assert_violation(StateMachineSafety, "n3 applied 1@1, but n1 applied 1@2 at that index");
}

/// n1 has committed the entries of `three_committed`, and then the last request a second time.
fn a_retry() -> ScriptedCluster {
    let mut cluster = three_committed();
    let last = cluster.node(1).log[2];
    cluster.append(1, &[EntryFact { id: EntryId::new(1, 4), ..last }]);
    cluster.step(1);
    cluster.sync(1);
    cluster.catch_up(1, 2);
    cluster.node(1).commit = 4;
    cluster
}

#[test]
fn a_retried_request_runs_once() {
    let mut cluster = a_retry();
    cluster.apply(1, true);
    cluster.assert_violation(
        ExactlyOnce,
        "n1 ran request 3 of session 1 at 4@1, but it had already run at index 3",
    );
    let mut cluster = a_retry();
    cluster.apply(1, false);
    cluster.step(1);
    cluster.assert_no_violation();
}

#[test]
fn a_cluster_has_converged_with_a_leader_no_open_operation_and_caught_up_replicas() {
    let mut cluster = ScriptedCluster::new(3);
    assert_eq!(
        cluster.checkers.missing_for_convergence().unwrap(),
        "no running member is leader in term 0, the highest"
    );
    cluster = three_committed();
    cluster.observe(&Observation::OperationBegan);
    assert_eq!(cluster.checkers.missing_for_convergence().unwrap(), "1 operation has no answer");
    cluster.observe(&Observation::OperationEnded);
    assert_eq!(
        cluster.checkers.missing_for_convergence().unwrap(),
        "the log of n2@1 ends at 3@1, is committed up to 0 and applied up to 0, but the leader's log ends at 3@1"
    );
    cluster.commit(2, 3);
    cluster.observe(&Observation::Crashed { node: seaworthy_core::types::NodeId::new(3) });
    assert!(cluster.checkers.has_converged(), "a node that is down need not have caught up");
    cluster.adopt(2, 2, None);
    assert_eq!(
        cluster.checkers.missing_for_convergence().unwrap(),
        "no running member is leader in term 2, the highest"
    );
}

#[test]
fn an_end_without_convergence_is_a_violation_only_after_the_last_fault() {
    let mut cluster = three_committed();
    cluster.observe(&Observation::Ended);
    cluster.assert_no_violation();
    cluster.observe(&Observation::Healed);
    cluster.observe(&Observation::Ended);
    cluster.assert_violation(
        Liveness,
        "all faults were over, but at the end of the run the log of n2@1 ends at 3@1",
    );
    let mut cluster = three_committed();
    cluster.commit(2, 3);
    cluster.commit(3, 3);
    cluster.observe(&Observation::Healed);
    cluster.observe(&Observation::Ended);
    cluster.assert_no_violation();
}

//! The end of a run that brings out what single nodes have lost, and the others would hide.

use super::parts::ServerRun;
use super::parts::load::Load;
use super::parts::outages::{ENDINGS, ISOLATION, KILL, POWER_LOSS};
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;

/// One bare quorum after the other starts from its disks, and is asked. The first one lacks the node that has led at first. A cluster
/// without quorums starts once as a whole.
pub(super) fn audit_quorums(run: &mut ServerRun<'_>, most: usize) {
    let ending = run.any_allowed(&[&POWER_LOSS, &POWER_LOSS, &KILL]).or_else(|| run.any_allowed(&ENDINGS));
    let mut nodes = run.shuffled(run.nodes_but(&[run.leader]));
    nodes.insert(0, run.leader);
    let minority = if run.tolerates_node_loss() { (nodes.len() - 1) / 2 } else { 0 };
    for turn in 0..if minority == 0 { 1 } else { most.min(nodes.len().div_ceil(minority)) } {
        let (absent, quorum) = nodes.split_at(minority);
        let restarts = turn == 0 || !run.survey.calibration.starts_slowly();
        run.during(ending.unwrap_or(&ISOLATION), absent, |run| {
            if let Some(ending) = ending.filter(|_| restarts) {
                run.during(ending, quorum, |_| {});
            }
            run.wait(run.time_to_return());
            run.load(Load::reads(6).at(quorum).over(run.updates(6)));
            run.wait(run.updates(2));
        });
        nodes.rotate_left(minority);
    }
}

/// What a recovery has left behind often shows only after further writes, at the next one. One run in `runs` has that, and fewer if the
/// server starts slowly.
pub(super) fn write_and_restart_sometimes(run: &mut ServerRun<'_>, runs: u64) {
    if !run.draw.one_in(runs * if run.survey.calibration.starts_slowly() { 4 } else { 1 }) {
        return;
    }
    run.act(Action::Restart(vec![Target::All]));
    run.wait(run.time_to_return());
    run.load(Load::writes(10).over(run.updates(16)));
    run.wait(run.updates(4));
    audit_quorums(run, 1);
}

//! Ends a run with reads that expose data that single nodes have lost, and that the other nodes would hide.

use super::parts::ScenarioBuilder;
use super::parts::load::Load;
use super::parts::outages::{ENDINGS, ISOLATION, KILL, Outage, POWER_LOSS};
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;

/// How the nodes go down for an audit. A power loss is twice as likely as a kill.
pub(super) const AUDIT_ENDINGS: [&Outage; 3] = [&POWER_LOSS, &POWER_LOSS, &KILL];
/// The `max_quorums` of an audit that takes each node out once.
pub(super) const ALL_QUORUMS: usize = usize::MAX;
/// The `odds` with which every run has the extra restart, unless the server starts slowly.
pub(super) const ALWAYS_IF_CHEAP: u64 = 1;
/// The extra restart is this many times rarer if the server starts slowly.
const SLOW_START_FACTOR: u64 = 4;

/// Restarts one minimal quorum at a time from its disks, at most `max_quorums` times, and reads the data back from it.
/// The first quorum excludes the original leader. A cluster that can't lose a node restarts once as a whole.
pub(super) fn audit_quorums(builder: &mut ScenarioBuilder<'_>, max_quorums: usize) {
    let ending = builder.any_allowed(&AUDIT_ENDINGS).or_else(|| builder.any_allowed(&ENDINGS));
    let mut nodes = builder.shuffled(builder.nodes_but(&[builder.leader]));
    nodes.insert(0, builder.leader);
    let minority_size = if builder.tolerates_node_loss() { (nodes.len() - 1) / 2 } else { 0 };
    let quorums = if minority_size == 0 { 1 } else { max_quorums.min(nodes.len().div_ceil(minority_size)) };
    for turn in 0..quorums {
        let (absent, quorum) = nodes.split_at(minority_size);
        let restarts_quorum = turn == 0 || !builder.survey.calibration.starts_slowly();
        builder.during(ending.unwrap_or(&ISOLATION), absent, |builder| {
            if restarts_quorum && let Some(ending) = ending {
                builder.instant_outage(ending, quorum);
            }
            builder.wait(builder.time_to_return());
            builder.load(Load::reads(6).at(quorum).over(builder.time_for_updates(6)));
            builder.wait(builder.time_for_updates(2));
        });
        nodes.rotate_left(minority_size);
    }
}

/// In one run out of `odds`, writes more data and audits again. Damage from one recovery often shows only at the next
/// recovery, after further writes.
pub(super) fn write_and_restart_sometimes(builder: &mut ScenarioBuilder<'_>, odds: u64) {
    let factor = if builder.survey.calibration.starts_slowly() { SLOW_START_FACTOR } else { 1 };
    if !builder.draw.one_in(odds * factor) {
        return;
    }
    builder.act(Action::Restart(vec![Target::All]));
    builder.wait(builder.time_to_return());
    builder.load(Load::writes(10).over(builder.time_for_updates(16)));
    builder.wait(builder.time_for_updates(4));
    audit_quorums(builder, 1);
}

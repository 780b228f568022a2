//! Plans the fault `rival_campaign`: a voter campaigns against a running leader while another node is disturbed.
//!
//! Many rare bugs need three nodes: a leader, a voter that does not hear it and so may campaign, and another voter that
//! decides the election and restarts, has a slow disk or loses the leader, too, within the same election timeout. By
//! chance alone this happens in one run of thousands.

use super::actions_of_one_fault::{FaultPlan, SecondStage, Undo};
use super::normal_settings::Baseline;
use super::target::{ClusterStatus, pick_weighted, sample};
use crate::base::randomness::{Randomness, Stream};
use crate::base::time::Span;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::{Target, targets};
use seaworthy_core::types::NodeId;

/// The chance that only one of the other voters is disturbed, rather than all of them.
const ONE_OTHER_VOTER_PPM: u32 = 500_000;
/// The chance that the disturbed voters have slow disks.
const SLOW_DISKS_PPM: u32 = 400_000;
/// The faults that may accompany the campaign, each with its weight.
const SECOND_FAULTS: [(SecondFault, u32); 6] = [
    (SecondFault::Nothing, 3),
    (SecondFault::RestartOthers, 3),
    (SecondFault::RestartLeader, 1),
    (SecondFault::PauseLeader, 1),
    (SecondFault::TransferToRival, 1),
    (SecondFault::TakeSnapshot, 1),
];
/// The chance that the rival campaigns immediately after its link is cut.
const IMMEDIATE_CAMPAIGN_PPM: u32 = 500_000;

#[derive(Clone, Copy)]
enum SecondFault {
    Nothing,
    RestartOthers,
    RestartLeader,
    PauseLeader,
    TransferToRival,
    TakeSnapshot,
}

/// Cuts the link between the leader and one voter. After a while that voter campaigns, at the same time as another
/// fault of the leader or of the other voters.
pub(super) fn rival_campaign(
    baseline: &Baseline,
    status: &ClusterStatus,
    random: &mut Randomness,
    stream: Stream,
) -> Option<FaultPlan> {
    let leader = status.leader()?;
    let voters = status.nodes_where(|node| {
        node.up && !node.paused && node.node != leader && status.membership.voters.contains(node.node)
    });
    let rival = *sample(voters.clone(), 1, random, stream).first()?;
    let mut others: Vec<NodeId> = voters.into_iter().filter(|voter| *voter != rival).collect();
    if others.is_empty() {
        return None;
    }
    if random.chance(stream, ONE_OTHER_VOTER_PPM) {
        others = sample(others, 1, random, stream);
    }
    let sever_from_leader =
        |nodes: &[NodeId]| Action::Sever { between: targets(&[leader]), and: targets(nodes) };
    let mut actions = vec![sever_from_leader(&[rival])];
    let mut undo = vec![Action::Heal {}];
    if random.chance(stream, SLOW_DISKS_PPM) {
        for [slow, usual] in others.iter().map(|other| baseline.slow_disk_and_usual(*other)) {
            actions.push(slow);
            undo.push(usual);
        }
    }
    // The other voters may lose the leader, too: in one direction, in both, or, in half of the cases, not at all.
    let mut later_actions = match random.below(stream, 4) {
        0 => vec![Action::Cut { from: targets(&[leader]), to: targets(&others) }],
        1 => vec![sever_from_leader(&others)],
        _ => Vec::new(),
    };
    match pick_weighted(SECOND_FAULTS, random, stream) {
        SecondFault::Nothing => {}
        SecondFault::RestartOthers => later_actions.extend(restart(&others)),
        SecondFault::RestartLeader => later_actions.extend(restart(&[leader])),
        SecondFault::PauseLeader => {
            later_actions.push(Action::Pause(Target::from(leader)));
            undo.push(Action::Resume(Target::from(leader)));
        }
        SecondFault::TransferToRival => later_actions.push(Action::TransferLeadership(Target::from(rival))),
        SecondFault::TakeSnapshot => later_actions.push(Action::TakeSnapshot(Target::from(others[0]))),
    }
    later_actions.push(Action::Campaign(Target::from(rival)));
    // At first the rival still has the whole log. After a while it lacks entries, and would campaign anyway.
    let delay_max =
        if random.chance(stream, IMMEDIATE_CAMPAIGN_PPM) { 0 } else { baseline.election_timeout_min.0 * 2 };
    let delay = Span(random.between(stream, 0, delay_max));
    Some(FaultPlan::in_two_stages(actions, SecondStage { delay, actions: later_actions }, Undo::Act(undo)))
}

/// A crash and an immediate restart.
fn restart(nodes: &[NodeId]) -> [Action; 2] {
    [Action::Crash(targets(nodes)), Action::Restart(targets(nodes))]
}

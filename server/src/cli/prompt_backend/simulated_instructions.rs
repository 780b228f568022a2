//! Carries out an operator's instructions in the simulated cluster, by translating them into scenario actions.

use super::super::cluster_status::{ServerStatus, leader_status};
use super::simulated_cluster::SimulatedCluster;
use super::{COMMAND_TIMEOUT, POLL_INTERVAL};
use seaworthy_core::membership::Change;
use seaworthy_core::raft::Instruction;
use seaworthy_sim::scenario::model::Action;
use seaworthy_sim::scenario::scalar::Target;
use std::time::Duration;
use tokio::time::{self, Instant};

/// How long an instruction in the simulated cluster may take before it is repeated.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Repeats an instruction in the simulated cluster until the leader's status shows its effect.
pub(super) async fn instruct_simulated_leader(
    cluster: &SimulatedCluster,
    instruction: &Instruction,
) -> Result<String, String> {
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    loop {
        cluster.apply(actions(instruction)).await?;
        let again = (Instant::now() + RETRY_INTERVAL).min(deadline);
        while Instant::now() < again {
            if is_done(instruction, &cluster.statuses().await) {
                return Ok("OK".to_owned());
            }
            time::sleep(POLL_INTERVAL).await;
        }
        if deadline <= Instant::now() {
            return Err(format!("not done within {COMMAND_TIMEOUT:?}, but it may still take effect"));
        }
    }
}

/// The scenario actions for an instruction to the leader.
fn actions(instruction: &Instruction) -> Vec<Action> {
    match instruction {
        Instruction::ChangeMembership(changes) => {
            let changed = changes.iter().map(|change| {
                let mut add = vec![];
                let mut learn = vec![];
                let mut remove = vec![];
                match change {
                    Change::AddVoter(node) => add.push(Target::Node(node.get())),
                    Change::AddLearner(node) => learn.push(Target::Node(node.get())),
                    Change::Remove(node) => remove.push(Target::Node(node.get())),
                }
                Action::ChangeMembership { add, learn, remove, node: None }
            });
            changed.collect()
        }
        Instruction::TransferLeadership(to) => vec![Action::TransferLeadership(Target::Node(to.get()))],
        Instruction::TakeSnapshot => vec![Action::TakeSnapshot(Target::Leader)],
        Instruction::StepDown => vec![Action::StepDown {}],
    }
}

/// Whether the leader's status shows the effect of an instruction.
fn is_done(instruction: &Instruction, statuses: &[ServerStatus]) -> bool {
    let Some(status) = leader_status(statuses) else { return false };
    let membership = &status.membership;
    let holds = |change: &Change| match change {
        Change::AddVoter(node) => membership.voters.contains(*node),
        Change::AddLearner(node) => membership.learners.contains(node),
        Change::Remove(node) => !membership.contains(*node),
    };
    match instruction {
        Instruction::ChangeMembership(changes) => !membership.is_joint() && changes.iter().all(holds),
        Instruction::TransferLeadership(to) => status.id == *to,
        Instruction::TakeSnapshot | Instruction::StepDown => true,
    }
}

//! Runs the commands of the prompt on one of three kinds of cluster.

#[cfg(feature = "simulator")]
pub(super) mod simulated_cluster;
#[cfg(feature = "simulator")]
mod simulated_instructions;
pub(super) mod in_process_cluster;
pub(super) mod remote_cluster;

use super::cluster_health::{alarms, lost_entries, missing_leader};
use super::cluster_status::{ServerStatus, leader, leader_status, no_leader_failure, table};
use super::prompt_commands::{Fault, OperatorCommand, command_help, help};
use in_process_cluster::InProcessCluster;
use remote_cluster::RemoteCluster;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::membership::Change;
use seaworthy_core::raft::Instruction;
use seaworthy_core::types::NodeId;
#[cfg(feature = "simulator")]
use simulated_cluster::SimulatedCluster;

use crate::client::{Client, ClientError, Failure};
use crate::driver::Status;
use crate::grpc::Endpoints;

use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{self, Instant};

/// How long an operator command may take, with all its attempts.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);

/// The pause between two status queries, or between two attempts.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The cluster that the prompt controls.
pub(super) enum Backend {
    #[cfg(feature = "simulator")]
    Simulated(SimulatedCluster),
    Local(InProcessCluster),
    Remote(RemoteCluster),
}

impl Backend {
    pub(super) async fn execute(&mut self, command: Command) -> Result<Answer, ClientError> {
        match self {
            #[cfg(feature = "simulator")]
            Self::Simulated(cluster) => cluster.execute(command).await,
            Self::Local(cluster) => whole_answer(cluster.client(), command).await,
            Self::Remote(remote) => whole_answer(remote.client(), command).await,
        }
    }

    /// Runs an operator command. Returns the text to print.
    pub(super) async fn execute_operator_command(
        &mut self,
        command: &OperatorCommand,
    ) -> Result<String, String> {
        let asks_leader = matches!(
            command,
            OperatorCommand::Add(_)
                | OperatorCommand::Remove(_)
                | OperatorCommand::Promote(_)
                | OperatorCommand::Transfer(_)
        );
        if asks_leader
            && let Some(reason) =
                leader_status(&self.statuses().await).and_then(|status| refusal_reason(command, status))
        {
            return Err(reason);
        }
        match command {
            OperatorCommand::Help(None) => Ok(help()),
            OperatorCommand::Help(Some(name)) => command_help(name),
            OperatorCommand::Status => self.status_table().await,
            OperatorCommand::Add(node) => self.add(*node).await,
            OperatorCommand::Remove(node) => {
                self.change(Change::Remove(*node)).await?;
                match self {
                    #[cfg(feature = "simulator")]
                    Self::Simulated(cluster) => cluster.retire(*node),
                    Self::Local(cluster) => cluster.retire(*node).await,
                    Self::Remote(_) => {}
                }
                Ok("OK".to_owned())
            }
            OperatorCommand::Promote(node) => self.change(Change::AddVoter(*node)).await,
            OperatorCommand::Transfer(node) => {
                self.instruct_leader(Instruction::TransferLeadership(*node)).await
            }
            OperatorCommand::Snapshot(node) => {
                #[cfg(feature = "simulator")]
                if let Self::Simulated(cluster) = self {
                    return cluster.snapshot(*node).await.map(|()| "OK".to_owned());
                }
                let attempt = self.instruct(*node, Instruction::TakeSnapshot);
                let taken = time::timeout(COMMAND_TIMEOUT, attempt).await;
                let taken = taken.map_err(|_| format!("{node} did not answer within {COMMAND_TIMEOUT:?}"))?;
                taken.map(|()| "OK".to_owned()).map_err(|failure| match failure {
                    Failure::Unknown { reason, .. } => ClientError::Unknown { reason }.to_string(),
                    failure => failure.to_string(),
                })
            }
            #[cfg_attr(not(feature = "simulator"), expect(unused_variables))]
            OperatorCommand::Save(path) => match self {
                #[cfg(feature = "simulator")]
                Self::Simulated(cluster) => cluster.save(path).await,
                Self::Local(_) | Self::Remote(_) => Err(
                    "SAVE works only in a simulated cluster: start one with `seaworthy-server start memory`"
                        .to_owned(),
                ),
            },
            OperatorCommand::Fault(fault) => self.fault(fault).await,
            OperatorCommand::Exit => Ok(String::new()),
        }
    }

    /// See [`Endpoints::take_strangers`].
    pub(super) fn take_strangers(&self) -> BTreeSet<String> {
        if let Self::Remote(remote) = self { remote.take_strangers() } else { BTreeSet::new() }
    }

    /// Stops the servers that run in this process.
    pub(super) async fn close(self) {
        if let Self::Local(cluster) = self {
            cluster.close().await;
        }
    }

    async fn fault(&mut self, fault: &Fault) -> Result<String, String> {
        match self {
            #[cfg(feature = "simulator")]
            Self::Simulated(cluster) => cluster.fault(fault).await.map(|()| "OK".to_owned()),
            Self::Local(cluster) => cluster.fault(fault).await.map(|()| "OK".to_owned()),
            Self::Remote(_) => {
                Err("faults can be injected only into a cluster that runs in this process: start one with \
                     `seaworthy-server start`"
                    .to_owned())
            }
        }
    }

    async fn add(&mut self, node: NodeId) -> Result<String, String> {
        if let Self::Local(cluster) = self {
            cluster.launch_blank(node).await?;
        }
        #[cfg(feature = "simulator")]
        if let Self::Simulated(cluster) = self {
            cluster.check_can_be_added(node)?;
            // The simulated operator adds the node as a learner first, by itself.
            return self.change(Change::AddVoter(node)).await;
        }
        // The node joins as a learner, and becomes a voter once it has caught up with the log.
        self.change(Change::AddLearner(node)).await?;
        self.change(Change::AddVoter(node)).await
    }

    async fn change(&mut self, change: Change) -> Result<String, String> {
        self.instruct_leader(Instruction::ChangeMembership(vec![change])).await
    }

    /// Repeats an instruction to the leader until it has been carried out. All instructions to leaders are idempotent.
    async fn instruct_leader(&mut self, instruction: Instruction) -> Result<String, String> {
        #[cfg(feature = "simulator")]
        if let Self::Simulated(cluster) = self {
            return simulated_instructions::instruct_simulated_leader(cluster, &instruction).await;
        }
        let deadline = Instant::now() + COMMAND_TIMEOUT;
        let mut failure = "the leader did not answer".to_owned();
        let mut may_have_run = false;
        loop {
            let attempt = async {
                let statuses = self.statuses().await;
                let leader = leader(&statuses).ok_or_else(|| no_leader_failure(&statuses));
                self.instruct(leader?, instruction.clone()).await
            };
            match time::timeout_at(deadline, attempt).await {
                Ok(Ok(())) => return Ok("OK".to_owned()),
                Ok(Err(
                    Failure::Invalid(reason)
                    | Failure::ProtocolMismatch(reason)
                    | Failure::OtherCluster(reason),
                )) => {
                    return Err(if may_have_run {
                        ClientError::Unknown { reason }.to_string()
                    } else {
                        reason
                    });
                }
                Ok(Err(other)) => {
                    may_have_run |= matches!(other, Failure::Unknown { .. });
                    failure = other.to_string();
                }
                // The previous failure says more than a timeout.
                Err(_) => {}
            }
            if deadline <= Instant::now() + POLL_INTERVAL {
                return Err(format!(
                    "not done within {COMMAND_TIMEOUT:?}, but it may still take effect: {failure}"
                ));
            }
            time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn instruct(&self, node: NodeId, instruction: Instruction) -> Result<(), Failure> {
        match self {
            #[cfg(feature = "simulator")]
            Self::Simulated(_) => unreachable!("a simulated cluster gets actions, not instructions"),
            Self::Local(cluster) => cluster.instruct(node, instruction).await,
            Self::Remote(remote) => remote.instruct(node, instruction).await,
        }
    }

    /// Returns the status table. If the cluster is unhealthy, it returns an error with the problems and the table.
    async fn status_table(&self) -> Result<String, String> {
        let statuses = self.statuses().await;
        let table = table(&statuses);
        if statuses.iter().all(|(_, status)| status.is_err()) {
            return Err(format!("no server can be reached\n{table}"));
        }
        // The servers answer one after another, so an apparent loss must be confirmed by a second query.
        let mut problems = lost_entries(&statuses, &statuses);
        if !problems.is_empty() {
            problems = lost_entries(&statuses, &self.statuses().await);
        }
        problems.extend(alarms(&statuses));
        // A cluster in this process lacks a leader right after its start, and after the faults that its user injects.
        if matches!(self, Self::Remote(_)) {
            problems.extend(missing_leader(&statuses));
        }
        if problems.is_empty() { Ok(table) } else { Err(format!("{}\n{table}", problems.join("\n"))) }
    }

    async fn statuses(&self) -> Vec<ServerStatus> {
        match self {
            #[cfg(feature = "simulator")]
            Self::Simulated(cluster) => cluster.statuses().await,
            Self::Local(cluster) => cluster.statuses().await,
            Self::Remote(remote) => remote.statuses().await,
        }
    }
}

/// Runs a command, and joins the pieces of a large answer.
async fn whole_answer(client: &mut Client<Endpoints>, command: Command) -> Result<Answer, ClientError> {
    let mut whole = Answer::Nil;
    let join = |piece| match (&mut whole, piece) {
        (Answer::Pairs(pairs), Answer::Pairs(more)) => pairs.extend(more),
        (Answer::Members(members), Answer::Members(more)) => members.extend(more),
        (_, first) => whole = first,
    };
    client.execute_in_pieces(command, join).await?;
    Ok(whole)
}

/// Why a command is refused before it is sent to the leader: it has no effect, has another effect than its name says,
/// or can never complete. `None` if it is allowed.
fn refusal_reason(command: &OperatorCommand, leader: &Status) -> Option<String> {
    let members = &leader.membership;
    match command {
        OperatorCommand::Add(node) if members.voters.contains(*node) => {
            Some(format!("{node} is already a voter of the cluster"))
        }
        OperatorCommand::Remove(node) if !members.contains(*node) => {
            Some(format!("{node} is not a member of the cluster: STATUS lists the members"))
        }
        OperatorCommand::Promote(node) if !members.contains(*node) => {
            Some(format!("{node} is not a member of the cluster: start it with --join, then ADD it"))
        }
        OperatorCommand::Remove(node) if members.voters.incoming.voters() == [*node] => {
            Some(format!("{node} is the only voter: ADD another server first"))
        }
        OperatorCommand::Transfer(node) if !members.voters.contains(*node) => {
            Some(format!("{node} is not a voter of the cluster: STATUS lists the members"))
        }
        _ => None,
    }
}

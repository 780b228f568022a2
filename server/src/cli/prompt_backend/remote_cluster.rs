//! A cluster of server processes that were started elsewhere, reached over gRPC.

use super::super::cluster_status::ServerStatus;
use crate::client::{Client, Failure, Settings};
use crate::grpc::{Endpoints, Tls};
use seaworthy_core::raft::Instruction;
use seaworthy_core::types::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time;

/// How long a server has to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// A remote cluster, of which at least one address is known.
pub(in super::super) struct RemoteCluster {
    endpoints: Endpoints,
    /// The addresses that the user gave.
    known: Vec<String>,
    client: Client<Endpoints>,
}

impl RemoteCluster {
    pub(in super::super) fn new(known: Vec<String>, tls: Option<Tls>) -> Self {
        let endpoints = Endpoints::new(known.clone(), tls);
        Self { client: Client::new(endpoints.clone(), Settings::default()), known, endpoints }
    }

    pub(in super::super) fn client(&mut self) -> &mut Client<Endpoints> {
        &mut self.client
    }

    /// The status of every server that can be found from the known addresses.
    pub(in super::super) async fn statuses(&self) -> Vec<ServerStatus> {
        self.discover().await.into_values().collect()
    }

    /// Sends an instruction to one server.
    pub(in super::super) async fn instruct(
        &self,
        node: NodeId,
        instruction: Instruction,
    ) -> Result<(), Failure> {
        let statuses = self.discover().await;
        let is_node = |status: &ServerStatus| status.1.as_ref().is_ok_and(|status| status.id == node);
        let found = statuses.iter().find(|(_, status)| is_node(status));
        let (address, _) = found.ok_or_else(|| Failure::Unreachable(format!("{node} cannot be reached")))?;
        match instruction {
            Instruction::ChangeMembership(changes) => {
                self.endpoints.change_membership(address, changes).await
            }
            Instruction::TransferLeadership(to) => self.endpoints.transfer_leadership(address, to).await,
            Instruction::TakeSnapshot => self.endpoints.take_snapshot(address).await,
            Instruction::StepDown => unreachable!("no operator command makes a leader step down"),
        }
    }

    /// Asks each server for the addresses of the others, starting from the known ones. The keys are addresses; a member
    /// whose address no server knows has its node id as key.
    async fn discover(&self) -> BTreeMap<String, ServerStatus> {
        let mut unvisited: BTreeSet<String> = self.known.iter().cloned().collect();
        let mut visited = BTreeMap::<String, ServerStatus>::new();
        let (mut members, mut located) = (BTreeSet::new(), BTreeSet::new());
        while let Some(address) = unvisited.pop_first() {
            let status = match time::timeout(STATUS_TIMEOUT, self.endpoints.status(&address)).await {
                Ok(Ok((status, addresses))) => {
                    members.extend(status.membership.nodes());
                    located.extend(addresses.keys().copied().chain([status.id]));
                    let new = addresses.into_values().filter(|address| !visited.contains_key(address));
                    unvisited.extend(new.filter(|other| *other != address));
                    Ok(status)
                }
                Ok(Err(failure)) => Err(failure),
                Err(_) => Err(Failure::Unreachable(format!("no answer within {STATUS_TIMEOUT:?}"))),
            };
            visited.insert(address.clone(), (address, status));
        }
        for name in members.difference(&located).map(NodeId::to_string) {
            let unknown = Failure::Unreachable("unreachable: no server knows its address".to_owned());
            visited.insert(name.clone(), (name, Err(unknown)));
        }
        visited
    }
}

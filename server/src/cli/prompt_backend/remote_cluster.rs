//! A cluster of server processes that were started elsewhere, reached over gRPC.

use super::super::cluster_status::ServerStatus;
use crate::client::{Client, Failure, Settings, Transport};
use crate::grpc::Endpoints;
use seaworthy_core::raft::Instruction;
use seaworthy_core::types::NodeId;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use tokio::time;

/// How long a server has to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// A remote cluster, of which at least one address is known.
pub(in super::super) struct RemoteCluster {
    endpoints: Endpoints,
    client: Client<Endpoints>,
}

impl RemoteCluster {
    pub(in super::super) fn new(endpoints: Endpoints) -> Self {
        Self { client: Client::new(endpoints.clone(), Settings::default()), endpoints }
    }

    pub(in super::super) fn take_strangers(&self) -> BTreeSet<String> {
        self.endpoints.take_strangers()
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
        // The user's addresses come first and in their order, because the first answer decides the cluster.
        let mut unvisited = VecDeque::from(self.endpoints.servers());
        let mut visited = BTreeMap::<String, ServerStatus>::new();
        let mut wanted = BTreeSet::from_iter(unvisited.clone());
        let mut members = BTreeSet::new();
        let mut located = BTreeSet::new();
        while let Some(address) = unvisited.pop_front() {
            if visited.contains_key(&address) {
                continue;
            }
            let status = match time::timeout(STATUS_TIMEOUT, self.endpoints.status(&address)).await {
                Ok(Ok((status, addresses))) => {
                    if status.membership.contains(status.id) {
                        self.endpoints.add_server(&address);
                    }
                    members.extend(status.membership.nodes());
                    located.extend(addresses.keys().copied().chain([status.id]));
                    let member_addresses =
                        addresses.iter().filter(|(node, _)| status.membership.contains(**node));
                    wanted.extend(member_addresses.map(|(_, address)| address.clone()));
                    unvisited.extend(addresses.into_values());
                    Ok(status)
                }
                Ok(Err(failure)) => Err(failure),
                Err(_) => Err(Failure::Unreachable(format!("no answer within {STATUS_TIMEOUT:?}"))),
            };
            visited.insert(address.clone(), (address, status));
        }
        // Servers remember the address of a former member, but another cluster is free to use it.
        visited.retain(|address, (_, status)| {
            wanted.contains(address) || !matches!(status, Err(Failure::OtherCluster(_)))
        });
        for name in members.difference(&located).map(NodeId::to_string) {
            let unknown = Failure::Unreachable("unreachable: no server knows its address".to_owned());
            visited.insert(name.clone(), (name, Err(unknown)));
        }
        visited
    }
}

//! Recovers a backup from a surviving server's data, after its cluster has permanently lost its majority.

use super::Backup;
use crate::application_name::ApplicationName;
use crate::storage::{FileStorage, StorageError, check_application};
use seaworthy_core::Application;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::encoding::DecodeError;
use seaworthy_core::journal::Identity;
use seaworthy_core::membership::Membership;
use seaworthy_core::message::Payload;
use seaworthy_core::quorum::VoteResult;
use seaworthy_core::state_machine::StateMachine;
use seaworthy_core::types::{EntryId, NodeId};
use std::path::Path;

/// The state of a server that has survived, as far as its log goes.
#[derive(Clone, Debug)]
pub struct Survivor {
    /// The state after the last entry of the server's log, whether that entry was committed or not.
    pub backup: Backup,
    /// The last entry that is known to be committed. Writes after it may not have been acknowledged.
    pub committed: EntryId,
}

/// Why a cluster cannot be recovered from a server.
#[derive(Debug, thiserror::Error)]
pub enum SurvivorError {
    /// The data directory cannot be read.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The server has never belonged to a cluster.
    #[error("{0} has no data: it was never a member of the cluster")]
    Blank(NodeId),
    /// A lost server is not a voter.
    #[error("{node} is not among the voters of the cluster, which are {voters}")]
    NotVoter {
        /// The server.
        node: NodeId,
        /// The voters.
        voters: String,
    },
    /// The cluster can continue by itself.
    #[error(
        "without {lost}, a majority of the voters {voters} is left: start these servers, and then remove the lost ones with `member remove`"
    )]
    MajorityLeft {
        /// The lost servers.
        lost: String,
        /// The voters.
        voters: String,
    },
    /// The snapshot cannot be read.
    #[error("the snapshot cannot be read: {0}")]
    State(DecodeError),
}

impl Survivor {
    /// Reads the data directory of a stopped server, and changes nothing there. `lost` are the voters whose data is lost
    /// for good.
    ///
    /// # Errors
    /// The directory cannot be read, or a majority is left, which must continue instead.
    pub fn read<A: Application>(
        application: ApplicationName,
        path: &Path,
        identity: Identity,
        lost: &[NodeId],
    ) -> Result<Self, SurvivorError> {
        check_application(path, application)?;
        Self::of::<A>(application, &FileStorage::read(path, identity)?, identity, lost)
    }

    fn of<A: Application>(
        application: ApplicationName,
        durable: &DurableState,
        identity: Identity,
        lost: &[NodeId],
    ) -> Result<Self, SurvivorError> {
        let Some((snapshot, membership)) = durable.snapshot.as_ref().zip(latest_membership(durable)) else {
            return Err(SurvivorError::Blank(identity.node));
        };
        check_majority_is_lost(membership, lost)?;
        let entries = durable.log.entries();
        let entries = &entries[entries.partition_point(|entry| entry.id.index <= snapshot.last.index)..];
        let state = snapshot.data.read().expect("the snapshot was read with the log");
        let mut state = StateMachine::<A>::decode(&state).map_err(SurvivorError::State)?;
        for entry in entries {
            if let Payload::Data(data) = &entry.payload {
                state.apply(entry.id.index, data);
            }
        }
        let backup = Backup {
            application: application.as_str().to_owned(),
            cluster: identity.cluster,
            last: durable.log.last(),
            state: state.encode().into(),
        };
        Ok(Self { backup, committed: snapshot.last })
    }
}

/// Returns the latest membership, which takes effect as soon as it is in the log (Raft thesis §4.1). A blank server has
/// none.
pub(crate) fn latest_membership(durable: &DurableState) -> Option<&Membership> {
    let snapshot = durable.snapshot.as_ref()?;
    let mut entries =
        durable.log.entries().iter().rev().take_while(|entry| snapshot.last.index < entry.id.index);
    let logged = entries.find_map(|entry| match &entry.payload {
        Payload::Membership(membership) => Some(&**membership),
        _ => None,
    });
    Some(logged.unwrap_or(&snapshot.membership))
}

fn check_majority_is_lost(membership: &Membership, lost: &[NodeId]) -> Result<(), SurvivorError> {
    let names = |nodes: &[NodeId]| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", ");
    let voters =
        || names(&membership.nodes().filter(|node| membership.voters.contains(*node)).collect::<Vec<_>>());
    if let Some(node) = lost.iter().find(|node| !membership.voters.contains(**node)) {
        return Err(SurvivorError::NotVoter { node: *node, voters: voters() });
    }
    if membership.voters.vote(|voter| Some(!lost.contains(&voter))) == VoteResult::Won {
        return Err(SurvivorError::MajorityLeft { lost: names(lost), voters: voters() });
    }
    Ok(())
}

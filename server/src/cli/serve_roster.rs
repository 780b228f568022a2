//! Opens the roster that `serve` starts with, and checks that the options fit the cluster that it describes.

use super::arguments::Serve;
use crate::backup::latest_membership;
use crate::lineage::Lineage;
use crate::roster::Roster;
use crate::storage::{RosterRecord, StorageError};
use seaworthy_core::journal::Identity;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;

/// Reads the roster of the data directory, and adds what an older version did not write.
pub(super) fn open_roster(
    serve: &Serve,
    identity: Identity,
    founders: &BTreeMap<NodeId, u64>,
) -> Result<(Roster, RosterRecord), StorageError> {
    let record = RosterRecord::open(&serve.data)?;
    let roster = match record.read(serve.id) {
        Ok(Some(roster)) if roster.lineage.is_some() => roster,
        stored => {
            // This comes first, because it gives the better error if the whole directory belongs to another server.
            let state = serve.storage.open(&serve.data, identity)?.recover()?;
            let roster = stored?.unwrap_or_else(|| match latest_membership(&state) {
                None => Roster::blank(),
                Some(membership) => {
                    // Founders can disagree about a server whose directory was replaced while they waited. That server
                    // never started.
                    let mut founders = founders.clone();
                    founders.retain(|node, _| membership.voters.contains(*node));
                    Roster::upgrading(serve.id, founders)
                }
            });
            let roster = roster.with_lineage(&Lineage::unknown_until(state.hard_state.term));
            record.write(&roster)?;
            roster
        }
    };
    record.require()?;
    Ok((roster, record))
}

impl Serve {
    /// Whether these options found a cluster in an empty directory without asking any other server.
    pub(super) fn founds_alone(&self) -> bool {
        !self.join && self.peers.iter().all(|(node, _)| *node == self.id)
    }
}

/// Checks that `--peers` and `--join` fit the cluster that the server is in.
pub(super) fn check_peers(serve: &Serve, roster: &Roster, membership: &Membership) -> Result<(), String> {
    let id = serve.id;
    let other_member = membership.nodes().find(|node| *node != id);
    let other_peer = serve.peers.iter().map(|(node, _)| *node).find(|node| *node != id);
    let was_always_alone = roster.upgrade.is_none() && roster.members.len() == 1;
    match (other_member, other_peer) {
        _ if serve.join => Ok(()),
        (Some(other), None) => Err(format!(
            "{id} is in a cluster with {other}, but with these options it would found a second one if it lost its data: \
             add --peers with the addresses of the other servers, or --join"
        )),
        // Without this check, restoring a backup on every machine would seem to work, with one leader on each.
        (None, Some(other)) if was_always_alone => Err(format!(
            "{id} is the only member of its cluster, but --peers names {other}: restore a backup on one server only, start \
             the others with empty directories, give all of them --join, and add them with `member add`"
        )),
        _ => Ok(()),
    }
}

//! Finds the problems that make `status` report a cluster as unhealthy.

use super::cluster_status::{ServerStatus, leader_status};
use crate::client::Failure;
use crate::driver::Status;
use seaworthy_core::quorum::VoteResult;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use std::collections::BTreeSet;

fn answered(statuses: &[ServerStatus]) -> impl Iterator<Item = &Status> {
    statuses.iter().filter_map(|(_, status)| status.as_ref().ok())
}

fn names(nodes: impl IntoIterator<Item = NodeId>) -> String {
    Vec::from_iter(nodes.into_iter().map(|node| node.to_string())).join(", ")
}

/// Returns an alarm for each address that belongs to another cluster, and for each server that has found its state to
/// differ from another's.
pub(super) fn alarms(statuses: &[ServerStatus]) -> Vec<String> {
    let strangers = statuses.iter().filter(|(_, status)| matches!(status, Err(Failure::OtherCluster(_))));
    let strangers = strangers.map(|(address, _)| format!("ALARM: {address} belongs to another cluster"));
    let different = answered(statuses).filter(|status| !status.differs_from.is_empty()).map(|status| {
        let others = names(status.differs_from.iter().copied());
        format!("ALARM: {} has other data than {others} after the same log entry", status.id)
    });
    strangers.chain(different).collect()
}

/// Describes the problem, unless the cluster has exactly one leader and a majority follows it.
pub(super) fn missing_leader(statuses: &[ServerStatus]) -> Option<String> {
    let Some(leader) = leader_status(statuses) else { return Some("no server leads".to_owned()) };
    // A server can answer at several addresses.
    let leaders = answered(statuses).filter(|status| status.role == Role::Leader);
    let leaders = BTreeSet::from_iter(leaders.map(|status| status.id));
    if 1 < leaders.len() {
        return Some(format!("ALARM: several servers claim to lead: {}", names(leaders)));
    }
    let follows = |voter| {
        answered(statuses).any(|it| it.id == voter && (it.term, it.leader) == (leader.term, Some(leader.id)))
    };
    (leader.membership.voters.vote(|voter| Some(follows(voter))) != VoteResult::Won)
        .then(|| format!("no majority of the voters can be seen to follow {}", leader.id))
}

/// An alarm for each server that lacks entries which it has acknowledged to the leader. Each status of `later` must be
/// taken after all of `earlier`: otherwise the server may have received the entries in between.
pub(super) fn lost_entries(earlier: &[ServerStatus], later: &[ServerStatus]) -> Vec<String> {
    let Some(leader) = leader_status(earlier) else { return Vec::new() };
    // The leader of a later term may have shortened the log.
    let alarms = answered(later).filter(|status| status.term <= leader.term).filter_map(|status| {
        let matched = leader.followers.iter().find(|follower| follower.node == status.id)?.matched;
        (status.last.index < matched).then(|| {
            format!(
                "ALARM: {} has acknowledged entry {matched}, but its log ends at {}: remove it, and add it again with a new id \
                 and an empty directory",
                status.id, status.last.index
            )
        })
    });
    alarms.collect()
}

#[cfg(test)]
mod tests {
    use super::super::cluster_status::tests::follower;
    use super::*;

    /// One of three voters, which takes `leader` for the leader.
    fn voter(id: u64, leader: u64) -> ServerStatus {
        let (name, status) = follower(id, 5, &[1, 2, 3], &[]);
        let role = if id == leader { Role::Leader } else { Role::Follower };
        (name, status.map(|status| Status { role, leader: NodeId::try_new(leader), ..status }))
    }

    #[test]
    fn a_cluster_needs_one_leader_that_a_majority_follows() {
        for (statuses, problem) in [
            (vec![voter(1, 1), voter(2, 1)], None),
            (vec![voter(1, 1), voter(1, 1), voter(3, 1)], None),
            (vec![voter(2, 1), voter(3, 1)], Some("no server leads")),
            (vec![voter(1, 1), voter(2, 0)], Some("no majority of the voters can be seen to follow n1")),
            (
                vec![voter(1, 1), voter(2, 2), voter(3, 1)],
                Some("ALARM: several servers claim to lead: n1, n2"),
            ),
        ] {
            assert_eq!(missing_leader(&statuses).as_deref(), problem);
        }
    }

    #[test]
    fn different_data_raises_an_alarm() {
        let (name, status) = voter(1, 1);
        let status = status.map(|status| Status { differs_from: vec![NodeId::new(3)], ..status });
        assert_eq!(
            alarms(&[(name, status), voter(2, 1)]),
            ["ALARM: n1 has other data than n3 after the same log entry"]
        );
    }
}

//! The status of every server of a cluster: which one leads, and the table that `STATUS` prints.

use crate::client::Failure;
use crate::driver::Status;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use std::fmt::Write as _;

/// A server's name (its node id or its address), and its status or the reason why there is none.
pub(super) type ServerStatus = (String, Result<Status, Failure>);

/// The leader. If several servers claim to lead, the one with the highest term.
pub(super) fn leader(statuses: &[ServerStatus]) -> Option<NodeId> {
    leader_status(statuses).map(|status| status.id)
}

/// The status of the [`leader`].
pub(super) fn leader_status(statuses: &[ServerStatus]) -> Option<&Status> {
    let statuses = statuses.iter().filter_map(|(_, status)| status.as_ref().ok());
    let leaders = statuses.filter(|status| status.role == Role::Leader);
    leaders.max_by_key(|status| status.term)
}

/// Why no leader is known: no server can be reached, or none of them leads.
pub(super) fn no_leader_failure(statuses: &[ServerStatus]) -> Failure {
    let failures: Vec<&Failure> = statuses.iter().filter_map(|(_, status)| status.as_ref().err()).collect();
    match failures.first() {
        Some(failure) if failures.len() == statuses.len() => {
            let text = format!("no server can be reached: {failure}");
            let mismatch = failures.iter().all(|failure| matches!(failure, Failure::ProtocolMismatch(_)));
            if mismatch { Failure::ProtocolMismatch(text) } else { Failure::Unreachable(text) }
        }
        _ => Failure::Unreachable("the cluster has no leader at the moment".to_owned()),
    }
}

/// The message if a command names a server that does not exist.
pub(super) fn no_server(node: NodeId) -> String {
    format!("there is no server {node}: STATUS lists the servers")
}

/// A table with one server per line.
pub(super) fn table(statuses: &[ServerStatus]) -> String {
    let followers = leader_status(statuses).map_or(&[][..], |status| &status.followers);
    let mut rows = vec![["node", "role", "term", "commit", "applied", "log", "match"].map(str::to_owned)];
    for (name, status) in statuses {
        rows.push(match status {
            Ok(status) => {
                let follower = followers.iter().find(|follower| follower.node == status.id);
                let matched = follower.map_or("-".to_owned(), |follower| follower.matched.to_string());
                let numbers = [status.term.0, status.commit.0, status.applied.0];
                let [term, commit, applied] = numbers.map(|number| number.to_string());
                let role = role_name(status, statuses).to_owned();
                [status.id.to_string(), role, term, commit, applied, status.last.to_string(), matched]
            }
            Err(failure) => {
                let blank = String::new;
                [name.clone(), failure.to_string(), blank(), blank(), blank(), blank(), blank()]
            }
        });
    }
    // A failure appears in the second column. It can be long, so it does not count toward that column's width.
    let width = |column: usize| {
        let cells = rows.iter().filter(|row| column != 1 || !row[2].is_empty());
        cells.map(|row| row[column].chars().count()).max().unwrap_or(0)
    };
    let widths = [0, 1, 2, 3, 4, 5, 6].map(width);
    let lines = rows.iter().map(|row| {
        let mut line = String::new();
        for (cell, width) in row.iter().zip(widths) {
            write!(line, "{cell:width$}  ").expect("writing to a string succeeds");
        }
        line.trim_end().to_owned()
    });
    lines.collect::<Vec<_>>().join("\n")
}

fn role_name(status: &Status, statuses: &[ServerStatus]) -> &'static str {
    // A server may never hear of its removal, so the newest log says who is a member.
    let all = statuses.iter().filter_map(|(_, status)| status.as_ref().ok());
    let newest = all.max_by_key(|status| (status.last.term, status.last.index)).unwrap_or(status);
    match status.role {
        Role::Follower if status.snapshot.is_none() => "blank",
        role if role != Role::Leader && !newest.membership.contains(status.id) => "removed",
        Role::Follower if !status.membership.voters.contains(status.id) => "learner",
        role => role.name(),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use seaworthy_core::membership::Membership;
    use seaworthy_core::types::{EntryId, LogIndex, Term};

    /// A follower whose log ends at `last`, with these members.
    pub(in super::super) fn follower(id: u64, last: u64, voters: &[u64], learners: &[u64]) -> ServerStatus {
        let nodes = |ids: &[u64]| Vec::from_iter(ids.iter().copied().map(NodeId::new));
        let status = Status {
            id: NodeId::new(id),
            role: Role::Follower,
            term: Term(1),
            leader: None,
            commit: LogIndex(last),
            applied: LogIndex(last),
            last: EntryId::new(1, last),
            snapshot: Some(EntryId::ZERO),
            state_hash: 0,
            keys: None,
            differs_from: Vec::new(),
            membership: Membership { learners: nodes(learners), ..Membership::new(nodes(voters)) },
            followers: Vec::new(),
        };
        (String::new(), Ok(status))
    }

    #[test]
    fn a_removed_server_is_shown_as_such_whether_or_not_it_knows() {
        let table = table(&[
            follower(1, 9, &[1], &[2]),
            follower(2, 3, &[1], &[]),
            follower(3, 9, &[1], &[2]),
            follower(4, 5, &[1, 4], &[5]),
            follower(5, 5, &[1, 4], &[5]),
        ]);
        let roles = Vec::from_iter(table.lines().skip(1).filter_map(|line| line.split_whitespace().nth(1)));
        assert_eq!(roles, ["follower", "learner", "removed", "removed", "removed"]);
    }
}

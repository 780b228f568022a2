//! The sizes of a system's quorums (Howard et al. 2016, Flexible Paxos).

use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::types::NodeId;

/// The maximum number of nodes in a cluster, including its spares.
pub const MAX_NODES: u64 = 15;

/// The sizes of the election and commit quorums, indexed by the number of voters. `None` means that both are majorities.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Quorums([Option<(ElectionSize, CommitSize)>; MAX_NODES as usize + 1]);

type ElectionSize = u8;
type CommitSize = u8;

/// The kind of quorum that a set of voters must form.
#[derive(Clone, Copy, Debug)]
pub enum Quorum {
    Election,
    Commit,
    /// The larger of the two, which a cluster needs to make progress.
    Both,
    /// The smaller of the two, which is enough for a leader to stay in office.
    Either,
}

impl Quorums {
    #[cfg(test)]
    pub(crate) const MAJORITIES: Self = Self([None; _]);

    /// Sets the sizes for one number of voters. The error says why they are not safe.
    pub(crate) fn set(&mut self, voters: u64, election: u64, commit: u64) -> Result<(), String> {
        let sizes_fit = [election, commit].iter().all(|size| (1..=voters).contains(size));
        if MAX_NODES < voters || !sizes_fit {
            return Err(format!("`quorums` need 1 to {MAX_NODES} voters, and sizes from 1 to that number"));
        }
        if election + commit <= voters {
            return Err(format!(
                "in `quorums`, {election} of {voters} voters can elect a leader that lacks what {commit} others have \
                 committed: every election quorum must overlap every commit quorum"
            ));
        }
        match self.0[voters as usize].replace((election as u8, commit as u8)) {
            Some(_) => Err(format!("`quorums` has two entries for {voters} voters")),
            None => Ok(()),
        }
    }

    #[inline]
    pub fn size(&self, quorum: Quorum, voters: usize) -> usize {
        let Some(&Some((election, commit))) = self.0.get(voters) else { return voters / 2 + 1 };
        usize::from(match quorum {
            Quorum::Election => election,
            Quorum::Commit => commit,
            Quorum::Both => election.max(commit),
            Quorum::Either => election.min(commit),
        })
    }

    /// Whether the voters for which `counts` is true form a quorum, in both halves of a joint configuration.
    pub(crate) fn is_reached(
        &self,
        quorum: Quorum,
        voters: &JointMajority,
        counts: impl Fn(NodeId) -> bool,
    ) -> bool {
        [&voters.incoming, &voters.outgoing].map(Majority::voters).iter().all(|half| {
            half.is_empty()
                || self.size(quorum, half.len()) <= half.iter().filter(|voter| counts(**voter)).count()
        })
    }

    /// Whether declaring flexible quorums could make the voters for which `counts` is true a quorum. The two quorums must
    /// overlap, so this depends on `other_size_max`: the largest possible size of the other quorum, for a set of voters.
    pub(crate) fn could_be_declared(
        &self,
        quorum: Quorum,
        voters: &JointMajority,
        counts: impl Fn(NodeId) -> bool,
        other_size_max: impl Fn(&[NodeId]) -> usize,
    ) -> bool {
        [&voters.incoming, &voters.outgoing].map(Majority::voters).iter().all(|half| {
            let count = half.iter().filter(|voter| counts(**voter)).count();
            let is_undeclared = self.0.get(half.len()).is_some_and(Option::is_none);
            let is_reached = half.is_empty() || self.size(quorum, half.len()) <= count;
            let overlaps_other_quorum = || half.len() < count + other_size_max(half).min(half.len());
            is_reached || (is_undeclared && overlaps_other_quorum())
        })
    }

    /// Whether a node commits without any other.
    pub(crate) fn commits_alone(&self, node: NodeId, voters: &JointMajority) -> bool {
        voters.contains(node) && self.is_reached(Quorum::Commit, voters, |voter| voter == node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_refused_exactly_if_two_such_quorums_can_be_disjoint() {
        for voters in 1..=6 {
            let sets = |size| (0..1_u64 << voters).filter(move |set| u64::from(set.count_ones()) == size);
            for election in 1..=voters {
                for commit in 1..=voters {
                    let overlap = sets(election).all(|one| sets(commit).all(|other| one & other != 0));
                    assert_eq!(Quorums::default().set(voters, election, commit).is_ok(), overlap);
                }
            }
        }
    }
}

//! Quorum arithmetic for simple and joint majorities. It doesn't depend on [`Node`](crate::Node).

use crate::types::NodeId;
use alloc::vec::Vec;

/// A set of voters of which more than half must agree. Sorted, without repetition.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(from = "Vec<NodeId>"))]
pub struct Majority(Vec<NodeId>);

/// The state of a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteResult {
    /// Neither side has a majority yet.
    Pending,
    /// A majority has voted yes.
    Won,
    /// A majority can no longer vote yes.
    Lost,
}

/// Voter sets up to this size are counted without allocation.
const STACK_VOTERS: usize = 16;

impl Majority {
    /// The majority over `voters`, in any order.
    pub fn new(voters: impl IntoIterator<Item = NodeId>) -> Self {
        let mut voters: Vec<_> = voters.into_iter().collect();
        voters.sort();
        voters.dedup();
        Self(voters)
    }

    /// The voters, ascending.
    pub fn voters(&self) -> &[NodeId] {
        &self.0
    }

    /// Whether `node` has a vote.
    pub fn contains(&self, node: NodeId) -> bool {
        self.0.contains(&node)
    }

    /// The number of voters in the smallest majority.
    #[inline]
    pub fn size(&self) -> usize {
        self.0.len() / 2 + 1
    }

    /// The largest value that a majority has reached, where `reached` returns the value of each voter. `u64::MAX` for
    /// the empty set, so that it is neutral in a [`JointMajority`].
    pub fn reached_by_quorum(&self, reached: impl Fn(NodeId) -> u64) -> u64 {
        let count = self.0.len();
        if count == 0 {
            return u64::MAX;
        }
        let mut stack = [0; STACK_VOTERS];
        let mut heap;
        let values = if count <= STACK_VOTERS {
            &mut stack[..count]
        } else {
            heap = alloc::vec![0; count];
            &mut heap[..]
        };
        for (value, voter) in values.iter_mut().zip(&self.0) {
            *value = reached(*voter);
        }
        values.sort();
        values[count - self.size()]
    }

    /// The state of the vote, where `votes` returns the answer of each voter. The empty set always elects, so that it
    /// is neutral in a [`JointMajority`].
    pub fn vote(&self, votes: impl Fn(NodeId) -> Option<bool>) -> VoteResult {
        if self.0.is_empty() {
            return VoteResult::Won;
        }
        let yes = self.0.iter().filter(|voter| votes(**voter) == Some(true)).count();
        let no = self.0.iter().filter(|voter| votes(**voter) == Some(false)).count();
        if yes >= self.size() {
            VoteResult::Won
        } else if self.0.len() - no < self.size() {
            VoteResult::Lost
        } else {
            VoteResult::Pending
        }
    }
}

impl From<Vec<NodeId>> for Majority {
    fn from(voters: Vec<NodeId>) -> Self {
        Self::new(voters)
    }
}

/// Two majorities that must both agree, used while the membership changes (thesis §4.3). Outside a change `outgoing` is
/// empty and has no effect.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct JointMajority {
    /// The voters of the new configuration.
    pub incoming: Majority,
    /// The voters of the old configuration while both count.
    pub outgoing: Majority,
}

impl JointMajority {
    /// Whether `node` has a vote in either.
    #[inline]
    pub fn contains(&self, node: NodeId) -> bool {
        self.incoming.contains(node) || self.outgoing.contains(node)
    }

    /// The largest value that majorities of both have reached; see [`Majority::reached_by_quorum`].
    #[inline]
    pub fn reached_by_quorum(&self, reached: impl Fn(NodeId) -> u64) -> u64 {
        self.incoming.reached_by_quorum(&reached).min(self.outgoing.reached_by_quorum(&reached))
    }

    /// The state of the vote in both; a vote that is lost in one is lost.
    pub fn vote(&self, votes: impl Fn(NodeId) -> Option<bool>) -> VoteResult {
        match (self.incoming.vote(&votes), self.outgoing.vote(&votes)) {
            (VoteResult::Lost, _) | (_, VoteResult::Lost) => VoteResult::Lost,
            (VoteResult::Won, VoteResult::Won) => VoteResult::Won,
            _ => VoteResult::Pending,
        }
    }

    /// Returns whether every quorum of this configuration shares a node with every quorum of `other`, so that the two
    /// can't make independent decisions (thesis §4.1, §4.3). The result is exact. If there are no voters, the empty set
    /// is a quorum, and it overlaps with nothing.
    pub fn overlaps(&self, other: &JointMajority) -> bool {
        // The contribution of a node to a quorum depends only on its kind, so that it is enough to count the kinds.
        let mut nodes = [[0; KINDS + 1]; KINDS + 1];
        let halves = [&self.incoming, &self.outgoing, &other.incoming, &other.outgoing];
        for node in Majority::new(halves.into_iter().flat_map(Majority::voters).copied()).voters() {
            nodes[self.kind(*node)][other.kind(*node)] += 1;
        }
        let apart = |ours| other.demands().any(|theirs| can_serve(&nodes, ours, theirs));
        !self.demands().any(apart)
    }

    /// The halves in which `node` votes, as a number below [`KINDS`]; [`KINDS`] if it votes in none.
    fn kind(&self, node: NodeId) -> usize {
        match (self.incoming.contains(node), self.outgoing.contains(node)) {
            (true, false) => 0,
            (false, true) => 1,
            (true, true) => 2,
            (false, false) => KINDS,
        }
    }

    /// The ways to form a quorum, each as a number of nodes per kind. Nodes that vote in both halves count in both; the
    /// ways differ in the number of these nodes.
    fn demands(&self) -> impl Iterator<Item = [usize; KINDS]> {
        let size = |half: &Majority| if half.0.is_empty() { 0 } else { half.size() };
        let incoming = size(&self.incoming);
        let outgoing = size(&self.outgoing);
        (0..=incoming.max(outgoing))
            .map(move |both| [incoming.saturating_sub(both), outgoing.saturating_sub(both), both])
    }
}

/// The kinds of voters in a pair of majorities: incoming alone, outgoing alone, both.
const KINDS: usize = 3;

/// Whether two quorums without a common node can both be formed, where `nodes` counts the nodes by their kind in our
/// pair and in theirs. They can unless some of the demands together exceed the number of nodes that could serve any of
/// them (Hall's theorem).
fn can_serve(nodes: &[[usize; KINDS + 1]; KINDS + 1], ours: [usize; KINDS], theirs: [usize; KINDS]) -> bool {
    let pairs = |end: usize| (0..end).flat_map(move |one| (0..end).map(move |two| (one, two)));
    let is_in = |kind: usize, selection: usize| selection >> kind & 1 == 1;
    let demanded = |demands: [usize; KINDS], selection: usize| -> usize {
        (0..KINDS).filter(|kind| is_in(*kind, selection)).map(|kind| demands[kind]).sum()
    };
    let serving = |our_selection: usize, their_selection: usize| -> usize {
        let serves =
            |(our, their): &(usize, usize)| is_in(*our, our_selection) || is_in(*their, their_selection);
        pairs(KINDS + 1).filter(serves).map(|(our, their)| nodes[our][their]).sum()
    };
    pairs(1 << KINDS).all(|(our, their)| demanded(ours, our) + demanded(theirs, their) <= serving(our, their))
}

#[cfg(all(test, feature = "serde"))]
mod tests {
    use super::*;

    /// Voters are found by binary search, so that the order in a file must not matter.
    #[test]
    fn deserialized_voters_are_sorted_and_unique() {
        let majority: Majority = serde_json::from_str("[3, 1, 2, 3]").expect("four node numbers");
        assert_eq!(majority, Majority::new([1, 2, 3].map(NodeId::new)));
        assert_eq!(serde_json::to_string(&majority).expect("plain data"), "[1,2,3]");
    }
}
